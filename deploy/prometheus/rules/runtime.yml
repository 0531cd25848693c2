# Processes. Each alert has a runbook in deploy/runbooks and a test in deploy/prometheus/tests.
groups:
  - name: quorate-runtime
    rules:
      - alert: ProcessUnhealthy
        expr: |
          up{job=~"quorate-node|quorate-submitter"} == 0 or node_check{check!~"load|disk|pre-votes|stale journal|ledger|account|chain endpoint|.*records"} == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} {{ if $labels.check }}fails its check {{ $labels.check }}{{ else }}does not answer{{ end }}"
          description: "A node or a submitter is down, or a node is not ready. The cluster now tolerates one failure fewer. Start it. If it runs, check its machine: quorate doctor --config FILE"
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#ProcessUnhealthy"
      # All nodes follow the same order, so each must see the same votes.
      - alert: NodeBehind
        expr: |
          sum by (quorate_cluster, instance) (rate(trustee_votes_total[1m]))
            < on (quorate_cluster) group_left ()
            max by (quorate_cluster) (sum by (quorate_cluster, instance) (rate(trustee_votes_total[1m]))) / 2
          or on (quorate_cluster, instance) log_behind_blocks > 50
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} is behind the other nodes"
          description: "It sees less than half of the recorded votes, or lacks blocks, so its answers are stale. Check its CPU, and its connection to etcd or to the other trustees."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#NodeBehind"
      - alert: NodeOverloaded
        expr: rate(votes_refused_overload_total[1m]) > 0 or parked_votes > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} is overloaded"
          description: "It refuses or parks votes of its own clients, because earlier ids do not end fast enough. Send fewer votes, or give the nodes more CPU."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#NodeOverloaded"
      - alert: LedgerDegraded
        expr: ledger_mode{mode="DEGRADED"} == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} certifies no new entries of the ledger"
          description: "Auditors see only the last certified checkpoint. Ask each trustee that it names: quorate status --node URL. The ledger holds up no vote or result."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#LedgerDegraded"
      - alert: TokenFileUnusable
        expr: api_tokens_usable == 0
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} refuses every token"
          description: "Its token file is unusable, so no client can vote or read there. Its /ready says why. Repair the file, or its mode. It is read again without a restart. To remove a token, use: quorate token revoke NAME"
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#TokenFileUnusable"
      # A short-lived certificate is renewed automatically before the last quarter of its life.
      - alert: CertificateExpiring
        expr: certificate_expiry_timestamp_seconds - time() < clamp_max(certificate_lifetime_seconds / 4, 90 * 86400)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} needs a new certificate in {{ $labels.setting }}"
          description: "It expires soon, or has expired, and new connections then fail. Renew it, and copy it to the process with its key. No restart is needed. The runbook CertificateExpiring has the steps."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#CertificateExpiring"
      - alert: JournalStale
        expr: node_check{check="stale journal"} == 0
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} has keys that signed more than its journals show"
          description: "Its files are an older copy, or a second process has used its keys. It could sign a second outcome for an id. Leave only one process with these keys running. If one of two directories has signed nothing since it was copied, delete it, and keep the other. Otherwise stop the node, and replace its keys. Never copy one set of journals over another. The runbook JournalStale has the details."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#JournalStale"
      # Two bounds: 10 % of a large disk is plenty.
      - alert: DiskNearlyFull
        expr: disk_free_bytes / disk_size_bytes < 0.1 and disk_free_bytes < 5 * 1024 * 1024 * 1024
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} has {{ $value | humanizePercentage }} of its disk left ({{ $labels.volume }})"
          description: "A node that can't write its journal signs no vote: it refuses them as journal_failed. Free some space. Never delete a journal."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#DiskNearlyFull"
