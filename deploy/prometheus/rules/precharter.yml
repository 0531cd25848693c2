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
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}Node {{ $labels.instance }} does not answer"
          description: "ProcessUnhealthy reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#ProcessUnhealthy"
      - alert: SubmitterDown
        expr: up{job="quorate-submitter"} == 0
        for: 1m
        labels:
          severity: none
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}Submitter {{ $labels.instance }} does not answer"
          description: "ProcessUnhealthy reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#ProcessUnhealthy"
      - alert: NodeNotReady
        expr: node_check{check!~"load|disk|ledger|account|chain endpoint|.*records"} == 0
        for: 2m
        labels:
          severity: none
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}Node {{ $labels.instance }} fails its check {{ $labels.check }}"
          description: "ProcessUnhealthy reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#ProcessUnhealthy"
      - alert: EtcdAlarm
        expr: max by (quorate_cluster) (etcd_alarms) > 0
        labels:
          severity: none
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}etcd has raised an alarm"
          description: "EtcdClusterUnhealthy reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#EtcdClusterUnhealthy"
      - alert: BanStruck
        expr: sum by (quorate_cluster) (increase(bans_struck_total[10m])) > 0
        labels:
          severity: none
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}etcd holds a forged ban"
          description: "StoreTampered reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#StoreTampered"
      - alert: ClaimsUnbacked
        expr: sum by (quorate_cluster, outcome) (increase(submission_claims_total{outcome=~"unbacked|conflict"}[10m])) > 0
        labels:
          severity: none
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}A status in etcd does not verify: {{ $labels.outcome }}"
          description: "StoreTampered reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#StoreTampered"
      - alert: HistoryRestarted
        expr: sum by (quorate_cluster) (increase(history_restarts_total[10m])) > 0
        labels:
          severity: none
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}etcd is not the cluster that the history in PostgreSQL was copied from"
          description: "StoreTampered reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#StoreTampered"
      - alert: SubmitterWithoutLeader
        expr: |
          (sum by (quorate_cluster) (submitter_leader)
            or 0 * group by (quorate_cluster) (up{job=~"quorate-node|quorate-submitter", quorate_submitter!="elsewhere"})) == 0
            unless on (quorate_cluster) count_over_time(log_height[1h])
          or absent(submitter_leader or up{job=~"quorate-node|quorate-submitter"} or count_over_time(log_height[1h]))
        for: 1m
        labels:
          severity: none
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}No submitter leads"
          description: "SubmissionsStuck reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#SubmissionsStuck"
      - alert: SubmitterWithoutMoney
        expr: min by (quorate_cluster) (submitter_balance_ether) < 0.005 or sum by (quorate_cluster) (increase(submission_sends_total{outcome="insufficient-funds"}[5m])) > 0
        labels:
          severity: none
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}The submitter cannot pay"
          description: "SubmissionsStuck reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#SubmissionsStuck"
      - alert: NonceStuck
        expr: max by (quorate_cluster) (submitter_head_of_line_seconds) > 300
        for: 1m
        labels:
          severity: none
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}The lowest nonce has been waiting for {{ $value | humanizeDuration }}"
          description: "SubmissionsStuck reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#SubmissionsStuck"
      - alert: SubmissionsWaiting
        expr: max by (quorate_cluster) (submissions_oldest_pending_seconds) > 600
        for: 5m
        labels:
          severity: none
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}The oldest submission has waited for {{ $value | humanizeDuration }}"
          description: "SubmissionsStuck reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#SubmissionsStuck"
      - alert: SenderFrozen
        expr: max by (quorate_cluster) (submitter_frozen) == 1
        for: 1m
        labels:
          severity: none
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}The sender is frozen"
          description: "SubmissionsStuck reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#SubmissionsStuck"
      - alert: ChainUnreachable
        expr: min by (quorate_cluster) (chain_endpoints_up) == 0
        for: 1m
        labels:
          severity: none
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}No RPC endpoint answers"
          description: "SubmissionsStuck reports this fault."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#SubmissionsStuck"
      - alert: TrusteeMissesVotes
        expr: max by (quorate_cluster, node) (increase(trustee_missed_votes_total[15m])) > 0
        labels:
          severity: none
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.node }} missed votes"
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
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} stalls for {{ $value | humanizeDuration }}"
          description: "The event loop is blocked: the process has too little CPU or too much to do."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#NodeOverloaded"
      - alert: FileDescriptorsLow
        expr: process_open_fds / process_max_fds > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its file descriptors"
          description: "At 100 % the process can't accept new connections."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#ProcessUnhealthy"
      - alert: EtcdSlow
        expr: histogram_quantile(0.99, sum by (quorate_cluster, le) (rate(etcd_operation_duration_seconds_bucket{operation="commit"}[5m]))) > 0.5
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}Commits to etcd take {{ $value | humanizeDuration }} (p99)"
          description: "etcd has slow disks or an overloaded member. Votes may miss their deadlines as a result."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#EtcdClusterUnhealthy"
      - alert: GarbageCollectionOverdue
        expr: time() - (max by (quorate_cluster) (gc_last_success_timestamp_seconds) > 0) > 3 * 3600
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}No garbage collection for 3 hours"
          description: "The last successful collection was {{ $value | humanizeDuration }} ago; one is due every hour."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#GarbageCollectionFailed"
      - alert: SubmitterTwoLeaders
        expr: sum by (quorate_cluster) (submitter_leader) > 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}Two submitters think they lead"
          description: "PostgreSQL lets only one sign; the other one has not noticed yet."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#SubmissionsStuck"
      - alert: FeeCapReached
        expr: max by (quorate_cluster) (submitter_fee_cap_reached) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}A transaction cannot be replaced below the fee cap"
          description: "Gas prices have risen above `sender.feeCapGwei`. An operator must decide whether to raise it."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#SubmissionsStuck"
      - alert: ChainHeadOld
        expr: min by (quorate_cluster) (chain_head_age_seconds) > 120
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}The newest block is {{ $value | humanizeDuration }} old"
          description: "The chain is stalled, or all endpoints are behind."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#ChainEndpointDown"
      - alert: OutageJudged
        expr: sum by (quorate_cluster) (increase(outage_judgements_total[10m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}A deadline passed in an outage"
          description: "Fewer than t trustees had voted by a deadline, or the tally could not be written. No trustee was recorded as having missed the vote."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#QuorumLost"
      - alert: ReceiptsLost
        expr: sum by (quorate_cluster) (increase(receipts_lost_total[10m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}Receipts for refused votes were lost"
          description: "Nodes exited, or could not reach etcd for a long time, before they had written their receipts."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#EtcdClusterUnhealthy"
