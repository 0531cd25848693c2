# The documents and lists behind questions' values. Each alert has a runbook in deploy/runbooks and a
# test in deploy/prometheus/tests.
groups:
  - name: quorate-documents
    rules:
      # A damaged file is usually fetched again within a minute.
      - alert: DocumentsUnavailable
        expr: document_problems > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} can't store or fetch some documents"
          description: "quorate status names the cause. See: quorate documents list. If the store is full, raise documents.bytesMax or delete old documents. The node fetches missing files from its peers. Votes go on meanwhile."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#DocumentsUnavailable"
