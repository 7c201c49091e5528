# SPDX-License-Identifier: GPL-3.0-or-later
# Runs .ci/run on Debian 12. actionlint accepts this workflow, but it has not run on GitHub yet.
name: CI

on: [push, pull_request]

permissions:
  contents: read

jobs:
  tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:12
      # The nodes of a cluster are namespaces and cgroups. Tests wait for orphans to end, so something has to reap them.
      options: --privileged --init
      # The upper layers of overlays are here, and cannot be on the container's own overlay
      volumes:
        - /tmp
        - /var/cache/cotdb-tests
    env:
      TESTS_LOGS: /tmp/logs
    steps:
      # Without git, the checkout would be an archive
      - run: apt-get -q update && apt-get -q -y --no-install-recommends install bzip2 ca-certificates git
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the release tests build earlier releases from the full history
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          micromamba-binary-path: /usr/local/bin/micromamba
      - run: tools/install-gcc /usr/local
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs
          path: /tmp/logs
