# Deposits, as observers track them. Each alert has a runbook in deploy/runbooks and a test in deploy/prometheus/tests.
groups:
  - name: quorate-deposits
    rules:
      # Only payable and skipped deposits count, because any depositor can cause a hold or a payment that reverts.
      # Outdated figures prove nothing: a relay may have paid since.
      - alert: DepositsUnpaid
        expr: observer_deposits_payable_seconds > 480 unless observer_deposits_failing_seconds > 120
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}A deposit has waited {{ $value | humanizeDuration }} for a relay, according to {{ $labels.instance }} {{ $labels.route }}"
          description: "First make sure that none was paid by hand, because a relay would pay it again. Then start a relay, or check it with quorate doctor --config relay.json. Any funded account can pay a deposit: quorate relay TXHASH"
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#DepositsUnpaid"
      # It is judged by age, whatever the cause. Waiting never helps a displaced deposit.
      - alert: DepositsOverdue
        expr: |
          (observer_deposits_oldest_unpaid_seconds{stage="voting"} > 3600
            or observer_deposits_oldest_unpaid_seconds{stage="displaced"} > 0)
            unless ignoring (stage) observer_deposits_failing_seconds > 120
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}A deposit in the stage {{ $labels.stage }} is unpaid after {{ $value | humanizeDuration }}, says {{ $labels.instance }} {{ $labels.route }}"
          description: "Find each one on the web page, and ask quorate deposit TXHASH for its next step. A displaced deposit is a sign of theft: call the consumer's owner. If none is listed, read the observer's /ready."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#DepositsOverdue"
      # The payment of any later deposit ends it, so hostile recipients cannot keep it firing.
      - alert: PaymentsReverting
        expr: observer_deposits_reverting_seconds > 480 unless observer_deposits_failing_seconds > 120
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}The newest payments have all reverted for {{ $value | humanizeDuration }}, says {{ $labels.instance }} {{ $labels.route }}"
          description: "Check whether the token is paused, or has blocked the guard, and whether the guard has funds. If a new small deposit is paid, only those recipients are at fault. See: quorate deposit TXHASH"
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#PaymentsReverting"
      - alert: DepositsUntracked
        expr: observer_deposits_failing_seconds > 780
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}The observer {{ $labels.instance }} cannot check whether deposits are paid"
          description: "Unpaid deposits could go unseen. Fix the cause, which quorate status and the observer's log name."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#DepositsUntracked"
