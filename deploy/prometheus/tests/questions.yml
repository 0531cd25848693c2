# promtool test rules deploy/prometheus/tests/*.yml: each alert where it must fire and where it must not.
rule_files: [../rules/questions.yml]
evaluation_interval: 1m
tests:
  - name: 'each alert fires at once for its own cause and node, and ends with it'
    external_labels: { quorate_url: 'https://node.example' }
    interval: 1m
    input_series:
      # Waiting is normal, and the node decides what is overdue.
      - { series: 'questions{state="waiting",instance="a"}', values: '20000x6' }
      - { series: 'questions_oldest_waiting_seconds{instance="a"}', values: '86400+60x6' }
      - { series: 'questions{state="disputed",instance="a"}', values: '0 1 0 0 0 0 0' }
      - { series: 'questions{state="exhausted",instance="a"}', values: '0 0 1 0 0 0 0' }
      - { series: 'questions{state="overruled",instance="a"}', values: '0 0 0 1 0 0 0' }
      - { series: 'questions_overdue{instance="a"}', values: '0 0 0 0 1 0 0' }
      - { series: 'questions_recorded_twice{instance="a"}', values: '0 0 0 0 0 1 0' }
      - { series: 'questions{state="disputed",instance="b"}', values: '0x6' }
      - { series: 'questions{state="overruled",instance="b"}', values: '0x6' }
    alert_rule_test:
      - alertname: QuestionDisputed
        eval_time: 1m
        exp_alerts:
          - exp_labels: { instance: a, state: disputed, severity: warning }
            exp_annotations:
              summary: a has disputed questions
              description: "The node does not retry them. quorate status names them. See the votes: quorate tx NAME. Check your backend's value. Trustees whose value changes go first, and then the others: quorate ask NAME VALUE --attempt N"
              runbook_url: https://node.example/runbooks#QuestionDisputed
    promql_expr_test:
      - expr: count(ALERTS{alertname="QuestionDisputed"})
        eval_time: 0m
        exp_samples: []
      - expr: min by (instance, severity, state) (ALERTS{alertname="QuestionDisputed", alertstate="firing"})
        eval_time: 2m
        exp_samples: [{ labels: '{instance="a", severity="warning", state="exhausted"}', value: 1 }]
      - expr: count(ALERTS{alertname="QuestionDisputed"})
        eval_time: 3m
        exp_samples: []
      - expr: count(ALERTS{alertname="QuestionOverruled"})
        eval_time: 2m
        exp_samples: []
      - expr: min by (instance, severity) (ALERTS{alertname="QuestionOverruled", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{ labels: '{instance="a", severity="critical"}', value: 1 }]
      - expr: count(ALERTS{alertname="QuestionOverruled"})
        eval_time: 4m
        exp_samples: []
      - expr: count(ALERTS{alertname="QuestionWaiting"})
        eval_time: 3m
        exp_samples: []
      - expr: min by (instance, severity) (ALERTS{alertname="QuestionWaiting", alertstate="firing"})
        eval_time: 4m
        exp_samples: [{ labels: '{instance="a", severity="warning"}', value: 1 }]
      - expr: count(ALERTS{alertname="QuestionWaiting"})
        eval_time: 5m
        exp_samples: []
      - expr: count(ALERTS{alertname="QuestionRecordedTwice"})
        eval_time: 4m
        exp_samples: []
      - expr: min by (instance, severity) (ALERTS{alertname="QuestionRecordedTwice", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{instance="a", severity="critical"}', value: 1 }]
      - expr: count(ALERTS{alertname="QuestionRecordedTwice"})
        eval_time: 6m
        exp_samples: []
