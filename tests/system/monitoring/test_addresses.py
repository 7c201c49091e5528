# SPDX-License-Identifier: GPL-3.0-or-later
"""The manual's tests of service addresses from the clients' network, and its configuration of keepalived, as they stand
there and with Debian's programs."""
import contextlib
import json
import runpy
import shlex
import subprocess
from pathlib import Path

import pytest

from fix_claims import tries
from harness import TOOL, build     # it also makes the sandbox's modules importable
import smbd
from test_prometheus import Prometheus

PAGE = runpy.run_path(str(Path(__file__).resolve().parents[1] / "docs/page.py"))
FOREIGN = "10.77.0.220"
IN_SANDBOX = {"192.0.2.11": smbd.ADDRESSES[0], "192.0.2.12": smbd.ADDRESSES[1], "192.0.2.20": FOREIGN,
              "probe.example.com": "127.0.0.1", "for: 1m": "for: 3s"}
PLUGINS = "/usr/lib/nagios/plugins/"
CRITICAL = 2


def recipes(page, heading):
    texts = ["\n".join(block) + "\n" for block in PAGE["blocks"](PAGE["sections"](page)[heading])]
    for old, new in IN_SANDBOX.items():
        texts = [text.replace(old, new) for text in texts]
    return texts


def client(*argv):
    return subprocess.run([TOOL, "client", *argv], stdin=subprocess.DEVNULL, timeout=60).returncode


@contextlib.contextmanager
def ended(process):
    try:
        yield process
    finally:
        process.terminate()
        process.wait()


def holders(c, address):
    return [k for k in (1, 2) if c.sh(k, f"ip address show to {address}")]


def problems(c, k):
    return json.loads(c.output(k, "cotdb --json health", (0, 1, 2, 3)))["problems"]


def filtered_address_is_noticed(c, directory):
    nagios, job, rule = recipes("doc/monitoring.md", "From the clients' network")
    filtered, other = smbd.ADDRESSES
    (directory / "rules.yml").write_text(rule)
    prometheus = Prometheus(TOOL, directory, f"global: {{scrape_interval: 2s, evaluation_interval: 1s}}\n"
                            f"rule_files: [{directory}/rules.yml]\n{job}")
    exporter = subprocess.Popen([TOOL, "client", "prometheus-blackbox-exporter", "--log.level=warn",
                                 "--config.file=/etc/prometheus/blackbox.yml", "--web.listen-address=127.0.0.1:9115"],
                                stdin=subprocess.DEVNULL)

    def plugin_codes():
        return [client(*shlex.split(PLUGINS + nagios.replace(filtered, one))) for one in (filtered, other)]

    def firing():
        return sorted(one["metric"]["instance"] for one in prometheus.now('ALERTS{alertstate="firing"}') or ())

    def expect_reachable():
        c.wait("both answer", lambda: prometheus.now("sum(probe_success) == 2 unless on () ALERTS"), 30, 0.5)
        assert plugin_codes() == [0, 0]

    with ended(prometheus.process):
        with ended(exporter):
            expect_reachable()
            [k] = holders(c, filtered)
            for rule in (f"INPUT -p tcp -d {filtered} --dport 445 ! -i lo -j DROP",
                         f"OUTPUT -p tcp -s {filtered} --sport 445 ! -o lo -j REJECT --reject-with tcp-reset"):
                c.sh(k, "iptables -I " + rule)
                assert plugin_codes() == [CRITICAL, 0]
                c.wait("the alert fires for that address", lambda: firing() == [filtered + ":445"], 30, 0.5)
                c.sh(k, "iptables -D " + rule)
                expect_reachable()
        c.wait("the exporter is missed", lambda: firing() == [f"{one}:445" for one in smbd.ADDRESSES], 30, 0.5)


def address_that_stays_is_reported(c):
    c.sh(2, f"ip address add {FOREIGN}/24 dev eth0")
    c.set_parameter("p_cotdb", "service_addresses", FOREIGN, wait=True)
    c.wait("cotdb knows it", lambda: FOREIGN in c.sh(1, "cotdb addresses") and not problems(c, 1), 30, 0.5)
    c.standby(2, wait=True)
    [problem] = c.wait("health reports it", lambda: [one for one in problems(c, 1) if one["name"] == "address-down"],
                       30, 0.5)
    assert problem["detail"] == f"{FOREIGN} is on no node where cotdb runs" and "keepalived" in problem["advice"]
    assert [FOREIGN in c.sh(k, problem["command"]) for k in (1, 2)] == [False, True]
    c.sh(2, f"ip address del {FOREIGN}/24 dev eth0")


def keepalived_follows_smbd(c, directory):
    """node2 is on standby at first"""
    [conf] = recipes("doc/service-addresses.md", "Addresses that Pacemaker does not move")

    def expect_served_by(k):
        c.wait(f"node{k} has the address", lambda: holders(c, FOREIGN) == [k], 30, 0.5)
        c.wait("a user gets in", lambda: client("smbclient", "-s", smbd.write_client(str(directory)), "-t", "5", "-U",
                                                smbd.CREDENTIALS, f"//{FOREIGN}/{smbd.SHARE}", "-c", "ls") == 0, 20, 1)
        assert "address-down" not in [one["name"] for one in problems(c, k)]

    for k in 2, 1:
        c.sh(k, f"printf %s {shlex.quote(conf)} >/etc/keepalived/keepalived.conf && keepalived --config-test")
        c.sh(k, "keepalived --dont-fork --log-console >/var/log/keepalived.log 2>&1 &")
    expect_served_by(1)
    c.online(2, wait=True)
    c.sh(2, "cotdb wait-serving && cotdb health", 200)
    assert holders(c, FOREIGN) == [1]
    c.change(f"crm_resource --ban -r c_smbd --node {c.name(1)}", wait=True)
    expect_served_by(2)
    c.change("crm_resource --clear -r c_smbd", wait=True)
    c.standby(2, wait=True)
    expect_served_by(1)


@pytest.mark.long
@pytest.mark.seconds(600)
@tries("ip address show")
def test_recipes(cluster, tmp_path):
    build.packages("prometheus", "probes")
    c = cluster(2, "--samba", "--token", "3000")
    filtered_address_is_noticed(c, tmp_path)
    address_that_stays_is_reported(c)
    keepalived_follows_smbd(c, tmp_path)
