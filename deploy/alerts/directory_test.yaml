# The alert of directories: one fails for ten minutes, and later for an hour.
rule_files: [sluice.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'sluice_build_info{instance="a",version="v1"}', values: 1x100}
      - {series: 'sluice_directories_failing{instance="a"}', values: 1x9 0x9 1x59 0x19}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 9m}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 55m
        exp_samples: [{labels: '{alertname="SluiceDirectoryFailing"}', value: 1}]
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 85m}
