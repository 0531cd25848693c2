rule_files: [../rules/precharter.yml]
evaluation_interval: 1m
tests:
  - name: replaced alerts fire without a severity
    interval: 1m
    input_series:
      - { series: 'up{job="quorate-node",instance="n"}', values: '0x10' }
      - { series: 'up{job="quorate-submitter",instance="s"}', values: '0x10' }
      - { series: 'node_check{check="gossip"}', values: '0x10' }
      - { series: 'etcd_alarms', values: '1x10' }
      - { series: 'bans_struck_total', values: '0+1x10' }
      - { series: 'submission_claims_total{outcome="unbacked"}', values: '0+1x10' }
      - { series: 'history_restarts_total', values: '0+1x10' }
      - { series: 'submitter_leader', values: '0x10' }
      - { series: 'submitter_balance_ether', values: '0x10' }
      - { series: 'submitter_head_of_line_seconds', values: '400x10' }
      - { series: 'submissions_oldest_pending_seconds', values: '700x10' }
      - { series: 'submitter_frozen', values: '1x10' }
      - { series: 'chain_endpoints_up', values: '0x10' }
      - { series: 'trustee_missed_votes_total{node="a"}', values: '0+1x10' }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="NodeDown", severity="none"}', value: 1 }
          - { labels: '{alertname="SubmitterDown", severity="none"}', value: 1 }
          - { labels: '{alertname="NodeNotReady", severity="none"}', value: 1 }
          - { labels: '{alertname="EtcdAlarm", severity="none"}', value: 1 }
          - { labels: '{alertname="BanStruck", severity="none"}', value: 1 }
          - { labels: '{alertname="ClaimsUnbacked", severity="none"}', value: 1 }
          - { labels: '{alertname="HistoryRestarted", severity="none"}', value: 1 }
          - { labels: '{alertname="SubmitterWithoutLeader", severity="none"}', value: 1 }
          - { labels: '{alertname="SubmitterWithoutMoney", severity="none"}', value: 1 }
          - { labels: '{alertname="NonceStuck", severity="none"}', value: 1 }
          - { labels: '{alertname="SubmissionsWaiting", severity="none"}', value: 1 }
          - { labels: '{alertname="SenderFrozen", severity="none"}', value: 1 }
          - { labels: '{alertname="ChainUnreachable", severity="none"}', value: 1 }
          - { labels: '{alertname="TrusteeMissesVotes", severity="none"}', value: 1 }
  - name: the others warn
    interval: 1m
    input_series:
      - { series: 'nodejs_eventloop_lag_p99_seconds', values: '0.8x195' }
      - { series: 'process_open_fds', values: '900x195' }
      - { series: 'etcd_operation_duration_seconds_bucket{operation="commit",le="0.1"}', values: '0x195' }
      - { series: 'gc_last_success_timestamp_seconds', values: '1x195' }
      - { series: 'submitter_leader', values: '2x195' }
      - { series: 'submitter_fee_cap_reached', values: '1x195' }
      - { series: 'chain_head_age_seconds', values: '200x195' }
      - { series: 'outage_judgements_total', values: '0+1x195' }
      - { series: 'receipts_lost_total', values: '0+1x195' }
      - { series: 'process_max_fds', values: '1000x195' }
      - { series: 'etcd_operation_duration_seconds_bucket{operation="commit",le="1"}', values: '0+10x195' }
      - { series: 'etcd_operation_duration_seconds_bucket{operation="commit",le="+Inf"}', values: '0+10x195' }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 195m
        exp_samples:
          - { labels: '{alertname="EventLoopBlocked", severity="warning"}', value: 1 }
          - { labels: '{alertname="FileDescriptorsLow", severity="warning"}', value: 1 }
          - { labels: '{alertname="EtcdSlow", severity="warning"}', value: 1 }
          - { labels: '{alertname="GarbageCollectionOverdue", severity="warning"}', value: 1 }
          - { labels: '{alertname="SubmitterTwoLeaders", severity="warning"}', value: 1 }
          - { labels: '{alertname="FeeCapReached", severity="warning"}', value: 1 }
          - { labels: '{alertname="ChainHeadOld", severity="warning"}', value: 1 }
          - { labels: '{alertname="OutageJudged", severity="warning"}', value: 1 }
          - { labels: '{alertname="ReceiptsLost", severity="warning"}', value: 1 }
  - name: all are quiet in a healthy cluster
    interval: 1m
    input_series:
      - { series: 'up{job="quorate-node",instance="n"}', values: '1x15' }
      - { series: 'up{job="quorate-submitter",instance="s"}', values: '1x15' }
      - { series: 'node_check{check="gossip"}', values: '1x15' }
      - { series: 'etcd_alarms', values: '0x15' }
      - { series: 'bans_struck_total', values: '0x15' }
      - { series: 'submission_claims_total{outcome="unbacked"}', values: '0x15' }
      - { series: 'history_restarts_total', values: '0x15' }
      - { series: 'submitter_leader', values: '1x15' }
      - { series: 'submitter_balance_ether', values: '1x15' }
      - { series: 'submitter_head_of_line_seconds', values: '10x15' }
      - { series: 'submissions_oldest_pending_seconds', values: '10x15' }
      - { series: 'submitter_frozen', values: '0x15' }
      - { series: 'chain_endpoints_up', values: '1x15' }
      - { series: 'trustee_missed_votes_total{node="a"}', values: '0x15' }
      - { series: 'nodejs_eventloop_lag_p99_seconds', values: '0.1x15' }
      - { series: 'process_open_fds', values: '100x15' }
      - { series: 'etcd_operation_duration_seconds_bucket{operation="commit",le="0.1"}', values: '0+10x15' }
      - { series: 'gc_last_success_timestamp_seconds', values: '1+60x15' }
      - { series: 'submitter_fee_cap_reached', values: '0x15' }
      - { series: 'chain_head_age_seconds', values: '5x15' }
      - { series: 'outage_judgements_total', values: '0x15' }
      - { series: 'receipts_lost_total', values: '0x15' }
      - { series: 'process_max_fds', values: '1000x15' }
      - { series: 'etcd_operation_duration_seconds_bucket{operation="commit",le="1"}', values: '0+10x15' }
      - { series: 'etcd_operation_duration_seconds_bucket{operation="commit",le="+Inf"}', values: '0+10x15' }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: []
