# Observers. Each alert has a runbook in deploy/runbooks and a test in deploy/prometheus/tests.
groups:
  - name: quorate-observer
    rules:
      # An hour is about four times Ethereum's time to finality. Raise it for a slower chain.
      - alert: ObserverLagging
        expr: |
          label_replace(up{job="quorate-observer"} == 0, "cause", "down", "", "")
            or label_replace(observer_lag_seconds > 120, "cause", "behind", "", "")
            or label_replace(observer_block_age_seconds > 3600, "cause", "old block", "", "")
            or label_replace(observer_oldest_open_seconds > 3600, "cause", "open event", "", "")
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The observer {{ $labels.instance }} lags: {{ $labels.cause }}"
          description: "Events wait for this trustee's vote, or for their result. Read the failing checks at the observer's /ready."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#ObserverLagging"
      - alert: ObserverEndpointFaulty
        expr: |
          increase(observer_endpoint_faults_total{kind="failed"}[1m]) > 0
            or increase(observer_endpoint_faults_total{kind="contradicted"}[1h]) > 0
            or increase(observer_events_total{step="recovered"}[1h]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "A source endpoint of {{ $labels.instance }} is faulty"
          description: "It keeps failing, has contradicted the others, or has omitted logs. The observer's log says which. Replace it in source.rpcUrls."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#ObserverEndpointFaulty"
      # Not by increase(): a conflict may come before the first scrape.
      - alert: ObserverConflict
        expr: observer_conflicts_total > 0
        labels:
          severity: critical
        annotations:
          summary: "The observer {{ $labels.instance }} has met two hashes for one event"
          description: "Its endpoints are wrong, or the cluster has decided a false value. Compare the event's log at other endpoints now."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#ObserverConflict"
