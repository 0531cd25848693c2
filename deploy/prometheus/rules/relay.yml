# Relays. Each alert has a runbook in deploy/runbooks and a test in deploy/prometheus/tests.
groups:
  - name: quorate-relay
    rules:
      # Anyone can deposit for a recipient that reverts, and such a log stays open for ever. So only new ones count.
      - alert: PaymentsDelayed
        expr: |
          label_replace(up{job="quorate-relay"} == 0, "cause", "down", "", "")
            or label_replace(relay_lag_seconds > 120, "cause", "behind", "", "")
            or label_replace(relay_blocked > 0, "cause", "blocked", "", "")
            or label_replace(relay_oldest_seconds{stage=~"new|unrecorded|recorded|sent"} > 3600, "cause", "waiting", "", "")
            or label_replace(increase(relay_steps_total{stage=~"refused|parked"}[1h]) > 0, "cause", "failing", "", "")
            or label_replace(relay_open_logs{stage="displaced"} > 0, "cause", "displaced", "", "")
            or label_replace(relay_unapproved_holds > 0, "cause", "unapproved", "", "")
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}The relay {{ $labels.instance }} does not pay some deposits: {{ $labels.cause }}"
          description: "No deposit is lost, and any relay can pay it later. Read the failing checks at the relay's /ready, and its log."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#PaymentsDelayed"
      - alert: ChannelBlocked
        expr: relay_channel_blocked_seconds > 900
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}The LayerZero channel of the relay {{ $labels.instance }} has a gap in its nonces, or can't be read"
          description: "One unverified packet blocks all later ones. The check 'channel' at the relay's /ready names its nonce. Do not remove the adapter."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#ChannelBlocked"
