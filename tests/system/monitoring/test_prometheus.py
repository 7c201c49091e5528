# SPDX-License-Identifier: GPL-3.0-or-later
"""The alert rules, the dashboard and the timer's command, with a real Prometheus that scrapes node_exporter."""
import json
import re
import subprocess
import time
import urllib.parse
from pathlib import Path

import pytest

HERE = Path(__file__).resolve().parent
PACKAGING = HERE.parents[2] / "packaging"
RULES = PACKAGING / "monitoring/cotdb-alerts.yml"
NODES = 1, 2, 3
METRICS_DIR = "/run/metrics"
GET = "import sys, urllib.request; print(urllib.request.urlopen(sys.argv[1], timeout=20).read().decode())"


@pytest.fixture(autouse=True)
def packages():
    from harness import build

    build.packages("prometheus")


def test_rules():
    subprocess.run(["promtool", "test", "rules", HERE / "alerts-test.yml"], check=True)
    tested = (HERE / "alerts-test.yml").read_text()
    assert {*re.findall(r"- alert: (\w+)", RULES.read_text())} == {*re.findall(r'alertname="(\w+)"', tested)}


def test_the_dashboard_shows_the_worst(tmp_path):
    """Each node is its health status, and whether its daemon runs"""
    query = next(query for title, query, _ in dashboard_queries() if title == "Health")
    cases = {((0, 1), (0, 1)): 0, ((2, 1), (3, 1)): 2, ((2, 1), (1, 1)): 2, ((1, 1), (3, 1)): 1, ((0, 1), (3, 1)): 3,
             ((0, 1), (3, 0)): 0, ((3, 0), (3, 0)): 3, ((2, 0), (3, 0)): 2}
    tests = [{"interval": "1m",
              "input_series": [{"series": f'cotdb_{metric}{{instance="{k}"}}', "values": str(value)}
                               for k, node in enumerate(nodes) for metric, value in zip(("health_status", "up"), node)],
              "promql_expr_test": [{"expr": query, "exp_samples": [{"labels": "{}", "value": shown}]}]}
             for nodes, shown in cases.items()]
    (tmp_path / "test.yml").write_text(json.dumps({"tests": tests}))
    subprocess.run(["promtool", "test", "rules", tmp_path / "test.yml"], check=True)


class Prometheus:
    """On the clients' network of a sandbox"""

    def __init__(self, tool, directory, config=None):
        self.client = [tool, "client"]
        targets = [f"10.77.0.{k}:9100" for k in NODES]
        (directory / "prometheus.yml").write_text(config or json.dumps({
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"}, "rule_files": [str(RULES)],
            "scrape_configs": [{"job_name": "node", "static_configs": [{"targets": targets}]}]}))
        self.process = subprocess.Popen([*self.client, "prometheus", f"--config.file={directory}/prometheus.yml",
                                         f"--storage.tsdb.path={directory}/data", "--log.level=warn",
                                         "--web.listen-address=127.0.0.1:9090"], stdin=subprocess.DEVNULL)
        self.began = time.time()

    def ask(self, path, **arguments):
        """The series of the answer; None if there is no answer."""
        url = f"http://127.0.0.1:9090/api/v1/{path}?{urllib.parse.urlencode(arguments)}"
        done = subprocess.run([*self.client, "/usr/bin/python3", "-I", "-c", GET, url], capture_output=True, text=True)
        return None if done.returncode else json.loads(done.stdout)["data"]["result"]

    def now(self, query):
        return self.ask("query", query=query)

    def ever(self, query, since=None):
        return self.ask("query_range", query=query, start=since or self.began, end=time.time(), step=1)


def export(c, k):
    """What cotdb-metrics.timer and the package of node_exporter do, but every second."""
    unit = (PACKAGING / "systemd/cotdb-metrics.service").read_text()
    command = re.search(r"^ExecStart=(.*)", unit, re.M)[1].replace("$$", "$")
    c.sh(k, f"""mkdir {METRICS_DIR}
        export COTDB_METRICS_DIR={METRICS_DIR}
        while [ ! -e {METRICS_DIR}/stop ]; do {command}; sleep 1; done >/var/log/metrics.log 2>&1 &
        prometheus-node-exporter --collector.disable-defaults --collector.textfile \\
            --collector.textfile.directory={METRICS_DIR} >/var/log/exporter.log 2>&1 &""")


