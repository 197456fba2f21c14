# One fault raises one alert, and what is no fault of Sluice raises none.
rule_files: [sluice.yaml]
evaluation_interval: 1m
tests:
  - name: dead hosts
    interval: 1m
    input_series:
      - {series: 'sluice_build_info{job="mx",instance="last",version="1"}', values: 1x12 stale}
      - {series: 'up{job="mx",instance="last"}', values: 1x12 0x8}
      - {series: 'sluice_build_info{job="mx",instance="dead",version="1"}', values: 1 stale}
      - {series: 'sluice_build_info{job="mx",instance="dead",version="2"}', values: _ 1 stale}
      - {series: 'up{job="mx",instance="dead"}', values: 1 1 0x20}
      - {series: 'up{job="other",instance="dead"}', values: 0x20}
      - {series: 'sluice_build_info{job="mx",instance="scaled down",version="1"}', values: 1 stale}
      - {series: 'up{job="mx",instance="scaled down"}', values: 1 0 0 stale}
      - {series: 'sluice_build_info{job="cluster",instance="a",version="1"}', values: 1 stale}
      - {series: 'up{job="cluster",instance="a"}', values: 1 0x20}
      - {series: 'sluice_gossip_members{job="cluster",instance="b"}', values: 2 1x11 stale}
      - {series: 'sluice_gossip_members_expected{job="cluster",instance="b"}', values: 2x12 stale}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="SluiceHostDown",instance="dead"}', value: 1}
          - {labels: '{alertname="SluicePodMissing",instance="b"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{alertname="SluiceDown"}', value: 1}]

  - name: faults that resemble others
    interval: 1m
    input_series:
      - {series: sluice_build_info, values: 1x20}
      - {series: 'sluice_store_failing{instance="store",store="s"}', values: 1x20}
      - {series: 'sluice_problem_severity{instance="store",code="store_failing"}', values: 3x20}
      - {series: 'sluice_replies_total{instance="full server",enhanced="4.3.1"}', values: 0+1x20}
      - {series: 'sluice_memory_deferrals_total{instance="full server"}', values: 0x20}
      - {series: 'sluice_problem_severity{instance="full server",code="mail_deferred"}', values: 4x20}
      - {series: 'sluice_memory_deferrals_total{instance="memory"}', values: 0+1x20}
      - {series: 'sluice_tls_cert_expiry_timestamp_seconds{instance="first day",name="acme"}', values: 0x20}
      - {series: 'sluice_problem_severity{instance="first day",code="acme_failing"}', values: 1x20}
    promql_expr_test:
      - expr: count by (alertname, instance) (last_over_time(ALERTS{alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="SluiceStoreFailing",instance="store"}', value: 1}
          - {labels: '{alertname="SluiceProblem",instance="full server"}', value: 1}
          - {labels: '{alertname="SluiceMemoryShort",instance="memory"}', value: 1}
