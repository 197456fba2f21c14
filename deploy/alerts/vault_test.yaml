# The alerts of the vault: instance a has every fault, instance b had some that are over.
rule_files: [sluice.yaml]
evaluation_interval: 1h
tests:
  - interval: 1m
    input_series:
      - {series: 'sluice_build_info{instance="a",version="v1"}', values: 1x3100}
      - {series: 'sluice_vault_failures_total{shelf="held",instance="a"}', values: 0x2995 1x105}
      - {series: 'sluice_vault_failures_total{shelf="copy",instance="a"}', values: 0x2995 1x105}
      - {series: 'sluice_vault_key_missing{instance="a"}', values: 1x3100}
      - {series: 'sluice_vault_damaged{instance="a"}', values: 1x3100}
      - {series: 'sluice_digests_failing{instance="a"}', values: 1x3100}
      - {series: 'sluice_vault_never_expiring{instance="a"}', values: 1x3100}
      - {series: 'sluice_vault_care_timestamp_seconds{instance="a"}', values: 60x3100}
      - {series: 'sluice_vault_failures_total{shelf="held",instance="b"}', values: 5x2995 0x105}
      - {series: 'sluice_vault_failures_total{shelf="copy",instance="b"}', values: 5x3100}
      - {series: 'sluice_vault_key_missing{instance="b"}', values: 0x3100}
      - {series: 'sluice_vault_damaged{instance="b"}', values: 0x3100}
      - {series: 'sluice_vault_never_expiring{instance="b"}', values: 0x3100}
    promql_expr_test:
      - {expr: 'ALERTS{alertname=~"SluiceVaultCare.*|SluiceVaultRefuses|SluiceMailWithoutCopy"}', eval_time: 47h}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 50h
        exp_samples:
          - {labels: '{alertname="SluiceVaultRefuses"}', value: 1}
          - {labels: '{alertname="SluiceMailWithoutCopy"}', value: 1}
          - {labels: '{alertname="SluiceVaultKeyMissing"}', value: 1}
          - {labels: '{alertname="SluiceVaultDamaged"}', value: 1}
          - {labels: '{alertname="SluiceDigestsFailing"}', value: 1}
          - {labels: '{alertname="SluiceMailUndelivered"}', value: 1}
          - {labels: '{alertname="SluiceVaultCareOverdue"}', value: 1}
