# Alerts of the pre-charter release, for routes and dashboards that name them. None is critical, so
# none pages. Delete this file if nothing of yours uses them.
groups:
  # Another alert reports each of these faults. Alertmanager discards the severity none.
  - name: quorate-precharter-replaced
    rules:
      - alert: NodeDown
        expr: up{job="quorate-node"} == 0
        for: 1m
        labels:
          severity: none
        annotations:
          summary: "Node {{ $labels.instance }} does not answer"
          description: "ProcessUnhealthy reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#ProcessUnhealthy"
      - alert: SubmitterDown
        expr: up{job="quorate-submitter"} == 0
        for: 1m
        labels:
          severity: none
        annotations:
          summary: "Submitter {{ $labels.instance }} does not answer"
          description: "ProcessUnhealthy reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#ProcessUnhealthy"
      - alert: NodeNotReady
        expr: node_check{check!~"load|disk|ledger|account|chain endpoint|.*records"} == 0
        for: 2m
        labels:
          severity: none
        annotations:
          summary: "Node {{ $labels.instance }} fails its check {{ $labels.check }}"
          description: "ProcessUnhealthy reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#ProcessUnhealthy"
      - alert: EtcdAlarm
        expr: max(etcd_alarms) > 0
        labels:
          severity: none
        annotations:
          summary: "etcd has raised an alarm"
          description: "EtcdClusterUnhealthy reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#EtcdClusterUnhealthy"
      - alert: BanStruck
        expr: sum(increase(bans_struck_total[10m])) > 0
        labels:
          severity: none
        annotations:
          summary: "etcd holds a forged ban"
          description: "StoreTampered reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#StoreTampered"
      - alert: ClaimsUnbacked
        expr: sum by (outcome) (increase(submission_claims_total{outcome=~"unbacked|conflict"}[10m])) > 0
        labels:
          severity: none
        annotations:
          summary: "A status in etcd does not verify: {{ $labels.outcome }}"
          description: "StoreTampered reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#StoreTampered"
      - alert: HistoryRestarted
        expr: sum(increase(history_restarts_total[10m])) > 0
        labels:
          severity: none
        annotations:
          summary: "etcd is another one than history was written from"
          description: "StoreTampered reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#StoreTampered"
      - alert: SubmitterWithoutLeader
        expr: (sum(submitter_leader) or vector(0)) == 0 unless on () count_over_time(log_height[1h])
        for: 1m
        labels:
          severity: none
        annotations:
          summary: "No submitter leads"
          description: "SubmissionsStuck reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#SubmissionsStuck"
      - alert: SubmitterWithoutMoney
        expr: min(submitter_balance_ether) < 0.005 or sum(increase(submission_sends_total{outcome="insufficient-funds"}[5m])) > 0
        labels:
          severity: none
        annotations:
          summary: "The submitter cannot pay"
          description: "SubmissionsStuck reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#SubmissionsStuck"
      - alert: NonceStuck
        expr: max(submitter_head_of_line_seconds) > 300
        for: 1m
        labels:
          severity: none
        annotations:
          summary: "The lowest nonce has been waiting for {{ $value | humanizeDuration }}"
          description: "SubmissionsStuck reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#SubmissionsStuck"
      - alert: SubmissionsWaiting
        expr: max(submissions_oldest_pending_seconds) > 600
        for: 5m
        labels:
          severity: none
        annotations:
          summary: "The oldest submission has waited for {{ $value | humanizeDuration }}"
          description: "SubmissionsStuck reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#SubmissionsStuck"
      - alert: SenderFrozen
        expr: max(submitter_frozen) == 1
        for: 1m
        labels:
          severity: none
        annotations:
          summary: "The sender is frozen"
          description: "SubmissionsStuck reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#SubmissionsStuck"
      - alert: ChainUnreachable
        expr: min(chain_endpoints_up) == 0
        for: 1m
        labels:
          severity: none
        annotations:
          summary: "No RPC endpoint answers"
          description: "SubmissionsStuck reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#SubmissionsStuck"
      - alert: TrusteeMissesVotes
        expr: max by (node) (increase(trustee_missed_votes_total[15m])) > 0
        labels:
          severity: none
        annotations:
          summary: "{{ $labels.node }} missed votes"
          description: "TrusteeAbsent reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#TrusteeAbsent"
  - name: quorate-precharter-warnings
    rules:
      - alert: EventLoopBlocked
        expr: nodejs_eventloop_lag_p99_seconds > 0.5
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} stalls for {{ $value | humanizeDuration }}"
          description: "The event loop is blocked: the process has too little CPU or too much to do."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#NodeOverloaded"
      - alert: FileDescriptorsLow
        expr: process_open_fds / process_max_fds > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its file descriptors"
          description: "At 100 % it takes no connection any more."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#ProcessUnhealthy"
      - alert: EtcdSlow
        expr: histogram_quantile(0.99, sum by (le) (rate(etcd_operation_duration_seconds_bucket{operation="commit"}[5m]))) > 0.5
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Commits to etcd take {{ $value | humanizeDuration }} (p99)"
          description: "Slow disks or an overloaded member. Deadlines may pass that would not have."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#EtcdClusterUnhealthy"
      - alert: GarbageCollectionOverdue
        expr: time() - (max(gc_last_success_timestamp_seconds) > 0) > 3 * 3600
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "No garbage collection for 3 hours"
          description: "The last collection that went through was {{ $value | humanizeDuration }} ago; one is due every hour."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#GarbageCollectionFailed"
      - alert: SubmitterTwoLeaders
        expr: sum(submitter_leader) > 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Two submitters think they lead"
          description: "PostgreSQL lets only one sign; the other one has not noticed yet."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#SubmissionsStuck"
      - alert: FeeCapReached
        expr: max(submitter_fee_cap_reached) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "A transaction cannot be replaced below the fee cap"
          description: "The market has gone above `sender.feeCapGwei`. A person decides whether to raise it."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#SubmissionsStuck"
      - alert: ChainHeadOld
        expr: min(chain_head_age_seconds) > 120
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The newest block is {{ $value | humanizeDuration }} old"
          description: "The chain stands still, or all endpoints are behind."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#ChainEndpointDown"
      - alert: OutageJudged
        expr: sum(increase(outage_judgements_total[10m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "A deadline passed in an outage"
          description: "Fewer than t trustees had voted by a deadline, or the tally could not be written. No silence was recorded."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#QuorumLost"
      - alert: ReceiptsLost
        expr: sum(increase(receipts_lost_total[10m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "Refusals were not put on record"
          description: "Nodes ended, or could not reach etcd for long, with receipts that were not written."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#EtcdClusterUnhealthy"
