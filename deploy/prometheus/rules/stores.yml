# etcd, PostgreSQL and what is kept. Each alert has a runbook in deploy/runbooks and a test in deploy/prometheus/tests.
groups:
  - name: quorate-stores
    rules:
      - alert: EtcdClusterUnhealthy
        expr: |
          label_replace(up{job="etcd"} == 0, "cause", "no answer", "", "")
          or label_replace(etcd_server_has_leader{job="etcd"} == 0, "cause", "no leader", "", "")
          or label_replace(max by (quorate_cluster) (node_check{check="etcd"}) == 0, "cause", "no node reaches it", "", "")
          or label_replace(max by (quorate_cluster) (etcd_alarms) > 0, "cause", "alarm", "", "")
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}etcd{{ with $labels.instance }} {{ . }}{{ end }}: {{ $labels.cause }}"
          description: "One member of three may be lost. With two down, or with the alarm NOSPACE, no vote is recorded. Start or reconnect a majority of etcd's members."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#EtcdClusterUnhealthy"
      - alert: EtcdQuotaNearlyFull
        expr: |
          etcd_mvcc_db_total_size_in_bytes / etcd_server_quota_backend_bytes > 0.8
          or (etcd_db_size_bytes / (etcd_quota_bytes > 0)) > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}etcd is {{ $value | humanizePercentage }} full"
          description: "At 100 % etcd rejects all writes until it is compacted, defragmented and its alarm disarmed."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#EtcdQuotaNearlyFull"
      # etcd reports neither its memory limit nor its snapshot-count. The first follows from its quota
      # (docs/operate/etcd.md#memory), and the second shows in its writes per snapshot.
      - alert: EtcdMemoryAtRisk
        expr: |
          label_replace(go_memstats_heap_inuse_bytes{job="etcd"} / clamp_min(etcd_server_quota_backend_bytes, 2147483648) > 3, "cause", "heap", "", "")
          or label_replace(etcd_disk_wal_fsync_duration_seconds_count / (etcd_debugging_snap_save_total_duration_seconds_count + 1) > 5000, "cause", "Raft log", "", "")
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}etcd {{ $labels.instance }} may run out of memory: its {{ $labels.cause }} is too large"
          description: "{{ if eq $labels.cause \"heap\" }}Its heap is over three times its quota, probably because a watch lags. Give it more memory.{{ else }}It takes too few snapshots. Set snapshot-count to 1000, and restart one member at a time.{{ end }} All members hold the same data, so they can fail together."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#EtcdMemoryAtRisk"
      - alert: PostgreSQLDown
        expr: min by (quorate_cluster) (postgres_up) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}A submitter cannot reach PostgreSQL"
          description: "Nothing is submitted and no history is written. A server that runs may be read-only or refuse the login: quorate status has the cause and its remedy. If it is down: Start PostgreSQL. Decided results wait in etcd."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#PostgreSQLDown"
      - alert: ProjectorStuck
        expr: |
          (max by (quorate_cluster) (projector_revision) - max by (quorate_cluster) (projector_revision offset 5m)) <= 0
          and on (quorate_cluster) sum by (quorate_cluster) (increase(trustee_votes_total[5m])) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}Votes are not being copied from etcd to PostgreSQL"
          description: "Votes were recorded in etcd, but none of them reached PostgreSQL within 5 minutes. Evidence exists only in etcd, and etcd fills up."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#ProjectorStuck"
      - alert: GarbageCollectionFailed
        expr: sum by (quorate_cluster) (increase(gc_runs_total{outcome="failed"}[1h])) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}A garbage collection failed"
          description: "{{ $value | printf \"%.0f\" }} collections failed within an hour."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#GarbageCollectionFailed"
      # A cluster that was never backed up says 0, which is long ago. What no submitter can read is not a number:
      # that is never greater than anything, only unequal to itself, and the second half rings where the first is silent.
      - alert: LastBackupTooOld
        expr: |
          time() - max by (quorate_cluster) (backup_last_success_timestamp_seconds) > 26 * 3600
          or max by (quorate_cluster) (backup_last_success_timestamp_seconds)
            != max by (quorate_cluster) (backup_last_success_timestamp_seconds)
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}No backup within 26 hours, or its time can't be read"
          description: "The newest backup that PostgreSQL knows of was taken {{ $value | humanizeDuration }} ago. More than 20000 days means that none was ever taken. NaN means that no submitter can read its time."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#LastBackupTooOld"
      - alert: StoreTampered
        expr: |
          label_replace(sum by (quorate_cluster) (increase(bans_tampered_total[10m])) > 0, "cause", "ban", "", "")
          or label_replace(sum by (quorate_cluster) (increase(submission_claims_total{outcome=~"unbacked|conflict"}[10m])) > 0, "cause", "claim", "", "")
          or label_replace(max by (quorate_cluster) (min_over_time(confirmations_missing[1m])) > 0, "cause", "confirmation", "", "")
          or label_replace(sum by (quorate_cluster) (increase(proofs_deleted_total[10m])) > 0, "cause", "vote", "", "")
          or label_replace(sum by (quorate_cluster) (increase(history_restarts_total[10m])) > 0, "cause", "history", "", "")
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ if eq $labels.cause \"history\" }}etcd went back to an older copy of its data, was restored, or was compacted too early{{ else }}The tally holds a {{ $labels.cause }} that does not verify{{ end }}"
          description: "{{ if eq $labels.cause \"history\" }}This follows a repair or maintenance of etcd, and is not a sign of forged data. History continues, but votes may have been lost. After a rollback, quorate status names the lost ids.{{ else }}In BFT mode: Check this node's chain endpoints. If they are current, audit the ledger with --rpc. In etcd mode: A writer of etcd forged or removed it, or a store was restored.{{ end }} Read the logs of a node and of the submitter. They say what was found."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#StoreTampered"
