# promtool test rules deploy/prometheus/tests/*.yml: each alert where it must fire and where it must not.
rule_files: [../rules/documents.yml]
evaluation_interval: 1m
tests:
  - name: 'a lasting problem fires the alert, and a file that is soon fetched again does not'
    external_labels: { quorate_url: 'https://node.example' }
    interval: 1m
    input_series:
      - { series: 'document_problems{instance="a"}', values: '0 1x6 0x3' }
      - { series: 'document_problems{instance="b"}', values: '0 1 1 0x8' }
    alert_rule_test:
      - alertname: DocumentsUnavailable
        eval_time: 6m
        exp_alerts:
          - exp_labels: { instance: a, severity: warning }
            exp_annotations:
              summary: a can't store or fetch some documents
              description: "quorate status names the cause. See: quorate documents list. If the store is full, raise documents.bytesMax or delete old documents. The node fetches missing files from its peers. Votes go on meanwhile."
              runbook_url: https://node.example/runbooks#DocumentsUnavailable
    promql_expr_test:
      - expr: count(ALERTS{alertname="DocumentsUnavailable", alertstate="firing"})
        eval_time: 2m
        exp_samples: []
      - expr: min by (instance, severity) (ALERTS{alertname="DocumentsUnavailable", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{ labels: '{instance="a", severity="warning"}', value: 1 }]
      - expr: count(ALERTS{alertname="DocumentsUnavailable"})
        eval_time: 9m
        exp_samples: []
