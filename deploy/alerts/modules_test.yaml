# The alerts of modules: one fails on a message every minute from the 20th to the 50th, and later it has no worker.
rule_files: [sluice.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'sluice_build_info{instance="a",version="v1"}', values: 1x100}
      - {series: 'sluice_module_failures_total{instance="a",module="cards",reason="exit"}', values: 0x19 1+1x30 31x49}
      - {series: 'sluice_module_workers{instance="a",module="cards"}', values: 2x79 0x20}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 22m}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{alertname="SluiceModuleFailing"}', value: 1}]
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 75m}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 85m
        exp_samples: [{labels: '{alertname="SluiceModuleDown"}', value: 1}]
