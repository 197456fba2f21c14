# Both pods know of a suspension, which is ended after half an hour. That is one alert.
rule_files: [sluice.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'sluice_outgoing_suspended{instance="a"}', values: 0x9 1x29 0x20}
      - {series: 'sluice_outgoing_suspended{instance="b"}', values: 0x9 1x29 0x20}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SluiceSenderSuspended"}', eval_time: 5m}
      - expr: count(ALERTS{alertname="SluiceSenderSuspended",alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
      - {expr: 'ALERTS{alertname="SluiceSenderSuspended"}', eval_time: 45m}
