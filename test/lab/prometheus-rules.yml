# For `promtool test rules`: the cases that take too long for the real Prometheus in test/lab/monitoring/prometheus.
rule_files:
  - ../../conf/examples/monitoring/witan-alerts.yml

tests:
  - name: an outage holds an alert and adds none for each worker, and the removal of the cluster ends it
    interval: 1m
    input_series:
      - series: up{job="witan", role="scheduler", instance="s1"}
        values: 1x30 stale
      - series: witan_director{job="witan", role="scheduler", instance="s1"}
        values: 1x5 0x24 stale
      - series: witan_problem{job="witan", role="scheduler", instance="s1", kind="calendar-failed", severity="warning", subject="backup"}
        values: 1x5 stale
      - series: witan_problem{job="witan", role="worker", instance="w1", kind="no-director", severity="critical", subject="w1"}
        values: _x6 1x24 stale
    promql_expr_test:
      - expr: count by (kind) (ALERTS{alertname="WitanProblem", alertstate="firing"})
        eval_time: 29m
        exp_samples:
          - labels: '{kind="calendar-failed"}'
            value: 1
      - expr: ALERTS{alertname="WitanProblem"}
        eval_time: 40m
        exp_samples: []

  - name: only a disk that is both nearly full and filling fires an alert
    interval: 1m
    input_series:
      - series: witan_disk_size_bytes{instance="filling"}
        values: 10000x60
      - series: witan_disk_free_bytes{instance="filling"}
        values: 1500-10x60
      - series: witan_disk_size_bytes{instance="steady"}
        values: 10000x60
      - series: witan_disk_free_bytes{instance="steady"}
        values: 1500x60
      - series: witan_disk_size_bytes{instance="roomy"}
        values: 10000x60
      - series: witan_disk_free_bytes{instance="roomy"}
        values: 9000-100x60
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="WitanDiskFilling", alertstate="firing"})
        eval_time: 1h
        exp_samples:
          - labels: '{instance="filling"}'
            value: 1
