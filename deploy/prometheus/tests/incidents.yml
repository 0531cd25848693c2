# The incidents of a bad night, against all rules at once. Each begins at 2m and ends at 10m.
# Each test shows all alerts that notify: none before the `for` is over, these after it, none after the end.
rule_files: [../rules/*.yml]
evaluation_interval: 15s
tests:
  - name: a node is killed
    interval: 15s
    input_series:
      - { series: 'up{job="quorate-node",instance="a"}', values: '1x64' }
      - { series: 'submitter_leader{instance="s"}', values: '1x64' }
      - { series: 'up{job="quorate-node",instance="b"}', values: '1x7 0x31 1x24' }
      - { series: 'quorum_trustees_voting', values: '5x7 4x31 5x24' }
      - { series: 'quorum_threshold', values: '4x64' }
      - { series: 'quorum_trustees', values: '5x64' }
      - { series: 'trustee_votes_total{instance="a"}', values: '0+60x64' }
      - { series: 'trustee_votes_total{instance="b"}', values: '0+60x7 stale _x31 0+60x24' }
    promql_expr_test:
      - expr: &firing count by (alertname, severity, cause, instance, node) (ALERTS{alertstate="firing", severity!="none"})
        eval_time: 2m45s
        exp_samples: []
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="QuorumAtRisk", severity="warning"}', value: 1 }
      - expr: *firing
        eval_time: 3m45s
        exp_samples:
          - { labels: '{alertname="QuorumAtRisk", severity="warning"}', value: 1 }
      - expr: *firing
        eval_time: 4m
        exp_samples:
          - { labels: '{alertname="QuorumAtRisk", severity="warning"}', value: 1 }
          - { labels: '{alertname="ProcessUnhealthy", severity="warning", instance="b"}', value: 1 }
      - { expr: *firing, eval_time: 10m, exp_samples: [] }
  - name: etcd is frozen
    interval: 15s
    input_series:
      - { series: 'up{job="quorate-node",instance="a"}', values: '1x64' }
      - { series: 'submitter_leader{instance="s"}', values: '1x64' }
      - { series: 'up{job="etcd",instance="e"}', values: '1x7 0x31 1x24' }
      - { series: 'node_check{check="etcd",instance="a"}', values: '1x7 0x31 1x24' }
    promql_expr_test:
      - { expr: *firing, eval_time: 2m15s, exp_samples: [] }
      - expr: *firing
        eval_time: 2m30s
        exp_samples:
          - { labels: '{alertname="EtcdClusterUnhealthy", severity="critical", cause="no answer", instance="e"}', value: 1 }
          - { labels: '{alertname="EtcdClusterUnhealthy", severity="critical", cause="no node reaches it"}', value: 1 }
      - { expr: *firing, eval_time: 10m, exp_samples: [] }
  - name: etcd is frozen, and this Prometheus asks only a node
    interval: 15s
    input_series:
      - { series: 'up{job="quorate-node",instance="a"}', values: '1x64' }
      - { series: 'submitter_leader{instance="s"}', values: '1x64' }
      - { series: 'node_check{check="etcd",instance="a"}', values: '1x7 0x31 1x24' }
    promql_expr_test:
      - { expr: *firing, eval_time: 2m15s, exp_samples: [] }
      - expr: *firing
        eval_time: 2m30s
        exp_samples:
          - { labels: '{alertname="EtcdClusterUnhealthy", severity="critical", cause="no node reaches it"}', value: 1 }
      - { expr: *firing, eval_time: 10m, exp_samples: [] }
  - name: PostgreSQL is stopped
    interval: 15s
    input_series:
      - { series: 'up{job="quorate-node",instance="a"}', values: '1x64' }
      - { series: 'submitter_leader{instance="s"}', values: '1x64' }
      - { series: 'postgres_up{instance="s"}', values: '1x7 0x31 1x24' }
    promql_expr_test:
      - { expr: *firing, eval_time: 2m45s, exp_samples: [] }
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="PostgreSQLDown", severity="critical"}', value: 1 }
      - { expr: *firing, eval_time: 10m, exp_samples: [] }
  - name: the submitter is gone
    interval: 15s
    input_series:
      - { series: 'up{job="quorate-node",instance="a"}', values: '1x64' }
      - { series: 'submitter_leader{instance="s"}', values: '1x7 stale _x31 1x24' }
      - { series: 'up{job="quorate-submitter",instance="s"}', values: '1x7 0x31 1x24' }
    promql_expr_test:
      - { expr: *firing, eval_time: 2m45s, exp_samples: [] }
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="SubmissionsStuck", severity="critical", cause="no leader"}', value: 1 }
      - expr: *firing
        eval_time: 4m
        exp_samples:
          - { labels: '{alertname="SubmissionsStuck", severity="critical", cause="no leader"}', value: 1 }
          - { labels: '{alertname="ProcessUnhealthy", severity="warning", instance="s"}', value: 1 }
      - { expr: *firing, eval_time: 10m, exp_samples: [] }
  - name: the account is empty
    interval: 15s
    input_series:
      - { series: 'up{job="quorate-node",instance="a"}', values: '1x64' }
      - { series: 'submitter_leader{instance="s"}', values: '1x64' }
      - { series: 'submitter_balance_ether{instance="s"}', values: '1x7 0x31 1x24' }
    promql_expr_test:
      - { expr: *firing, eval_time: 2m45s, exp_samples: [] }
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="SubmissionsStuck", severity="critical", cause="no money"}', value: 1 }
      - expr: *firing
        eval_time: 7m
        exp_samples:
          - { labels: '{alertname="SubmissionsStuck", severity="critical", cause="no money"}', value: 1 }
          - { labels: '{alertname="SubmitterLowBalance", severity="warning"}', value: 1 }
      - { expr: *firing, eval_time: 10m, exp_samples: [] }
  - name: a trustee votes twice, which aborts nothing, and is replaced
    interval: 15s
    external_url: http://127.0.0.1:9090
    input_series:
      - { series: 'up{job="quorate-node",instance="a"}', values: '1x64' }
      - { series: 'submitter_leader{instance="s"}', values: '1x64' }
      - { series: 'votes_rejected_byzantine_total{type="DOUBLE_VOTING"}', values: '0x7 1x56' }
      - { series: 'trustee_banned{node="t1",instance="a"}', values: '0x7 1x31 0x24' }
      - { series: 'trustee_banned{node="t2",instance="a"}', values: '0x64' }
    alert_rule_test:
      - alertname: TrusteeBanned
        eval_time: 3m
        exp_alerts:
          - exp_labels: { node: t1, severity: critical }
            exp_annotations:
              summary: t1 is banned
              description: The trustee's votes no longer count. Verify the evidence (quorate bans). After a minority vote, fix the program that voted, and only then lift the ban (quorate ban lift NODE). Otherwise replace or remove the key.
              runbook_url: http://127.0.0.1:9090/runbooks#TrusteeBanned
    promql_expr_test:
      - { expr: *firing, eval_time: 2m15s, exp_samples: [] }
      - expr: *firing
        eval_time: 2m30s
        exp_samples:
          - { labels: '{alertname="TrusteeBanned", severity="critical", node="t1"}', value: 1 }
      - { expr: *firing, eval_time: 10m, exp_samples: [] }
  - name: a node is behind etcd, which its rate of a minute shows from 2m30s on
    interval: 15s
    input_series:
      - { series: 'up{job="quorate-node",instance="a"}', values: '1x64' }
      - { series: 'submitter_leader{instance="s"}', values: '1x64' }
      - { series: 'trustee_votes_total{instance="a"}', values: '0+60x64' }
      - { series: 'trustee_votes_total{instance="b"}', values: '0+60x7 420x31 2400+60x24' }
    promql_expr_test:
      - { expr: *firing, eval_time: 4m15s, exp_samples: [] }
      - expr: *firing
        eval_time: 4m30s
        exp_samples:
          - { labels: '{alertname="NodeBehind", severity="warning", instance="b"}', value: 1 }
      - { expr: *firing, eval_time: 10m, exp_samples: [] }
  - name: a node is so far behind that it misses a deadline
    interval: 15s
    input_series:
      - { series: 'up{job="quorate-node",instance="a"}', values: '1x64' }
      - { series: 'submitter_leader{instance="s"}', values: '1x64' }
      - { series: 'trustee_absent_since_timestamp_seconds{instance="a",node="t5"}', values: '0x7 120x31 0x24' }
    promql_expr_test:
      - { expr: *firing, eval_time: 1m45s, exp_samples: [] }
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="TrusteeAbsent", severity="warning", node="t5"}', value: 1 }
      - { expr: *firing, eval_time: 10m, exp_samples: [] }
  - name: a node is behind the charter
    interval: 15s
    input_series:
      - { series: 'up{job="quorate-node",instance="a"}', values: '1x64' }
      - { series: 'submitter_leader{instance="s"}', values: '1x64' }
      - { series: 'node_check{check="charter",instance="a"}', values: '1x7 0x31 1x24' }
    promql_expr_test:
      - { expr: *firing, eval_time: 3m45s, exp_samples: [] }
      - expr: *firing
        eval_time: 4m
        exp_samples:
          - { labels: '{alertname="ProcessUnhealthy", severity="warning", instance="a"}', value: 1 }
      - { expr: *firing, eval_time: 10m, exp_samples: [] }
  - name: a disk is full
    interval: 15s
    input_series:
      - { series: 'up{job="quorate-node",instance="a"}', values: '1x64' }
      - { series: 'submitter_leader{instance="s"}', values: '1x64' }
      - { series: 'disk_free_bytes{instance="a",volume="journal"}', values: '1e10x7 0x31 1e10x24' }
      - { series: 'disk_size_bytes{instance="a",volume="journal"}', values: '2e10x64' }
    promql_expr_test:
      - { expr: *firing, eval_time: 6m45s, exp_samples: [] }
      - expr: *firing
        eval_time: 7m
        exp_samples:
          - { labels: '{alertname="DiskNearlyFull", severity="warning", instance="a"}', value: 1 }
      - { expr: *firing, eval_time: 10m, exp_samples: [] }
