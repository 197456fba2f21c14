# The alerts of waiting mail: a server is down from the second hour to the 30th, and later a domain is removed.
rule_files: [sluice.yaml]
evaluation_interval: 1h
tests:
  - interval: 1h
    input_series:
      - {series: 'sluice_build_info{instance="a",version="v1"}', values: 1x40}
      - {series: 'sluice_spool_route_down{instance="a",route="r"}', values: _ _ 1x28}
      - {series: 'sluice_spool_route_down{instance="b",route="r"}', values: _ _ 1x28}
      - {series: 'sluice_spool_oldest_seconds{instance="a"}', values: 0 0 0+3600x28 0x9}
      - {series: 'sluice_spool_stranded{instance="a"}', values: 0x34 2x5}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 1h}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25h
        exp_samples: [{labels: '{alertname="SluiceSpooling"}', value: 1}]
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 28h
        exp_samples:
          - {labels: '{alertname="SluiceSpooling"}', value: 1}
          - {labels: '{alertname="SluiceMailWaitsLong"}', value: 1}
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 33h}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 37h
        exp_samples: [{labels: '{alertname="SluiceMailStranded"}', value: 1}]
