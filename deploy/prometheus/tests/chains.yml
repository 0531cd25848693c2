rule_files: [../rules/chains.yml]
evaluation_interval: 15s
tests:
  - name: 'fires for each cause'
    interval: 15s
    input_series:
      - { series: 'chain_endpoint_stalled{instance="a",chain="source",endpoint="1"}', values: '0x60' }
      - { series: 'chain_endpoint_stalled{instance="a",chain="source",endpoint="2"}', values: '1x60' }
      - { series: 'chain_standstill_seconds{instance="a",chain="source"}', values: '120+15x60' }
    promql_expr_test:
      - expr: count(ALERTS{alertname="ChainStalled", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{}', value: 2 }]
  - name: 'stays quiet for an endpoint that soon catches up'
    interval: 15s
    input_series:
      - { series: 'chain_endpoint_stalled{instance="a",chain="source",endpoint="1"}', values: '0x16 1x4 0x40' }
      - { series: 'chain_standstill_seconds{instance="a",chain="source"}', values: '0x60' }
    promql_expr_test:
      - { expr: 'ALERTS{alertname="ChainStalled", alertstate="firing"}', eval_time: 5m, exp_samples: [] }
