# Deposits, as observers track them. Each alert has a runbook in deploy/runbooks and a test in deploy/prometheus/tests.
groups:
  - name: quorate-deposits
    rules:
      # Only payable deposits count, because any depositor can cause a hold or a payment that reverts.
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
      - alert: DepositsUntracked
        expr: observer_deposits_failing_seconds > 780
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}The observer {{ $labels.instance }} cannot check whether deposits are paid"
          description: "Unpaid deposits could go unseen. Fix the cause, which quorate status and the observer's log name."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#DepositsUntracked"
