# The chains that any process reads. Each alert has a runbook in deploy/runbooks and a test in deploy/prometheus/tests.
groups:
  - name: quorate-chains
    rules:
      - alert: ChainStalled
        expr: |
          label_replace(chain_endpoint_stalled == 1, "cause", "stalled endpoint", "", "")
            or label_replace(chain_standstill_seconds > 0, "cause", "no new block", "", "")
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} may be reading stale state from its {{ $labels.chain }}: {{ $labels.cause }}{{ with $labels.endpoint }} {{ . }}{{ end }}"
          description: "An endpoint answers but does not follow its chain, or the chain is stalled. The process's /ready names the endpoint. Compare it with another provider."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#ChainStalled"
