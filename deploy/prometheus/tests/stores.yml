# promtool test rules deploy/prometheus/tests/*.yml: each alert where it must fire and where it must not.
# Cases whose metrics do not meet share a test, for each test costs a tenth of a second.
rule_files: [../rules/stores.yml]
evaluation_interval: 15s
tests:
  - name: 'fires, 1'
    interval: 15s
    input_series:
      # EtcdClusterUnhealthy
      - { series: 'up{job="etcd",instance="e1"}', values: '1x8 0x40' }
      # EtcdQuotaNearlyFull
      - { series: 'etcd_mvcc_db_total_size_in_bytes{instance="e1"}', values: '900x60' }
      - { series: 'etcd_server_quota_backend_bytes{instance="e1"}', values: '1000x60' }
      # EtcdClusterUnhealthy, alarm
      - { series: 'etcd_alarms', values: '1x20' }
      # PostgreSQLDown
      - { series: 'postgres_up{instance="s1"}', values: '1x8 0x40' }
      - { series: 'postgres_up{instance="s2"}', values: '1x40' }
      # ProjectorStuck
      - { series: 'projector_revision{instance="s1"}', values: '100x100' }
      - { series: 'trustee_votes_total{node="t1",instance="a"}', values: '0+1x100' }
      # GarbageCollectionFailed
      - { series: 'gc_runs_total{outcome="failed",instance="s"}', values: '0x10 1x30' }
      # LastBackupTooOld: it was 26 hours and 40 minutes old when the test began
      - { series: 'backup_last_success_timestamp_seconds{instance="s1"}', values: '-96000x400' }
    promql_expr_test:
      - expr: min by (alertname, severity) (ALERTS{alertname="EtcdClusterUnhealthy", cause!="alarm", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="EtcdClusterUnhealthy", severity="critical"}', value: 1 }
      - expr: min by (alertname, severity) (ALERTS{alertname="EtcdQuotaNearlyFull", alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="EtcdQuotaNearlyFull", severity="warning"}', value: 1 }
      - expr: min by (alertname, severity) (ALERTS{alertname="EtcdClusterUnhealthy", cause="alarm", alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="EtcdClusterUnhealthy", severity="critical"}', value: 1 }
      - expr: min by (alertname, severity) (ALERTS{alertname="PostgreSQLDown", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="PostgreSQLDown", severity="critical"}', value: 1 }
      - expr: min by (alertname, severity) (ALERTS{alertname="ProjectorStuck", alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="ProjectorStuck", severity="critical"}', value: 1 }
      - expr: min by (alertname, severity) (ALERTS{alertname="GarbageCollectionFailed", alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="GarbageCollectionFailed", severity="warning"}', value: 1 }
      - expr: min by (alertname, severity) (ALERTS{alertname="LastBackupTooOld", alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - { labels: '{alertname="LastBackupTooOld", severity="warning"}', value: 1 }
  - name: 'fires, 2'
    interval: 15s
    input_series:
      # EtcdClusterUnhealthy
      - { series: 'up{job="etcd",instance="e1"}', values: '1x40' }
      - { series: 'etcd_server_has_leader{job="etcd",instance="e1"}', values: '0x40' }
      # EtcdQuotaNearlyFull
      - { series: 'etcd_db_size_bytes{instance="s"}', values: '900x60' }
      - { series: 'etcd_quota_bytes{instance="s"}', values: '1000x60' }
      # ProjectorStuck
      - { series: 'projector_revision{instance="s1"}', values: '100+1x30 130x70' }
      - { series: 'projector_revision{instance="s2"}', values: '0x100' }
      - { series: 'trustee_votes_total{node="t1",instance="a"}', values: '0+1x100' }
    promql_expr_test:
      - expr: min by (alertname, severity) (ALERTS{alertname="EtcdClusterUnhealthy", cause!="alarm", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="EtcdClusterUnhealthy", severity="critical"}', value: 1 }
      - expr: min by (alertname, severity) (ALERTS{alertname="EtcdQuotaNearlyFull", alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="EtcdQuotaNearlyFull", severity="warning"}', value: 1 }
      - expr: min by (alertname, severity) (ALERTS{alertname="ProjectorStuck", alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="ProjectorStuck", severity="critical"}', value: 1 }
  - name: 'fires, 3'
    interval: 4m
    input_series:
      # LastBackupTooOld: no submitter can read when the last one was
      - { series: 'backup_last_success_timestamp_seconds{instance="s1"}', values: 'NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN' }
      - { series: 'backup_last_success_timestamp_seconds{instance="s2"}', values: 'NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN' }
    promql_expr_test:
      - expr: min by (alertname, severity) (ALERTS{alertname="LastBackupTooOld", alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - { labels: '{alertname="LastBackupTooOld", severity="warning"}', value: 1 }
  - name: 'stays quiet, 1'
    interval: 15s
    input_series:
      # EtcdClusterUnhealthy: all is well
      - { series: 'up{job="etcd",instance="e1"}', values: '1x40' }
      - { series: 'etcd_server_has_leader{job="etcd",instance="e1"}', values: '1x40' }
      # EtcdQuotaNearlyFull: 70 %
      - { series: 'etcd_mvcc_db_total_size_in_bytes{instance="e1"}', values: '700x60' }
      - { series: 'etcd_server_quota_backend_bytes{instance="e1"}', values: '1000x60' }
      # EtcdClusterUnhealthy, alarm: none
      - { series: 'etcd_alarms', values: '0x20' }
      # PostgreSQLDown: it had not looked yet
      - { series: 'postgres_up{instance="s1"}', values: '0x2 1x40' }
      # ProjectorStuck: nobody votes
      - { series: 'projector_revision{instance="s1"}', values: '100x100' }
      - { series: 'trustee_votes_total{node="t1",instance="a"}', values: '9x100' }
      # GarbageCollectionFailed: all went through
      - { series: 'gc_runs_total{outcome="failed",instance="s"}', values: '0x40' }
      - { series: 'gc_runs_total{outcome="done",instance="s"}', values: '0+1x40' }
      # LastBackupTooOld: made within a day
      - { series: 'backup_last_success_timestamp_seconds{instance="s1"}', values: '-72000x400' }
    promql_expr_test:
      - expr: min by (alertname, severity) (ALERTS{alertname="EtcdClusterUnhealthy", cause!="alarm", alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: min by (alertname, severity) (ALERTS{alertname="EtcdQuotaNearlyFull", alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: min by (alertname, severity) (ALERTS{alertname="EtcdClusterUnhealthy", cause="alarm", alertstate="firing"})
        eval_time: 2m
        exp_samples: []
      - expr: min by (alertname, severity) (ALERTS{alertname="PostgreSQLDown", alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: min by (alertname, severity) (ALERTS{alertname="ProjectorStuck", alertstate="firing"})
        eval_time: 20m
        exp_samples: []
      - expr: min by (alertname, severity) (ALERTS{alertname="GarbageCollectionFailed", alertstate="firing"})
        eval_time: 6m
        exp_samples: []
      - expr: min by (alertname, severity) (ALERTS{alertname="LastBackupTooOld", alertstate="firing"})
        eval_time: 90m
        exp_samples: []
  - name: 'stays quiet, 2'
    interval: 15s
    input_series:
      # EtcdClusterUnhealthy: one scrape failed
      - { series: 'up{job="etcd",instance="e1"}', values: '1x18 0x1 1x20' }
      # EtcdQuotaNearlyFull: no quota is configured
      - { series: 'etcd_db_size_bytes{instance="s"}', values: '900x60' }
      - { series: 'etcd_quota_bytes{instance="s"}', values: '0x60' }
      # ProjectorStuck: the leading one follows, the standby has nothing
      - { series: 'projector_revision{instance="s1"}', values: '100+1x100' }
      - { series: 'projector_revision{instance="s2"}', values: '0x100' }
      - { series: 'trustee_votes_total{node="t1",instance="a"}', values: '0+1x100' }
    promql_expr_test:
      - expr: min by (alertname, severity) (ALERTS{alertname="EtcdClusterUnhealthy", cause!="alarm", alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: min by (alertname, severity) (ALERTS{alertname="EtcdQuotaNearlyFull", alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: min by (alertname, severity) (ALERTS{alertname="ProjectorStuck", alertstate="firing"})
        eval_time: 20m
        exp_samples: []
  - name: 'stays quiet, 3'
    interval: 4m
    input_series:
      # LastBackupTooOld: one submitter may not read it, the other may
      - { series: 'backup_last_success_timestamp_seconds{instance="s1"}', values: 'NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN' }
      - { series: 'backup_last_success_timestamp_seconds{instance="s2"}', values: '-72000x24' }
    promql_expr_test:
      - expr: min by (alertname, severity) (ALERTS{alertname="LastBackupTooOld", alertstate="firing"})
        eval_time: 90m
        exp_samples: []
  - name: 'each kind of tampering'
    interval: 15s
    input_series:
      - { series: 'bans_tampered_total', values: '0x10 1x30' }
      - { series: 'submission_claims_total{outcome="unbacked"}', values: '0x10 1x30' }
      - { series: 'confirmations_missing', values: '0x10 1x30' }
      - { series: 'history_restarts_total', values: '0x10 1x30' }
    promql_expr_test:
      - expr: min by (cause, severity) (ALERTS{alertname="StoreTampered", alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - { labels: '{cause="ban", severity="critical"}', value: 1 }
          - { labels: '{cause="claim", severity="critical"}', value: 1 }
          - { labels: '{cause="confirmation", severity="critical"}', value: 1 }
          - { labels: '{cause="history", severity="critical"}', value: 1 }
  - name: 'a rollback is not described as a forgery'
    interval: 15s
    external_labels: { quorate_url: 'https://node.example' }
    input_series:
      - { series: 'bans_tampered_total', values: '0x10 1x30' }
      - { series: 'history_restarts_total', values: '0x10 1x30' }
    alert_rule_test:
      - alertname: StoreTampered
        eval_time: 6m
        exp_alerts:
          - exp_labels: { cause: history, severity: critical }
            exp_annotations:
              summary: etcd went back to an older copy of its data, was restored, or was compacted too early
              description: This follows a repair or maintenance of etcd, and is not a sign of forged data. History continues, but votes may have been lost. After a rollback, quorate status names the lost ids. Read the logs of a node and of the submitter. They say what was found.
              runbook_url: https://node.example/runbooks#StoreTampered
          - exp_labels: { cause: ban, severity: critical }
            exp_annotations:
              summary: The tally holds a ban that does not verify
              description: "In BFT mode: Check this node's chain endpoints. If they are current, audit the ledger with --rpc. In etcd mode: A writer of etcd forged or removed it, or a store was restored. Read the logs of a node and of the submitter. They say what was found."
              runbook_url: https://node.example/runbooks#StoreTampered
    promql_expr_test:
      - expr: min by (cause) (ALERTS{alertname="StoreTampered", alertstate="firing"})
        eval_time: 2m
        exp_samples: []
  - name: 'dissent, a lost race and an endpoint that lags for a moment are no tampering'
    interval: 15s
    input_series:
      - { series: 'bans_tampered_total', values: '0x40' }
      - { series: 'submission_claims_total{outcome="dissent"}', values: '0x10 1x30' }
      - { series: 'submission_claims_total{outcome="overtaken"}', values: '0x10 1x30' }
      - { series: 'submission_claims_total{outcome="claim"}', values: '0+1x40' }
      - { series: 'confirmations_missing', values: '0x21 1x2 0x30' }
      - { series: 'history_restarts_total', values: '0x40' }
    promql_expr_test:
      - expr: min by (cause) (ALERTS{alertname="StoreTampered", alertstate="firing"})
        eval_time: 6m
        exp_samples: []
  - name: 'deleted proofs are tampering'
    interval: 15s
    input_series:
      - { series: 'proofs_deleted_total{instance="a"}', values: '0x4 1x4' }
    promql_expr_test:
      - expr: count by (cause) (ALERTS{alertname="StoreTampered", alertstate="firing"})
        eval_time: 90s
        exp_samples: [{ labels: '{cause="vote"}', value: 1 }]
  - name: 'a large heap and an unbounded Raft log put the memory of etcd at risk'
    interval: 15s
    input_series:
      - { series: 'go_memstats_heap_inuse_bytes{job="etcd",instance="e1"}', values: '6500000000x8' }
      - { series: 'etcd_server_quota_backend_bytes{job="etcd",instance="e1"}', values: '2147483648x8' }
      - { series: 'etcd_disk_wal_fsync_duration_seconds_count{job="etcd",instance="e2"}', values: '6000x8' }
      - { series: 'etcd_debugging_snap_save_total_duration_seconds_count{job="etcd",instance="e2"}', values: '0x8' }
    promql_expr_test:
      - expr: count by (cause, instance) (ALERTS{alertname="EtcdMemoryAtRisk", alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - { labels: '{cause="heap", instance="e1"}', value: 1 }
          - { labels: '{cause="Raft log", instance="e2"}', value: 1 }
  - name: 'a large quota allows a larger heap, a small one no smaller, and snapshots bound the log'
    interval: 15s
    input_series:
      - { series: 'go_memstats_heap_inuse_bytes{job="etcd",instance="e1"}', values: '6500000000x8' }
      - { series: 'etcd_server_quota_backend_bytes{job="etcd",instance="e1"}', values: '8589934592x8' }
      - { series: 'go_memstats_heap_inuse_bytes{job="etcd",instance="e2"}', values: '900000000x8' }
      - { series: 'etcd_server_quota_backend_bytes{job="etcd",instance="e2"}', values: '100000000x8' }
      - { series: 'etcd_disk_wal_fsync_duration_seconds_count{job="etcd",instance="e2"}', values: '900000x8' }
      - { series: 'etcd_debugging_snap_save_total_duration_seconds_count{job="etcd",instance="e2"}', values: '900x8' }
    promql_expr_test:
      - expr: count by (cause, instance) (ALERTS{alertname="EtcdMemoryAtRisk", alertstate="firing"})
        eval_time: 1m
        exp_samples: []