def load(tool, directory, seconds):
    """Clients of all nodes open one file."""
    import smbd

    subprocess.run([tool, "client", "/usr/bin/python3", "-EB", HERE.parent / "samba/load.py", "--conf",
                    smbd.write_client(str(directory)), "--user", smbd.CREDENTIALS, "--seconds", str(seconds),
                    *[f"//10.77.0.{k}/{smbd.SHARE}" for k in NODES]], check=True, timeout=seconds + 60)


def dashboard_queries():
    dashboard = json.loads((PACKAGING / "monitoring/cotdb-dashboard.json").read_text())
    for panel in dashboard["panels"]:
        for target in panel["targets"]:
            yield panel["title"], target["expr"].replace("$instance", ".*").replace("$__rate_interval", "10s"), \
                re.findall(r"\{\{(\w+)\}\}", target["legendFormat"])


def healthy_under_load(c, prometheus, tool, directory):
    c.wait("all nodes report that all is well", lambda: prometheus.now("count(cotdb_health_status == 0) == 3"), 30, 1)
    began = time.time()
    load(tool, directory, 8)
    c.sh(1, "net conf setparm global 'server string' changed")
    assert prometheus.ever("ALERTS", began) == []
    assert prometheus.ever("node_textfile_scrape_error > 0") == []
    subprocess.run(["promtool", "check", "metrics"], input=c.sh(1, "cotdb metrics"), text=True, check=True)


def standby_is_no_emergency(c, prometheus):
    began = time.time()
    c.standby(3, wait=True)
    c.wait("its daemon is reported as stopped", lambda: prometheus.now("cotdb_up == 0"), 20, 1)
    c.wait("nothing is critical", lambda: prometheus.now('ALERTS{severity="critical"}') == [], 5, 1)
    c.online(3, wait=True)
    c.wait_active()
    assert prometheus.ever('ALERTS{alertstate="firing"}', began) == []


def crash_is_noticed(c, prometheus):
    pid = c.daemon(2)["engine_pid"]
    c.sh(2, f"kill -9 {pid}")
    c.wait("it fires", lambda: prometheus.now('ALERTS{alertname="CotdbEngineRestarted",alertstate="firing"}'), 30, 1)
    c.wait("the node serves again", lambda: c.active_anew(2, pid), 30)


def lost_node_is_an_emergency(c, prometheus):
    c.sandbox("fencing", "fails")
    c.kill(3, hold=True)
    c.wait("the alert fires", lambda: prometheus.now('ALERTS{alertname="CotdbCritical",alertstate="firing"}'), 60, 1)
    c.sandbox("fencing", "0")
    c.sh(1, f"stonith_admin --confirm {c.name(3)}")
    c.wait("the alert ends", lambda: prometheus.now('ALERTS{severity="critical"}') == [], 60, 1)


def stale_metrics_are_noticed(c, prometheus):
    c.sh(1, f"touch {METRICS_DIR}/stop")

    def is_noticed():
        c.sh(1, f"touch -d '3 minutes ago' {METRICS_DIR}/cotdb.prom")
        return prometheus.now('ALERTS{alertname="CotdbMetricsStale",instance="10.77.0.1:9100"}')
    c.wait("the old file is noticed", is_noticed, 20, 1)


@pytest.mark.long
@pytest.mark.seconds(600)
def test_through_a_failure(cluster, tmp_path):
    from harness import TOOL

    c = cluster(3, "--samba", "--token", "3000")
    for k in NODES:
        export(c, k)
    prometheus = Prometheus(TOOL, tmp_path)
    try:
        healthy_under_load(c, prometheus, TOOL, tmp_path)
        standby_is_no_emergency(c, prometheus)
        crash_is_noticed(c, prometheus)
        lost_node_is_an_emergency(c, prometheus)
        stale_metrics_are_noticed(c, prometheus)
        for title, query, labels in dashboard_queries():
            series = prometheus.ever(query)
            assert series and any(value != "NaN" for x in series for _, value in x["values"]), f"{title}: no data"
            assert all(label in x["metric"] for x in series for label in labels), f"{title}: the legend lacks a label"
        assert prometheus.ever("rate(cotdb_call_duration_seconds_bucket[10s]) > 0"), "CotdbSlowRequests has data"
    finally:
        prometheus.process.terminate()
        prometheus.process.wait()
