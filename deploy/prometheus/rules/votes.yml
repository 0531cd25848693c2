# Votes and trustees. Each alert has a runbook in deploy/runbooks and a test in deploy/prometheus/tests.
groups:
  - name: quorate-votes
    rules:
      - alert: HighByzantineRate
        expr: sum by (quorate_cluster) (increase(votes_rejected_byzantine_total[1m])) > 10
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}More than 10 violations a minute"
          description: "{{ $value | printf \"%.0f\" }} violations were recorded within a minute."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#HighByzantineRate"
      - alert: TransactionAborted
        expr: |
          sum by (quorate_cluster, reason) (increase(transactions_aborted_byzantine_total{reason!="SILENT_FAILURE"}[5m])) > 0
          or round(sum by (quorate_cluster, reason) (increase(transactions_aborted_byzantine_total{reason="SILENT_FAILURE"}[5m]))) >= 2
            unless on (quorate_cluster) max_over_time(questions{state="waiting"}[5m]) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}A transaction was aborted: {{ $labels.reason }}"
          description: "{{ $value | printf \"%.0f\" }} transactions were aborted within 5 minutes for {{ $labels.reason }}. quorate status names them. See the votes: quorate tx ID. Retry a plain id under a new one only once the abort is final. Never ask a question again under another name. The cluster needs no repair, and this warning ends without action."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#TransactionAborted"
      - alert: TransactionTimedOut
        expr: sum by (quorate_cluster) (increase(transactions_aborted_byzantine_total{reason="SILENT_FAILURE"}[5m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}An id has timed out"
          description: "Too few trustees voted on it before its deadline. quorate status names it. See who has not voted: quorate tx ID"
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#TransactionTimedOut"
      - alert: LowReputationNodes
        expr: count by (quorate_cluster) (max by (quorate_cluster, node) (peer_reputation) < 0.5) > 5
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}More than 5 trustees have a reputation below 0.5"
          description: "{{ $value }} trustees are below 0.5."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#LowReputationNodes"
      # Fewer votes alone mean less work. They suggest a partition only if the tally still records
      # about as many as before. A node that is banned or removed is disconnected on purpose.
      - alert: NetworkPartitionSuspected
        expr: |
          (
            max by (quorate_cluster, instance) (node_check{check="peers"}) == 0
            or (
              sum by (quorate_cluster, instance) (rate(votes_received_total{source="gossip"}[5m]))
                < 0.5 * sum by (quorate_cluster, instance) (rate(votes_received_total{source="gossip"}[30m] offset 5m))
              and sum by (quorate_cluster, instance) (rate(votes_received_total{source="gossip"}[30m] offset 5m)) > 0.05
              and on (quorate_cluster)
                max by (quorate_cluster) (sum by (quorate_cluster, instance) (rate(trustee_votes_total[5m])))
                > 0.75 * max by (quorate_cluster) (sum by (quorate_cluster, instance) (rate(trustee_votes_total[30m] offset 5m)))
            )
          ) unless on (quorate_cluster, instance) node_check{check=~"standing|membership"} == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} is cut off from other trustees"
          description: "It is connected to too few trustees, or it receives less than half as many votes from them as before, although the cluster is as busy. Start the other nodes, or open their gossip ports."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#NetworkPartitionSuspected"
      - alert: QuorumAtRisk
        expr: |
          max by (quorate_cluster) (quorum_trustees_voting) <= max by (quorate_cluster) (quorum_threshold)
            and max by (quorate_cluster) (quorum_trustees) > max by (quorate_cluster) (quorum_threshold)
          or max by (quorate_cluster) (log_trustees_spare) == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}No trustee to spare: one more failure stops all decisions"
          description: "Only as many trustees take part as the threshold or BFT consensus needs. If one more is lost, nothing can be decided. Bring back the trustees that are offline, absent or banned."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#QuorumAtRisk"
      # An absent trustee can vote.
      # Service discovery drops the target of a deleted pod, so the rule remembers each cluster's nodes
      # for a day. A node that is still scraped under other labels has only been renamed.
      # The last line is for a Prometheus that knows no node at all.
      - alert: QuorumLost
        expr: |
          max by (quorate_cluster) (quorum_trustees_reachable) < max by (quorate_cluster) (quorum_threshold)
          or max by (quorate_cluster) (log_trustees_spare) < 0
          or sum by (quorate_cluster) (up{job="quorate-node"}) == 0
          or group by (quorate_cluster) (
            last_over_time(up{job="quorate-node"}[1d]) unless on (namespace, instance) up{job="quorate-node"}
          ) unless on (quorate_cluster) up{job="quorate-node"}
          or absent(count(last_over_time(up{job="quorate-node"}[1d])))
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}Too few trustees to decide anything"
          description: "Fewer trustees can vote than the threshold or BFT consensus needs, or no node answers. Transactions may run into their deadline and be aborted. Bring back the trustees that are offline, absent or banned."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#QuorumLost"
      # An outlier casts no vote against the others, and TrusteeDisagrees reports it.
      - alert: TrusteeAbsent
        expr: |
          floor(min by (quorate_cluster, node) (trustee_absent_since_timestamp_seconds > 0))
          unless on (quorate_cluster, node) trustee_outlier_since_timestamp_seconds > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.node }} is absent since {{ $value | humanizeTimestamp }}"
          description: "It missed a deadline and has not voted since. Its next vote ends the absence, and so does a late value that equals a result. Ask its operator to check its node, and the program that gives it values."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#TrusteeAbsent"
      # A double vote need not abort a transaction, and one violation is no high rate.
      - alert: TrusteeBanned
        expr: max by (quorate_cluster, node) (trustee_banned) == 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.node }} is banned"
          description: "The trustee's votes no longer count. Verify the evidence (quorate bans). After a minority vote, fix the program that voted, and only then lift the ban (quorate ban lift NODE). Otherwise replace or remove the key."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#TrusteeBanned"
      - alert: ClockSkew
        expr: max by (quorate_cluster, node) (abs(trustee_clock_offset_seconds)) > 2
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}The clock of {{ $labels.node }} is off"
          description: "The clock of {{ $labels.node }} differs by {{ $value | printf \"%.1f\" }} s from that of another node. Beyond 30 s its gossip is refused, and its votes count later. Check the time service on both machines."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#ClockSkew"
      - alert: UnexplainedRecord
        expr: records_unexplained > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} has found records that the cluster never decided"
          description: "The contract holds {{ $value }} final records that no decision explains. Treat it as a theft of keys: pause the consumers, and call the other trustees. See: quorate records list"
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#UnexplainedRecord"
      - alert: RecordsUnjudged
        expr: records_unjudged_seconds >= 600
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} can't tell whether the cluster has decided each record"
          description: "It might not notice a forged record. Its check 'records' says why. Remove the cause, or look into the records: quorate records list"
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#RecordsUnjudged"
      - alert: OutcomeForged
        expr: outcome_feed_forged > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} has found ids with both a record and a final abort"
          description: "The contract holds records for {{ $value }} ids whose abort is final. Treat it as a theft of keys: pause the consumers, and call the other trustees. Make sure that the id was not also paid under a new one."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#OutcomeForged"
      - alert: FinalityLost
        expr: finality_lost > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} has found that the chain lost final blocks"
          description: "Programs may have acted on results that the contract no longer holds. The node's check 'finality' names them. Pause the programs that act on results. Then have the lost results delivered again, as the runbook says."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#FinalityLost"
      - alert: OutcomeFeedStalled
        expr: outcome_feed_stalled == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} can't advance its outcome feed"
          description: "Programs that read this node's feed get some outcomes late. quorate status says why. Fix the cause. The feed then continues, and omits nothing."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#OutcomeFeedStalled"
