rule_files: [../rules/*.yml]
evaluation_interval: 15s
tests:
  - name: 'a healthy cluster without etcd and submitter raises no alert'
    interval: 15s
    input_series:
      - { series: 'up{job="quorate-node",instance="a"}', values: '1x60' }
      - { series: 'node_check{check="log",instance="a"}', values: '1x60' }
      - { series: 'log_height{instance="a"}', values: '7x60' }
      - { series: 'log_wait_seconds{instance="a"}', values: '2x60' }
      - { series: 'log_trustees_spare{instance="a"}', values: '1x60' }
      - { series: 'log_oldest_claim_seconds{instance="a"}', values: '900x60' }
      - { series: 'delivery_able{instance="a"}', values: '1x60' }
      - { series: 'delivery_able{instance="b"}', values: '0x60' }
      - { series: 'delivery_balance_ether{instance="a"}', values: '2x60' }
      - { series: 'delivery_foreign_nonces_total{instance="a"}', values: '0+1x60' }
    promql_expr_test:
      - { expr: 'ALERTS', eval_time: 12m, exp_samples: [] }
      - { expr: 'ALERTS{alertname="LogStalled"}', eval_time: 12m, exp_samples: [] }
  - name: 'fires for each cause'
    interval: 15s
    input_series:
      - { series: 'up{job="quorate-node",instance="a"}', values: '1x60' }
      - { series: 'node_check{check="chain endpoint",instance="a"}', values: '0x60' }
      - { series: 'log_height{instance="a"}', values: '7x60' }
      - { series: 'log_wait_seconds{instance="a"}', values: '0+15x60' }
      - { series: 'log_behind_blocks{instance="a"}', values: '80x60' }
      - { series: 'log_trustees_spare{instance="a"}', values: '0x20 -1x40' }
      - { series: 'log_oldest_claim_seconds{instance="a"}', values: '3600+15x60' }
      - { series: 'delivery_able{instance="a"}', values: '0x60' }
      - { series: 'delivery_balance_ether{instance="a"}', values: '0.01x60' }
      - { series: 'delivery_quarantined{instance="a"}', values: '1x60' }
      - { series: 'delivery_head_of_line_seconds{instance="a"}', values: '0+15x60' }
    promql_expr_test:
      - expr: count(ALERTS{alertname="LogStalled", alertstate="firing"})
        eval_time: 2m
        exp_samples: [{ labels: '{}', value: 1 }]
      - expr: count by (alertname) (ALERTS{alertname=~"Quorum.*", alertstate="firing"})
        eval_time: 4m
        exp_samples: [{ labels: '{alertname="QuorumAtRisk"}', value: 1 }]
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity!="none"})
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="ChainEndpointDown"}', value: 1 }
          - { labels: '{alertname="LogStalled"}', value: 1 }
          - { labels: '{alertname="NodeBehind"}', value: 1 }
          - { labels: '{alertname="QuorumLost"}', value: 1 }
          - { labels: '{alertname="SubmissionsQuarantined"}', value: 1 }
          - { labels: '{alertname="SubmissionsStuck"}', value: 3 }
          - { labels: '{alertname="SubmitterLowBalance"}', value: 1 }
  - name: 'a divergence fires at once'
    interval: 15s
    input_series:
      - { series: 'log_diverged{instance="a"}', values: '0x4 1x4' }
    promql_expr_test:
      - { expr: 'ALERTS{alertname="LogDiverged"}', eval_time: 1m, exp_samples: [] }
      - expr: count(ALERTS{alertname="LogDiverged", alertstate="firing"})
        eval_time: 75s
        exp_samples: [{ labels: '{}', value: 1 }]
