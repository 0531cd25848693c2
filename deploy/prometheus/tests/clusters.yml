# Targets that appear, disappear or get new labels. The tests in the other files describe one cluster,
# and test/deploy/observability repeats each of them beside a healthy second cluster.
rule_files: [../rules/*.yml]
evaluation_interval: 1m
tests:
  - name: service discovery drops the only node of one cluster, whose pod has a namesake in another
    interval: 1m
    input_series:
      - { series: 'up{job="quorate-node",instance="n",namespace="test",quorate_cluster="test"}', values: '1x20' }
      - { series: 'log_height{instance="n",namespace="test",quorate_cluster="test"}', values: '7x20' }
      - { series: 'up{job="quorate-node",instance="n",namespace="live",quorate_cluster="live"}', values: '1x4 stale _x9 1x5' }
      - { series: 'log_height{instance="n",namespace="live",quorate_cluster="live"}', values: '7x4 stale _x9 7x5' }
    promql_expr_test:
      - expr: &firing count by (alertname, cause, quorate_cluster) (ALERTS{alertstate="firing", severity!="none"})
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 14m
        exp_samples: [{ labels: '{alertname="QuorumLost", quorate_cluster="live"}', value: 1 }]
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
  - name: service discovery drops the only node of the only cluster
    interval: 1m
    input_series:
      - { series: 'up{job="quorate-node",instance="n",quorate_cluster="live"}', values: '1x4 stale' }
      - { series: 'log_height{instance="n",quorate_cluster="live"}', values: '7x4 stale' }
    promql_expr_test:
      - expr: *firing
        eval_time: 14m
        exp_samples: [{ labels: '{alertname="QuorumLost", quorate_cluster="live"}', value: 1 }]
  - name: the targets get their label, and later another name
    interval: 1m
    input_series:
      - { series: 'up{job="quorate-node",instance="n"}', values: '1x4 stale' }
      - { series: 'submitter_leader{instance="s"}', values: '1x4 stale' }
      - { series: 'up{job="quorate-node",instance="n",quorate_cluster="main"}', values: '_x5 1x4 stale' }
      - { series: 'submitter_leader{instance="s",quorate_cluster="main"}', values: '_x5 1x4 stale' }
      - { series: 'up{job="quorate-node",instance="n",quorate_cluster="live"}', values: '_x10 1x10' }
      - { series: 'submitter_leader{instance="s",quorate_cluster="live"}', values: '_x10 1x10' }
    promql_expr_test:
      - { expr: 'last_over_time(ALERTS[20m])', eval_time: 19m, exp_samples: [] }
  - name: of three clusters without a submitter, one is in BFT mode and one has its submitter elsewhere
    interval: 1m
    input_series:
      - { series: 'up{job="quorate-node",instance="a",quorate_cluster="bft"}', values: '1x5' }
      - { series: 'log_height{instance="a",quorate_cluster="bft"}', values: '7x5' }
      - { series: 'up{job="quorate-node",instance="b",quorate_cluster="guest",quorate_submitter="elsewhere"}', values: '1x5' }
      - { series: 'up{job="quorate-node",instance="c",quorate_cluster="host"}', values: '1x5' }
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="SubmissionsStuck", cause="no leader", quorate_cluster="host"}', value: 1 }]
  - name: nothing is scraped
    interval: 1m
    input_series: []
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="QuorumLost"}', value: 1 }
          - { labels: '{alertname="SubmissionsStuck", cause="no leader"}', value: 1 }
