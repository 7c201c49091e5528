# SPDX-License-Identifier: GPL-3.0-or-later
# Prometheus's alert rules for cotdb. Each node reports the problems of the whole cluster, so the rules drop the label
# "instance" to raise one alert for each. If you have several clusters, give their targets a label such as "cluster".
groups:
  - name: cotdb
    rules:
      - alert: CotdbCritical
        expr: max without (instance) (cotdb_problem{severity="critical"}) > 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: Users of clustered Samba are affected by a problem.
          description: "{{ $labels.problem }}: run cotdb health on any node to see who is affected, and the fix."

      # A node on which corosync does not run cannot know whether the others serve
      - alert: CotdbNoNodeActive
        expr: max without (instance) (cotdb_active) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: cotdb is not fully active on any node that delivers metrics.
          description: Run cotdb health and crm_mon to see why.

      # It is over in less than a second, too soon for the other rules
      - alert: CotdbEngineRestarted
        expr: max without (instance) (cotdb_problem{problem="engine-restarted"}) > 0
        labels:
          severity: warning
        annotations:
          summary: A node's engine was restarted, which has disconnected that node's clients.
          description: Run cotdb events to see on which node, and why.

      - alert: CotdbWarning
        expr: max without (instance) (cotdb_problem{severity="warning"}) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Clustered Samba works, but has a problem that needs attention.
          description: "{{ $labels.problem }}: run cotdb health on any node to see the details, and the fix."

      # A node without a daemon, such as one that only votes, never knows
      - alert: CotdbUnknown
        expr: max without (instance) (cotdb_health_status == 3 and cotdb_up == 1)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: A node cannot tell whether users can work.
          description: Run cotdb health to see what is not known, and why.

      - alert: CotdbSlowRequests
        expr: >-
          histogram_quantile(0.99, sum without (db_id) (rate(cotdb_call_duration_seconds_bucket[5m]))) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: More than 1 % of Samba's requests for records take longer than a second.
          description: "{{ $labels.database }} on {{ $labels.instance }}: run cotdb top to see which file, and who holds it."

      - alert: CotdbFrequentRecoveries
        expr: max without (instance) (increase(cotdb_recoveries_total[30m])) > 20
        labels:
          severity: warning
        annotations:
          summary: The cluster's membership keeps changing.
          description: Run cotdb events to see which node comes and goes.

      - alert: CotdbMetricsStale
        expr: time() - node_textfile_mtime_seconds{file=~"(.*/)?cotdb[.]prom"} > 120
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: A node's metrics have not been written for two minutes, so its alerts are out of date.
          description: "{{ $labels.instance }}: see systemctl status cotdb-metrics.timer cotdb-metrics.service."

      - alert: CotdbMetricsMissing
        expr: absent(cotdb_up)
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: No node delivers metrics, so all nodes may be down.
          description: Check the nodes, node_exporter, and cotdb-metrics.timer.
