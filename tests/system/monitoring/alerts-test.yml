# SPDX-License-Identifier: GPL-3.0-or-later
# For promtool test rules. The queries look at ALERTS, so that the alerts' sentences may change.
rule_files: [../../../packaging/monitoring/cotdb-alerts.yml]
evaluation_interval: 15s
tests:
  - name: a busy cluster that loses a node for a moment
    interval: 15s
    input_series:
      - {series: 'cotdb_up{instance="a"}', values: 1x200}
      - {series: 'cotdb_problem{instance="a",problem="p",severity="critical"}', values: 0x3 1 1 0x200}
      - {series: 'cotdb_problem{instance="a",problem="q",severity="warning"}', values: 0x3 1x20 0x200}
      - {series: 'cotdb_recoveries_total{instance="a"}', values: 1x3 2 2 3x200}
      - {series: 'cotdb_call_duration_seconds_bucket{instance="a",database="d",le="1"}', values: 0+995x200}
      - {series: 'cotdb_call_duration_seconds_bucket{instance="a",database="d",le="10"}', values: 0+1000x200}
      - {series: 'cotdb_call_duration_seconds_bucket{instance="a",database="d",le="+Inf"}', values: 0+1000x200}
      - {series: 'node_textfile_mtime_seconds{instance="a",file="/x/cotdb.prom"}', values: 0+15x200}
      - {series: 'node_textfile_mtime_seconds{instance="a",file="/x/apt.prom"}', values: 0x200}
    promql_expr_test:
      - {expr: 'max_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 45m, exp_samples: []}

  - name: problems that two nodes of one cluster report, and none of another
    interval: 15s
    input_series:
      - {series: 'cotdb_up{instance="a"}', values: 1x60}
      - {series: 'cotdb_problem{cluster="x",instance="a",problem="p",severity="critical"}', values: 1x60}
      - {series: 'cotdb_problem{cluster="x",instance="b",problem="p",severity="critical"}', values: 2x60}
      - {series: 'cotdb_problem{cluster="x",instance="b",problem="q",severity="warning"}', values: 1x60}
      - {series: 'cotdb_problem{cluster="y",instance="c",problem="p",severity="critical"}', values: 0x60}
    promql_expr_test:
      - expr: count by (alertname, cluster, problem, severity) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="CotdbCritical",cluster="x",problem="p",severity="critical"}', value: 1}
      - expr: count by (alertname, problem) (ALERTS{alertstate="firing",severity="warning"})
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="CotdbWarning",problem="q"}', value: 1}

  - name: an engine that crashes once
    interval: 15s
    input_series:
      - {series: 'cotdb_up{instance="a"}', values: 1x20}
      - {series: 'cotdb_problem{instance="a",problem="engine-restarted",severity="warning"}', values: 0 1 1 1 0x16}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15s
        exp_samples:
          - {labels: '{alertname="CotdbEngineRestarted"}', value: 1}

  - name: slow requests, and a node that comes and goes
    interval: 15s
    input_series:
      - {series: 'cotdb_up{instance="a"}', values: 1x80}
      - {series: 'cotdb_recoveries_total{instance="a"}', values: 0+1x80}
      - {series: 'cotdb_call_duration_seconds_bucket{instance="a",database="d",le="1"}', values: 0+90x80}
      - {series: 'cotdb_call_duration_seconds_bucket{instance="a",database="d",le="10"}', values: 0+100x80}
      - {series: 'cotdb_call_duration_seconds_bucket{instance="a",database="d",le="+Inf"}', values: 0+100x80}
    promql_expr_test:
      - expr: count by (alertname, database) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="CotdbSlowRequests",database="d"}', value: 1}
          - {labels: '{alertname="CotdbFrequentRecoveries"}', value: 1}

  - name: the timer has stopped; older releases of node_exporter name the file without its directory
    interval: 15s
    input_series:
      - {series: 'cotdb_up{instance="a"}', values: 1x20}
      - {series: 'node_textfile_mtime_seconds{instance="a",file="/x/cotdb.prom"}', values: 0x20}
      - {series: 'node_textfile_mtime_seconds{instance="b",file="cotdb.prom"}', values: 0x20}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="CotdbMetricsStale"}', value: 2}

  - name: Pacemaker is stopped on all nodes of one cluster, and on one of another
    interval: 15s
    input_series:
      - {series: 'cotdb_up{instance="a"}', values: 0x20}
      - {series: 'cotdb_active{cluster="x",instance="a"}', values: 0x20}
      - {series: 'cotdb_active{cluster="y",instance="b"}', values: 0x20}
      - {series: 'cotdb_active{cluster="y",instance="c"}', values: 1x20}
    promql_expr_test:
      - expr: count by (alertname, cluster) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="CotdbNoNodeActive",cluster="x"}', value: 1}

  - name: a server that knows too little, and in another cluster a node that only votes
    interval: 15s
    input_series:
      - {series: 'cotdb_up{cluster="x",instance="a"}', values: 1x30}
      - {series: 'cotdb_health_status{cluster="x",instance="a"}', values: 3x30}
      - {series: 'cotdb_up{cluster="y",instance="b"}', values: 0x30}
      - {series: 'cotdb_health_status{cluster="y",instance="b"}', values: 3x30}
    promql_expr_test:
      - expr: count by (alertname, cluster) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="CotdbUnknown",cluster="x"}', value: 1}

  - name: all nodes are gone
    interval: 15s
    input_series:
      - {series: 'cotdb_up{instance="a"}', values: 1 1 stale}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="CotdbMetricsMissing"}', value: 1}
