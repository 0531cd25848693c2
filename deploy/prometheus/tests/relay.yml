rule_files: [../rules/relay.yml]
evaluation_interval: 15s
tests:
  - name: 'fires for each cause'
    interval: 15s
    input_series:
      - { series: 'up{job="quorate-relay",instance="a"}', values: '0x60' }
      - { series: 'relay_lag_seconds{instance="b"}', values: '0+15x60' }
      - { series: 'relay_blocked{instance="b"}', values: '1x60' }
      - { series: 'relay_oldest_seconds{instance="b",stage="unrecorded"}', values: '3500+15x60' }
      - { series: 'relay_steps_total{instance="b",stage="parked"}', values: '0 1x60' }
      - { series: 'relay_open_logs{instance="b",stage="displaced"}', values: '1x60' }
      - { series: 'relay_unapproved_holds{instance="b"}', values: '1x60' }
    promql_expr_test:
      - expr: count(ALERTS{alertname="PaymentsDelayed", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{ labels: '{}', value: 7 }]
  - name: 'stays quiet with a long hold and an old recipient that reverts'
    interval: 15s
    input_series:
      - { series: 'up{job="quorate-relay",instance="a"}', values: '1x60' }
      - { series: 'relay_lag_seconds{instance="a"}', values: '2x60' }
      - { series: 'relay_blocked{instance="a"}', values: '0x60' }
      - { series: 'relay_oldest_seconds{instance="a",stage="held"}', values: '80000+15x60' }
      - { series: 'relay_oldest_seconds{instance="a",stage="refused"}', values: '80000+15x60' }
      - { series: 'relay_steps_total{instance="a",stage="refused"}', values: '1x60' }
      - { series: 'relay_open_logs{instance="a",stage="refused"}', values: '1x60' }
    promql_expr_test:
      - { expr: 'ALERTS{alertname="PaymentsDelayed"}', eval_time: 12m, exp_samples: [] }
  - name: 'fires for a nonce that stays missing, and stays quiet once it is verified'
    interval: 1m
    input_series:
      - { series: 'relay_channel_blocked_seconds{instance="a"}', values: '0+60x20 0x10' }
    promql_expr_test:
      - { expr: 'ALERTS{alertname="ChannelBlocked"}', eval_time: 14m, exp_samples: [] }
      - expr: count(ALERTS{alertname="ChannelBlocked", alertstate="firing"})
        eval_time: 19m
        exp_samples: [{ labels: '{}', value: 1 }]
      - { expr: 'ALERTS{alertname="ChannelBlocked"}', eval_time: 23m, exp_samples: [] }
