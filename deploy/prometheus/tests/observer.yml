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
  - name: 'a watch fires for each cause, and is quiet while another trustee sees finality first'
    interval: 15s
    input_series:
      - { series: 'observer_watch_refuted{instance="a"}', values: '2x60' }
      - { series: 'observer_watch_guard_paused{instance="a"}', values: '1x60' }
      - { series: 'observer_watch_lag_seconds{instance="a"}', values: '0+15x60' }
      - { series: 'observer_watch_oldest_unverified_seconds{instance="a"}', values: '600+15x60' }
      - { series: 'observer_watch_can_pause{instance="a"}', values: '0x60' }
      - { series: 'observer_watch_refuted{instance="b"}', values: '0x60' }
      - { series: 'observer_watch_guard_paused{instance="b"}', values: '0x60' }
      - { series: 'observer_watch_lag_seconds{instance="b"}', values: '2x60' }
      - { series: 'observer_watch_oldest_unverified_seconds{instance="b"}', values: '400x60' }
      - { series: 'observer_watch_can_pause{instance="b"}', values: '1x40 0x8 1x12' }
    promql_expr_test:
      - expr: count(ALERTS{alertname="PaymentRefuted", alertstate="firing", instance="a"})
        eval_time: 12m
        exp_samples: [{ labels: '{}', value: 1 }]
      - { expr: 'ALERTS{alertname="PaymentRefuted", alertstate="firing", instance="b"}', eval_time: 12m, exp_samples: [] }
      - expr: count(ALERTS{alertname="GuardPaused", alertstate="firing", instance="a"})
        eval_time: 12m
        exp_samples: [{ labels: '{}', value: 1 }]
      - { expr: 'ALERTS{alertname="GuardPaused", alertstate="firing", instance="b"}', eval_time: 12m, exp_samples: [] }
      - expr: count(ALERTS{alertname="WatchLagging", alertstate="firing", instance="a"})
        eval_time: 12m
        exp_samples: [{ labels: '{}', value: 2 }]
      - { expr: 'ALERTS{alertname="WatchLagging", alertstate="firing", instance="b"}', eval_time: 12m, exp_samples: [] }
      - expr: count(ALERTS{alertname="WatchCannotPause", alertstate="firing", instance="a"})
        eval_time: 12m
        exp_samples: [{ labels: '{}', value: 1 }]
      - { expr: 'ALERTS{alertname="WatchCannotPause", alertstate="firing", instance="b"}', eval_time: 12m, exp_samples: [] }
