# SPDX-License-Identifier: GPL-3.0-or-later
# The folders mirror the source. A test is built from the file of its name, unless it lists its sources.
unit_tests =
check_PROGRAMS += $(unit_tests)
TESTS += $(unit_tests)

include tests/unit/agent/local.mk
include tests/unit/daemon/cib/local.mk
include tests/unit/daemon/common/local.mk
include tests/unit/daemon/core/local.mk
include tests/unit/daemon/engine/local.mk
include tests/unit/daemon/engine/addresses/local.mk
include tests/unit/daemon/engine/clients/local.mk
include tests/unit/daemon/engine/controls/local.mk
include tests/unit/daemon/engine/store/local.mk
include tests/unit/daemon/engine/transport/local.mk
include tests/unit/daemon/files/local.mk
include tests/unit/daemon/pacemaker/local.mk
include tests/unit/daemon/reclock/local.mk
include tests/unit/daemon/supervisor/local.mk
include tests/unit/daemon/worker/local.mk
include tests/unit/lib/local.mk
include tests/unit/tools/local.mk
include tests/unit/cli/local.mk
