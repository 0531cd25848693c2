# The trustees' own log. Each alert has a runbook in deploy/runbooks and a test in deploy/prometheus/tests.
groups:
  - name: quorate-log
    rules:
      - alert: LogStalled
        expr: log_wait_seconds > 30
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} has waited {{ $value | humanizeDuration }} for the next block"
          description: "The node can't record votes. If all nodes report this, the consensus log is stalled. Ask each node what it waits for: quorate status --node URL"
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#LogStalled"
      - alert: LogDiverged
        expr: log_diverged == 1
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} has diverged from the other trustees' state"
          description: "The node signs nothing, and counts as offline. Keep its folder of blocks as evidence, and let it rejoin without it."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#LogDiverged"
