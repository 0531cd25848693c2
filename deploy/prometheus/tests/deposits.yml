rule_files: [../rules/deposits.yml]
evaluation_interval: 1m
tests:
  - name: 'fires when no relay pays, and ends with the payment'
    interval: 1m
    input_series:
      - { series: 'observer_deposits_payable_seconds{instance="a"}', values: '0+60x20 0x10' }
      - { series: 'observer_deposits_failing_seconds{instance="a"}', values: '0x30' }
    promql_expr_test:
      - { expr: 'ALERTS{alertname="DepositsUnpaid"}', eval_time: 7m, exp_samples: [] }
      - expr: count(ALERTS{alertname="DepositsUnpaid", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{ labels: '{}', value: 1 }]
      - { expr: 'ALERTS{alertname="DepositsUnpaid"}', eval_time: 23m, exp_samples: [] }
  - name: 'stays quiet with an old hold and an old recipient that reverts'
    interval: 1m
    input_series:
      - { series: 'observer_deposits_payable_seconds{instance="a"}', values: '0x30' }
      - { series: 'observer_deposits_failing_seconds{instance="a"}', values: '0x30' }
      - { series: 'observer_deposits_oldest_unpaid_seconds{instance="a", stage="held"}', values: '80000+60x30' }
      - { series: 'observer_deposits_oldest_unpaid_seconds{instance="a", stage="reverts"}', values: '80000+60x30' }
    promql_expr_test:
      - { expr: 'ALERTS{alertname="DepositsUnpaid"}', eval_time: 30m, exp_samples: [] }
      - { expr: 'ALERTS{alertname="DepositsUntracked"}', eval_time: 30m, exp_samples: [] }
      - { expr: 'ALERTS{alertname="DepositsOverdue"}', eval_time: 30m, exp_samples: [] }
  - name: 'fires for a displaced deposit at once, and for an unrecorded one after an hour, until the figures are outdated'
    interval: 1m
    input_series:
      - { series: 'observer_deposits_oldest_unpaid_seconds{instance="a", stage="voting"}', values: '3000+60x30' }
      - { series: 'observer_deposits_oldest_unpaid_seconds{instance="a", stage="displaced"}', values: '0+60x30' }
      - { series: 'observer_deposits_failing_seconds{instance="a"}', values: '0x20 60+60x9' }
    promql_expr_test:
      - expr: count(ALERTS{alertname="DepositsOverdue", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{}', value: 1 }]
      - expr: count(ALERTS{alertname="DepositsOverdue", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{ labels: '{}', value: 2 }]
      - { expr: 'ALERTS{alertname="DepositsOverdue"}', eval_time: 28m, exp_samples: [] }
  - name: 'fires while every payment reverts, and ends when a later deposit is paid'
    interval: 1m
    input_series:
      - { series: 'observer_deposits_reverting_seconds{instance="a"}', values: '0+60x20 0x10' }
      - { series: 'observer_deposits_failing_seconds{instance="a"}', values: '0x30' }
    promql_expr_test:
      - { expr: 'ALERTS{alertname="PaymentsReverting"}', eval_time: 7m, exp_samples: [] }
      - expr: count(ALERTS{alertname="PaymentsReverting", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{ labels: '{}', value: 1 }]
      - { expr: 'ALERTS{alertname="PaymentsReverting"}', eval_time: 23m, exp_samples: [] }
  - name: 'fires for checks that fail, and then blames no relay'
    interval: 1m
    input_series:
      - { series: 'observer_deposits_payable_seconds{instance="a"}', values: '0+60x30' }
      - { series: 'observer_deposits_failing_seconds{instance="a"}', values: '0+60x30' }
    promql_expr_test:
      - { expr: 'ALERTS{alertname="DepositsUnpaid"}', eval_time: 20m, exp_samples: [] }
      - expr: count(ALERTS{alertname="DepositsUntracked", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{ labels: '{}', value: 1 }]
