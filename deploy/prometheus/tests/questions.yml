# promtool test rules deploy/prometheus/tests/*.yml: each alert where it must fire and where it must not.
rule_files: [../rules/questions.yml, ../rules/votes.yml]
evaluation_interval: 1m
tests:
  - name: 'each alert fires at once for its own cause and node, and ends with it'
    external_labels: { quorate_url: 'https://node.example' }
    interval: 1m
    input_series:
      # Waiting is normal, and the node decides what is overdue.
      - { series: 'questions{state="waiting",instance="a"}', values: '20000x6' }
      - { series: 'questions_oldest_waiting_seconds{instance="a"}', values: '86400+60x6' }
      - { series: 'questions_oldest_dispute_seconds{state="held",instance="a"}', values: '0 301 0 0 0 0 0' }
      - { series: 'questions{state="exhausted",instance="a"}', values: '0 0 1 0 0 0 0' }
      - { series: 'questions{state="overruled",instance="a"}', values: '0 0 0 1 0 0 0' }
      - { series: 'questions_overdue{instance="a"}', values: '0 0 0 0 1 0 0' }
      - { series: 'questions_recorded_twice{instance="a"}', values: '0 0 0 0 0 1 0' }
      - { series: 'questions{state="expired",instance="a"}', values: '0 0 0 0 0 1 0' }
      - { series: 'questions_oldest_dispute_seconds{state="held",instance="b"}', values: '0x6' }
      - { series: 'questions{state="overruled",instance="b"}', values: '0x6' }
    alert_rule_test:
      - alertname: QuestionDisputed
        eval_time: 1m
        exp_alerts:
          - exp_labels: { instance: a, state: held, severity: warning }
            exp_annotations:
              summary: a has held questions
              description: "quorate status names them. An exhausted question needs a new name. Otherwise the values have differed for five minutes. See who has which value: quorate status NAME. If yours is wrong, correct it: quorate ask NAME VALUE --replace. If it is right, and the dissenter does not correct its own: quorate questions confirm NAME"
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
      - expr: count(ALERTS{alertname="QuestionExpired"})
        eval_time: 4m
        exp_samples: []
      - expr: min by (instance, severity) (ALERTS{alertname="QuestionExpired", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{instance="a", severity="warning"}', value: 1 }]
      - expr: count(ALERTS{alertname="QuestionExpired"})
        eval_time: 6m
        exp_samples: []
  - name: 'brief disputes raise nothing, even if they overlap, and a lasting split does'
    interval: 1m
    input_series:
      - { series: 'questions{state="disputed",instance="a"}', values: '9x10' }
      - { series: 'questions_oldest_dispute_seconds{state="held",instance="a"}', values: '40x10' }
      - { series: 'questions_oldest_dispute_seconds{state="split",instance="a"}', values: '0+60x10' }
    promql_expr_test:
      - expr: count(ALERTS{alertname="QuestionDisputed"})
        eval_time: 5m
        exp_samples: []
      - expr: min by (state) (ALERTS{alertname="QuestionDisputed", alertstate="firing"})
        eval_time: 10m
        exp_samples: [{ labels: '{state="split"}', value: 1 }]
  - name: 'a trustee that disagrees has one alert: at once for a result, and else after five minutes'
    external_labels: { quorate_url: 'https://node.example' }
    interval: 1m
    input_series:
      - { series: 'trustee_outlier_since_timestamp_seconds{node="dora",instance="a"}', values: '0 60x8 0' }
      - { series: 'trustee_outlier_since_timestamp_seconds{node="dora",instance="b"}', values: '0 60x8 0' }
      - { series: 'trustee_differing_results{node="dora",instance="a"}', values: '0x7 500 500 0' }
      - { series: 'trustee_absent_since_timestamp_seconds{node="dora",instance="a"}', values: '0 60x9' }
      - { series: 'trustee_differing_results{node="cem",instance="a"}', values: '0 0 1 0x7' }
    alert_rule_test:
      - alertname: TrusteeDisagrees
        eval_time: 8m
        exp_alerts:
          - exp_labels: { node: dora, severity: warning }
            exp_annotations:
              summary: dora disagrees with the other trustees
              description: "Its value has differed from t equal ones, or from a result. quorate status names the questions. Compare the values: quorate status NAME. If a result is wrong, pause the consumers, and call the other trustees. Otherwise that trustee fixes its backend, and corrects its values: quorate ask NAME VALUE --replace"
              runbook_url: https://node.example/runbooks#TrusteeDisagrees
    promql_expr_test:
      - expr: min by (node) (ALERTS{alertname="TrusteeDisagrees", alertstate="firing"})
        eval_time: 2m
        exp_samples: [{ labels: '{node="cem"}', value: 1 }]
      - expr: min by (node) (ALERTS{alertname="TrusteeDisagrees", alertstate="firing"})
        eval_time: 6m
        exp_samples: []
      - expr: min by (node) (ALERTS{alertname="TrusteeDisagrees", alertstate="firing"})
        eval_time: 7m
        exp_samples: [{ labels: '{node="dora"}', value: 1 }]
      - expr: min by (node) (ALERTS{alertname="TrusteeDisagrees", alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: count(ALERTS{alertname="TrusteeAbsent"})
        eval_time: 8m
        exp_samples: []
      - expr: count(ALERTS{alertname="TrusteeAbsent"})
        eval_time: 10m
        exp_samples: [{ labels: '{}', value: 1 }]
  - name: 'a trustee with faulty pre-votes has one alert, and the nodes that report it have none'
    external_labels: { quorate_url: 'https://node.example' }
    interval: 1m
    input_series:
      - { series: 'trustee_pre_votes_faulty{node="dora",instance="a"}', values: '0 1x9 0' }
      - { series: 'trustee_pre_votes_faulty{node="dora",instance="b"}', values: '0 1x9 0' }
      - { series: 'trustee_pre_votes_faulty{node="cem",instance="a"}', values: '0x11' }
      - { series: 'node_check{check="pre-votes",instance="a"}', values: '_ 0x9' }
    alert_rule_test:
      - alertname: PreVotesFaulty
        eval_time: 9m
        exp_alerts:
          - exp_labels: { node: dora, severity: warning }
            exp_annotations:
              summary: dora sends faulty pre-votes
              description: "A node reports that the trustee floods it, keeps changing a value, sends malformed messages, or never lets it catch up. quorate status at that node says which. Ask that trustee's operator to check its backend and its node. If the fault goes on, propose a charter without the trustee."
              runbook_url: https://node.example/runbooks#PreVotesFaulty
    promql_expr_test:
      - expr: min by (node) (ALERTS{alertname="PreVotesFaulty", alertstate="firing"})
        eval_time: 2m
        exp_samples: [{ labels: '{node="dora"}', value: 1 }]
      - expr: min by (node) (ALERTS{alertname="PreVotesFaulty", alertstate="firing"})
        eval_time: 11m
        exp_samples: []
      - expr: count(ALERTS{alertname="ProcessUnhealthy"})
        eval_time: 9m
        exp_samples: []
