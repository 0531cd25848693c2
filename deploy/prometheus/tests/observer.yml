rule_files: [../rules/observer.yml]
evaluation_interval: 15s
tests:
  - name: 'fires for each cause'
    interval: 15s
    input_series:
      - { series: 'up{job="quorate-observer",instance="a"}', values: '0x60' }
      - { series: 'observer_lag_seconds{instance="b"}', values: '0+15x60' }
      - { series: 'observer_block_age_seconds{instance="b"}', values: '3500+15x60' }
      - { series: 'observer_oldest_open_seconds{instance="b"}', values: '3500+15x60' }
      - { series: 'observer_endpoint_faults_total{instance="b",kind="failed"}', values: '0+1x60' }
      - { series: 'observer_endpoint_faults_total{instance="b",kind="contradicted"}', values: '0 1x60' }
      - { series: 'observer_events_total{instance="b",step="recovered"}', values: '0 1x60' }
      - { series: 'observer_conflicts_total{instance="b"}', values: '1x60' }
    promql_expr_test:
      - expr: count(ALERTS{alertname="ObserverLagging", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{ labels: '{}', value: 4 }]
      - expr: count(ALERTS{alertname="ObserverEndpointFaulty", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{ labels: '{}', value: 3 }]
      - expr: count(ALERTS{alertname="ObserverConflict", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{ labels: '{}', value: 1 }]
  - name: 'stays quiet with slow finality and one failed request'
    interval: 15s
    input_series:
      - { series: 'up{job="quorate-observer",instance="a"}', values: '1x60' }
      - { series: 'observer_lag_seconds{instance="a"}', values: '2x60' }
      - { series: 'observer_block_age_seconds{instance="a"}', values: '1150x60' }
      - { series: 'observer_oldest_open_seconds{instance="a"}', values: '1150x60' }
      - { series: 'observer_endpoint_faults_total{instance="a",kind="failed"}', values: '0 1x60' }
      - { series: 'observer_events_total{instance="a",step="seen"}', values: '0+1x60' }
      - { series: 'observer_conflicts_total{instance="a"}', values: '0x60' }
    promql_expr_test:
      - { expr: 'ALERTS{alertname="ObserverLagging"}', eval_time: 12m, exp_samples: [] }
      - { expr: 'ALERTS{alertname="ObserverEndpointFaulty"}', eval_time: 12m, exp_samples: [] }
      - { expr: 'ALERTS{alertname="ObserverConflict"}', eval_time: 12m, exp_samples: [] }
