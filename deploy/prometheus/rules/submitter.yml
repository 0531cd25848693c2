# Submitter and chain. Each alert has a runbook in deploy/runbooks and a test in deploy/prometheus/tests.
groups:
  - name: quorate-submitter
    rules:
      # [spec §13.3]
      - alert: HighSubmissionLatency
        expr: histogram_quantile(0.99, sum by (le) (rate(submission_latency_seconds_bucket{stage="broadcast"}[5m]))) > 5
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Results wait {{ $value | humanizeDuration }} (p99) to be sent"
          description: "From the queue to the first broadcast, without the chain's own time."
          runbook_url: deploy/runbooks/HighSubmissionLatency.md
      - alert: SubmitterWithoutLeader
        expr: (sum(submitter_leader) or vector(0)) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No submitter leads"
          description: "Nothing is sent to the chain. What is decided waits and is lost to nobody."
          runbook_url: deploy/runbooks/SubmitterWithoutLeader.md
      - alert: SubmitterTwoLeaders
        expr: sum(submitter_leader) > 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Two submitters think they lead"
          description: "PostgreSQL lets only one sign; the other one has not noticed yet."
          runbook_url: deploy/runbooks/SubmitterTwoLeaders.md
      - alert: SubmitterLowBalance
        expr: min(submitter_balance_ether) < 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The submitter's account has {{ $value }} ether left"
          description: "Refill it before it is empty."
          runbook_url: deploy/runbooks/SubmitterLowBalance.md
      - alert: SubmitterWithoutMoney
        expr: min(submitter_balance_ether) < 0.005 or sum(increase(submission_sends_total{outcome="insufficient-funds"}[5m])) > 0
        labels:
          severity: critical
        annotations:
          summary: "The submitter cannot pay"
          description: "An endpoint refused a transaction for want of funds, or the account is all but empty. Nothing new reaches the chain."
          runbook_url: deploy/runbooks/SubmitterWithoutMoney.md
      - alert: NonceStuck
        expr: max(submitter_head_of_line_seconds) > 300
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The lowest nonce has been waiting for {{ $value | humanizeDuration }}"
          description: "Everything behind it waits, too. Replacing it was tried or is not possible."
          runbook_url: deploy/runbooks/NonceStuck.md
      - alert: SubmissionsWaiting
        expr: max(submissions_oldest_pending_seconds) > 600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The oldest submission has waited for {{ $value | humanizeDuration }}"
          description: "Its value is decided and in no block."
          runbook_url: deploy/runbooks/SubmissionsWaiting.md
      - alert: FeeCapReached
        expr: max(submitter_fee_cap_reached) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "A transaction cannot be replaced below the fee cap"
          description: "The market has gone above `sender.feeCapGwei`. A person decides whether to raise it."
          runbook_url: deploy/runbooks/FeeCapReached.md
      - alert: SenderFrozen
        expr: max(submitter_frozen) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The sender is frozen"
          description: "Nothing new is signed: a final block left the chain, or an operator froze it."
          runbook_url: deploy/runbooks/SenderFrozen.md
      - alert: SubmissionsQuarantined
        expr: max(submissions{state="QUARANTINED"}) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} submissions are quarantined"
          description: "They are not sent until a person decides."
          runbook_url: deploy/runbooks/SubmissionsQuarantined.md
      - alert: ClaimsUnbacked
        expr: sum by (outcome) (increase(submission_claims_total{outcome=~"unbacked|conflict"}[10m])) > 0
        labels:
          severity: critical
        annotations:
          summary: "A decided value has no backing: {{ $labels.outcome }}"
          description: "The submitter found a transaction that claims a threshold and lacks the signatures (unbacked), or that was queued before with another value (conflict): somebody with write access to etcd forged it, or a store was restored."
          runbook_url: deploy/runbooks/ClaimsUnbacked.md
      - alert: ChainUnreachable
        expr: min(chain_endpoints_up) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No RPC endpoint answers"
          description: "Nothing can be sent or followed."
          runbook_url: deploy/runbooks/ChainUnreachable.md
      - alert: ChainEndpointDown
        expr: min(chain_endpoints_up) < max(chain_endpoints)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} RPC endpoints are left"
          description: "What decides for good needs two that agree, where there are two."
          runbook_url: deploy/runbooks/ChainEndpointDown.md
      - alert: ChainHeadOld
        expr: min(chain_head_age_seconds) > 120 and max(submitter_nonce_gap) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The newest block is {{ $value | humanizeDuration }} old, and transactions wait for the next"
          description: "The chain stands still, or all endpoints are behind."
          runbook_url: deploy/runbooks/ChainHeadOld.md
