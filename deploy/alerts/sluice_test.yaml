# On a bad day every alert fires, on an ordinary one none, although each comes near.
rule_files: [sluice.yaml]
evaluation_interval: 1m
tests:
  - name: bad day
    interval: 1m
    input_series:
      - {series: 'sluice_gossip_members{instance="a"}', values: 1x30}
      - {series: 'sluice_gossip_members_expected{instance="a"}', values: 2x30}
      - {series: 'sluice_cluster_engine_faults{instance="a"}', values: 1x30}
      - {series: 'sluice_upstream_dial_total{route="r",result="ok"}', values: 0+40x30}
      - {series: 'sluice_upstream_dial_total{route="r",result="refused"}', values: 0+60x30}
      - {series: 'sluice_messages_unscanned_total{engine="clamav",policy="open"}', values: 0x20 1x10}
      - {series: 'sluice_engine_errors_total{engine="clamav",kind="timeout"}', values: 0+20x30}
      - {series: 'sluice_signature_age_seconds{engine="clamav"}', values: 180000x30}
      - {series: 'sluice_feed_age_seconds{feed="f"}', values: 130x30}
      - {series: 'sluice_link_list_failing{instance="a",list="l",cause="html"}', values: 1x30}
      - {series: 'sluice_link_list_stale{instance="a",list="l"}', values: 1x30}
      - {series: 'sluice_dnsbl_off{instance="a",list="l"}', values: 1x30}
      - {series: 'sluice_dns_server_up{instance="a",server="192.0.2.53:53"}', values: 1x10 0x20}
      - {series: 'sluice_dnsbl_queries_total{list="l",result="blocked"}', values: 0x20 1x10}
      - {series: 'sluice_store_failing{instance="a",store="s"}', values: 1x30}
      - {series: 'sluice_store_in_doubt{instance="a",store="s",reason="lost"}', values: 0x24 1x5}
      - {series: 'sluice_store_in_doubt{instance="a",store="s",reason="restored"}', values: 0x24 1x5}
      - {series: 'sluice_store_in_doubt{instance="a",store="s",reason="empty"}', values: 0x24 1x5}
      - {series: 'sluice_store_in_doubt{instance="a",store="s",reason="new"}', values: 1x30}
      - {series: 'sluice_clock_jump_seconds{instance="a"}', values: -7800x30}
      - {series: 'sluice_config_last_reload_success{instance="a"}', values: 0x30}
      - {series: 'sluice_config_info{instance="a",hash="1"}', values: 1x30}
      - {series: 'sluice_config_info{instance="b",hash="2"}', values: 1x30}
      - {series: 'sluice_config_shared_info{instance="a",hash="3"}', values: 1x30}
      - {series: 'sluice_config_shared_info{instance="b",hash="4"}', values: 1x30}
      - {series: 'sluice_tls_cert_expiry_timestamp_seconds{name="mx"}', values: 200000x30}
      - {series: sluice_tls_records_wrong, values: 1x30}
      - {series: 'sluice_messages_total{verdict="delivered",stage="end"}', values: 0+900x30}
      - {series: 'sluice_messages_total{verdict="deferred",stage="end"}', values: 0+100x30}
      - {series: 'sluice_added_latency_seconds_bucket{le="2.5"}', values: 0+90x30}
      - {series: 'sluice_added_latency_seconds_bucket{le="5"}', values: 0+100x30}
      - {series: 'sluice_added_latency_seconds_bucket{le="+Inf"}', values: 0+100x30}
      - {series: 'sluice_memory_deferrals_total{instance="a"}', values: 0+1x30}
      - {series: 'sluice_client_ip_suspect{instance="a"}', values: 1x30}
      - {series: 'sluice_panics_total{instance="a"}', values: 0x20 1x10}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="SluiceDown"}', value: 1}
          - {labels: '{alertname="SluicePodMissing"}', value: 1}
          - {labels: '{alertname="SluiceRedisFailing"}', value: 1}
          - {labels: '{alertname="SluiceServerDown"}', value: 1}
          - {labels: '{alertname="SluiceMailUnscanned"}', value: 1}
          - {labels: '{alertname="SluiceEngineFailing"}', value: 1}
          - {labels: '{alertname="SluiceSignaturesOld"}', value: 1}
          - {labels: '{alertname="SluiceFeedOld"}', value: 1}
          - {labels: '{alertname="SluiceLinkListFailing"}', value: 1}
          - {labels: '{alertname="SluiceLinkListStale"}', value: 1}
          - {labels: '{alertname="SluiceNameServerDown"}', value: 1}
          - {labels: '{alertname="SluiceDNSListBlocked"}', value: 1}
          - {labels: '{alertname="SluiceStoreFailing"}', value: 1}
          - {labels: '{alertname="SluiceStoreLost"}', value: 1}
          - {labels: '{alertname="SluiceStoreRestored"}', value: 1}
          - {labels: '{alertname="SluiceStoreEmpty"}', value: 1}
          - {labels: '{alertname="SluiceStoreNotFilled"}', value: 1}
          - {labels: '{alertname="SluiceClockJumped"}', value: 1}
          - {labels: '{alertname="SluiceDNSListOff"}', value: 1}
          - {labels: '{alertname="SluiceReloadFailed"}', value: 1}
          - {labels: '{alertname="SluiceConfigurationsDiffer"}', value: 1}
          - {labels: '{alertname="SluiceCertificateExpires"}', value: 1}
          - {labels: '{alertname="SluiceCertificateExpiresSoon"}', value: 1}
          - {labels: '{alertname="SluiceTLSAWrong"}', value: 1}
          - {labels: '{alertname="SluiceDefersMail"}', value: 1}
          - {labels: '{alertname="SluiceSlow"}', value: 1}
          - {labels: '{alertname="SluiceMemoryShort"}', value: 1}
          - {labels: '{alertname="SluiceClientAddressesHidden"}', value: 1}
          - {labels: '{alertname="SluicePanicked"}', value: 1}

  - name: ordinary day
    interval: 1m
    input_series:
      - {series: 'sluice_build_info{instance="a",version="v1"}', values: 1x30}
      - {series: 'sluice_gossip_members{instance="a"}', values: 2x10 1x3 2x20}
      - {series: 'sluice_gossip_members_expected{instance="a"}', values: 2x30}
      - {series: 'sluice_cluster_engine_faults{instance="a"}', values: 0x23 1 1 0x5}
      - {series: 'sluice_upstream_dial_total{route="r",result="ok"}', values: 0+60x30}
      - {series: 'sluice_upstream_dial_total{route="r",result="refused"}', values: 0+40x30}
      - {series: 'sluice_messages_unscanned_total{engine="clamav",policy="open"}', values: 5x30}
      - {series: 'sluice_engine_errors_total{engine="clamav",kind="timeout"}', values: 0+8x30}
      - {series: 'sluice_signature_age_seconds{engine="clamav"}', values: 170000x30}
      - {series: 'sluice_feed_age_seconds{feed="f"}', values: 100x30}
      - {series: 'sluice_link_list_failing{instance="a",list="l",cause="html"}', values: 0x12 1x20}
      - {series: 'sluice_dnsbl_off{instance="a",list="l"}', values: 0x12 1x20}
      - {series: 'sluice_dns_server_up{instance="a",server="192.0.2.53:53"}', values: 1x21 0 0 1x10}
      - {series: 'sluice_dnsbl_queries_total{list="l",result="blocked"}', values: 5x30}
      - {series: 'sluice_dnsbl_queries_total{list="l",result="error"}', values: 0+5x30}
      - {series: 'sluice_store_failing{instance="a",store="s"}', values: 0x22 1x3 0x5}
      - {series: 'sluice_store_in_doubt{instance="a",store="s",reason="lost"}', values: 0x30}
      - {series: 'sluice_store_in_doubt{instance="a",store="s",reason="restored"}', values: 0x30}
      - {series: 'sluice_store_in_doubt{instance="a",store="s",reason="empty"}', values: 0x30}
      - {series: 'sluice_store_in_doubt{instance="a",store="s",reason="new"}', values: 0x14 1x15}
      - {series: 'sluice_clock_jump_seconds{instance="a"}', values: 0x22 3456000x3 0x5}
      - {series: 'sluice_config_last_reload_success{instance="a"}', values: 1x10 0x3 1x20}
      - {series: 'sluice_config_info{instance="a",hash="1"}', values: 1x30}
      - {series: 'sluice_config_info{instance="b",hash="1"}', values: 1x30}
      - {series: 'sluice_tls_cert_expiry_timestamp_seconds{name="mx"}', values: 1300000x30}
      - {series: 'sluice_messages_total{verdict="delivered",stage="end"}', values: 0+960x30}
      - {series: 'sluice_messages_total{verdict="deferred",stage="end"}', values: 0+40x30}
      - {series: 'sluice_added_latency_seconds_bucket{le="1"}', values: 0+100x30}
      - {series: 'sluice_added_latency_seconds_bucket{le="+Inf"}', values: 0+100x30}
      - {series: 'sluice_memory_deferrals_total{instance="a"}', values: 5x30}
      - {series: 'sluice_client_ip_suspect{instance="a"}', values: 0x30}
      - {series: 'sluice_panics_total{instance="a"}', values: 1x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 25m}

  - name: certificates of six days
    interval: 1m
    input_series:
      - {series: 'sluice_tls_cert_expiry_timestamp_seconds{name="two days left"}', values: 172800x10}
      - {series: 'sluice_tls_cert_lifetime_seconds{name="two days left"}', values: 518400x10}
      - {series: 'sluice_tls_cert_expiry_timestamp_seconds{name="a day left"}', values: 86400x10}
      - {series: 'sluice_tls_cert_lifetime_seconds{name="a day left"}', values: 518400x10}
      - {series: 'sluice_tls_cert_expiry_timestamp_seconds{name="an hour left"}', values: 3600x10}
      - {series: 'sluice_tls_cert_lifetime_seconds{name="an hour left"}', values: 518400x10}
    promql_expr_test:
      - expr: count by (alertname, name) (ALERTS{alertstate="firing",alertname=~"SluiceCertificate.*"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="SluiceCertificateExpires",name="a day left"}', value: 1}
          - {labels: '{alertname="SluiceCertificateExpires",name="an hour left"}', value: 1}
          - {labels: '{alertname="SluiceCertificateExpiresSoon",name="an hour left"}', value: 1}

  - name: hosts with settings of their own
    interval: 1m
    input_series:
      - {series: 'sluice_config_info{instance="a",hash="1"}', values: 1x60}
      - {series: 'sluice_config_info{instance="b",hash="2"}', values: 1x60}
      - {series: 'sluice_config_shared_info{instance="a",hash="3"}', values: 1x60}
      - {series: 'sluice_config_shared_info{instance="b",hash="3"}', values: 1x30}   # then an older version
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SluiceConfigurationsDiffer"}', eval_time: 25m}
      - expr: count(ALERTS{alertname="SluiceConfigurationsDiffer",alertstate="firing"})
        eval_time: 55m
        exp_samples: [{labels: '{}', value: 1}]
