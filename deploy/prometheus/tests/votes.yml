# promtool test rules deploy/prometheus/tests/*.yml: each alert where it must fire and where it must not.
# Cases whose metrics do not meet share a test, for each test costs a tenth of a second.
rule_files: [../rules/votes.yml]
evaluation_interval: 15s
tests:
  - name: 'fires, 1'
    external_labels: { quorate_url: 'https://node.example' }
    interval: 15s
    input_series:
      # HighByzantineRate
      - { series: 'votes_rejected_byzantine_total{type="DOUBLE_VOTING",instance="a"}', values: '0x20 0+6x40' }
      # TransactionAborted
      - { series: 'transactions_aborted_byzantine_total{reason="DOUBLE_VOTING",instance="a"}', values: '0x20 1x20' }
      # LowReputationNodes
      - { series: 'peer_reputation{node="t0"}', values: '0.4x60' }
      - { series: 'peer_reputation{node="t1"}', values: '0.4x60' }
      - { series: 'peer_reputation{node="t2"}', values: '0.4x60' }
      - { series: 'peer_reputation{node="t3"}', values: '0.4x60' }
      - { series: 'peer_reputation{node="t4"}', values: '0.4x60' }
      - { series: 'peer_reputation{node="t5"}', values: '0.4x60' }
      # NetworkPartitionSuspected
      - { series: 'votes_received_total{source="gossip",instance="a"}', values: '0+15x160 2400+1x80' }
      - { series: 'trustee_votes_total{node="t1",instance="a"}', values: '0+15x240' }
      # QuorumAtRisk
      - { series: 'quorum_trustees_voting', values: '4x40' }
      - { series: 'quorum_threshold', values: '4x40' }
      - { series: 'quorum_trustees', values: '5x40' }
      # TrusteeAbsent
      - { series: 'trustee_absent_since_timestamp_seconds{node="t1",instance="a"}', values: '0x10 1767225600.5x30' }
      - { series: 'trustee_absent_since_timestamp_seconds{node="t1",instance="b"}', values: '0x40' }
      # ClockSkew
      - { series: 'trustee_clock_offset_seconds{node="t1",instance="a"}', values: '-3x40' }
    alert_rule_test:
      - alertname: TrusteeAbsent
        eval_time: 6m
        exp_alerts:
          - exp_labels: { node: t1, severity: warning }
            exp_annotations:
              summary: t1 is absent since 2026-01-01 00:00:00 +0000 UTC
              description: It missed a deadline and has not voted since. Its next vote ends the absence, and so does a late value that equals a result. Ask its operator to check its node, and the program that gives it values.
              runbook_url: https://node.example/runbooks#TrusteeAbsent
    promql_expr_test:
      - expr: min by (alertname, severity) (ALERTS{alertname="HighByzantineRate", alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="HighByzantineRate", severity="critical"}', value: 1 }
      - expr: min by (alertname, severity) (ALERTS{alertname="TransactionAborted", alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="TransactionAborted", severity="critical"}', value: 1 }
      - expr: min by (alertname, severity) (ALERTS{alertname="LowReputationNodes", alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="LowReputationNodes", severity="warning"}', value: 1 }
      - expr: min by (alertname, severity) (ALERTS{alertname="NetworkPartitionSuspected", alertstate="firing"})
        eval_time: 50m
        exp_samples:
          - { labels: '{alertname="NetworkPartitionSuspected", severity="warning"}', value: 1 }
      - expr: min by (alertname, severity) (ALERTS{alertname="QuorumAtRisk", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="QuorumAtRisk", severity="warning"}', value: 1 }
      - expr: min by (alertname, severity) (ALERTS{alertname="TrusteeAbsent", alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="TrusteeAbsent", severity="warning"}', value: 1 }
      - expr: min by (alertname, severity) (ALERTS{alertname="ClockSkew", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="ClockSkew", severity="warning"}', value: 1 }
  - name: 'the votes end: only the node that lacks peers and is neither banned nor removed is cut off'
    interval: 1m
    input_series:
      - { series: 'votes_received_total{source="gossip",instance="quiet"}', values: '0+60x40 2400x20' }
      - { series: 'trustee_votes_total{node="t1",instance="quiet"}', values: '0+60x40 2400x20' }
      - { series: 'node_check{check="peers",instance="quiet"}', values: '1x60' }
      - { series: 'node_check{check="peers",instance="cut-off"}', values: '1x40 0x20' }
      - { series: 'node_check{check="standing",instance="cut-off"}', values: '1x60' }
      - { series: 'node_check{check="peers",instance="banned"}', values: '1x40 0x20' }
      - { series: 'node_check{check="standing",instance="banned"}', values: '1x40 0x20' }
      - { series: 'node_check{check="peers",instance="removed"}', values: '1x40 0x20' }
      - { series: 'node_check{check="membership",instance="removed"}', values: '1x40 0x20' }
    promql_expr_test:
      - expr: min by (alertname, instance) (last_over_time(ALERTS{alertname="NetworkPartitionSuspected", alertstate="firing"}[1h]))
        eval_time: 60m
        exp_samples:
          - { labels: '{alertname="NetworkPartitionSuspected", instance="cut-off"}', value: 1 }
  - name: 'fires, 2'
    interval: 15s
    input_series:
      # QuorumLost
      - { series: 'quorum_trustees_reachable', values: '3x40' }
      - { series: 'quorum_threshold', values: '4x40' }
      - { series: 'up{job="quorate-node",instance="a"}', values: '1x40' }
    promql_expr_test:
      - expr: min by (alertname, severity) (ALERTS{alertname="QuorumLost", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="QuorumLost", severity="critical"}', value: 1 }
  - name: 'fires, 3'
    interval: 15s
    input_series:
      # QuorumLost
      - { series: 'up{job="quorate-node",instance="a"}', values: '0x40' }
      - { series: 'up{job="quorate-node",instance="b"}', values: '0x40' }
    promql_expr_test:
      - expr: min by (alertname, severity) (ALERTS{alertname="QuorumLost", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="QuorumLost", severity="critical"}', value: 1 }
  - name: 'all five nodes run, two trustees become absent one after the other, and vote again'
    interval: 1m
    input_series:
      - { series: 'quorum_trustees_voting', values: '5x4 4x4 3x4 5x4' }
      - { series: 'quorum_trustees_reachable', values: '5x20' }
      - { series: 'quorum_threshold', values: '4x20' }
      - { series: 'quorum_trustees', values: '5x20' }
      - { series: 'up{job="quorate-node",instance="a"}', values: '1x20' }
    promql_expr_test:
      - expr: min by (alertname) (ALERTS{alertname=~"Quorum.*", alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - { labels: '{alertname="QuorumAtRisk"}', value: 1 }
      - expr: min by (alertname) (ALERTS{alertname=~"Quorum.*", alertstate="firing"})
        eval_time: 14m
        exp_samples:
          - { labels: '{alertname="QuorumAtRisk"}', value: 1 }
      - expr: ALERTS{alertname=~"Quorum.*"}
        eval_time: 16m
        exp_samples: []
  - name: 'stays quiet, 1'
    interval: 15s
    input_series:
      # HighByzantineRate: 8 a minute
      - { series: 'votes_rejected_byzantine_total{type="DOUBLE_VOTING",instance="a"}', values: '0+2x80' }
      # TransactionAborted: an abort of long ago
      - { series: 'transactions_aborted_byzantine_total{reason="DOUBLE_VOTING",instance="a"}', values: '1x40' }
      # LowReputationNodes: five, and one on the bound
      - { series: 'peer_reputation{node="t0"}', values: '0.4x60' }
      - { series: 'peer_reputation{node="t1"}', values: '0.4x60' }
      - { series: 'peer_reputation{node="t2"}', values: '0.4x60' }
      - { series: 'peer_reputation{node="t3"}', values: '0.4x60' }
      - { series: 'peer_reputation{node="t4"}', values: '0.4x60' }
      - { series: 'peer_reputation{node="t9"}', values: '0.5x60' }
      # NetworkPartitionSuspected: a drop by 40 %
      - { series: 'votes_received_total{source="gossip",instance="a"}', values: '0+15x160 2400+9x80' }
      - { series: 'trustee_votes_total{node="t1",instance="a"}', values: '0+15x240' }
      # QuorumAtRisk: all of four must agree anyway
      - { series: 'quorum_trustees_voting', values: '4x40' }
      - { series: 'quorum_threshold', values: '4x40' }
      - { series: 'quorum_trustees', values: '4x40' }
      # TrusteeAbsent: it has voted again
      - { series: 'trustee_absent_since_timestamp_seconds{node="t1",instance="a"}', values: '1767225600x10 0x30' }
      # ClockSkew: within what passes
      - { series: 'trustee_clock_offset_seconds{node="t1",instance="a"}', values: '-1.5x40' }
    promql_expr_test:
      - expr: min by (alertname, severity) (ALERTS{alertname="HighByzantineRate", alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: min by (alertname, severity) (ALERTS{alertname="TransactionAborted", alertstate="firing"})
        eval_time: 6m
        exp_samples: []
      - expr: min by (alertname, severity) (ALERTS{alertname="LowReputationNodes", alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: min by (alertname, severity) (ALERTS{alertname="NetworkPartitionSuspected", alertstate="firing"})
        eval_time: 50m
        exp_samples: []
      - expr: min by (alertname, severity) (ALERTS{alertname="QuorumAtRisk", alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: min by (alertname, severity) (ALERTS{alertname="TrusteeAbsent", alertstate="firing"})
        eval_time: 6m
        exp_samples: []
      - expr: min by (alertname, severity) (ALERTS{alertname="ClockSkew", alertstate="firing"})
        eval_time: 5m
        exp_samples: []
  - name: 'stays quiet, 2'
    interval: 15s
    input_series:
      # QuorumLost: just enough
      - { series: 'quorum_trustees_voting', values: '4x40' }
      - { series: 'quorum_threshold', values: '4x40' }
      - { series: 'up{job="quorate-node",instance="a"}', values: '1x40' }
    promql_expr_test:
      - expr: min by (alertname, severity) (ALERTS{alertname="QuorumLost", alertstate="firing"})
        eval_time: 5m
        exp_samples: []
  - name: 'stays quiet, 3'
    interval: 15s
    input_series:
      # QuorumLost: one node answers and knows of no trouble
      - { series: 'up{job="quorate-node",instance="a"}', values: '1x40' }
      - { series: 'up{job="quorate-node",instance="b"}', values: '0x40' }
    promql_expr_test:
      - expr: min by (alertname, severity) (ALERTS{alertname="QuorumLost", alertstate="firing"})
        eval_time: 5m
        exp_samples: []
  - name: 'one node of two knows of a ban, and then it is lifted'
    interval: 15s
    input_series:
      - { series: 'trustee_banned{node="t1",instance="a"}', values: '1x10 0x10' }
      - { series: 'trustee_banned{node="t1",instance="b"}', values: '0x20' }
    promql_expr_test:
      - expr: min by (node) (ALERTS{alertname="TrusteeBanned", alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - { labels: '{node="t1"}', value: 1 }
      - expr: ALERTS{alertname="TrusteeBanned"}
        eval_time: 4m
        exp_samples: []
  - name: 'one timeout is a warning, and a second one is critical'
    interval: 15s
    input_series:
      - { series: 'transactions_aborted_byzantine_total{reason="SILENT_FAILURE",instance="a"}', values: '0x20 1x20' }
      - { series: 'transactions_aborted_byzantine_total{reason="SILENT_FAILURE",instance="b"}', values: '0x30 1x10' }
    promql_expr_test:
      - expr: count(ALERTS{alertname="TransactionTimedOut", alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count(ALERTS{alertname="TransactionTimedOut", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{ labels: '{}', value: 1 }]
      - expr: count(ALERTS{alertname="TransactionAborted", alertstate="firing"})
        eval_time: 6m
        exp_samples: []
      - expr: count(ALERTS{alertname="TransactionAborted", alertstate="firing"})
        eval_time: 9m
        exp_samples: [{ labels: '{}', value: 1 }]
  - name: 'while questions wait, timeouts are only a warning, and a split is still critical'
    interval: 15s
    input_series:
      - { series: 'transactions_aborted_byzantine_total{reason="SILENT_FAILURE",instance="a"}', values: '0x20 2x40 4x20' }
      - { series: 'transactions_aborted_byzantine_total{reason="SPLIT_VOTE",instance="a"}', values: '0x20 1x60' }
      - { series: 'questions{state="waiting",instance="a"}', values: '0x18 2x6 0x56' }
      - { series: 'questions{state="waiting",instance="b"}', values: '0x18 2x6 0x56' }
    promql_expr_test:
      - expr: count by (reason) (ALERTS{alertname="TransactionAborted", alertstate="firing"})
        eval_time: 9m
        exp_samples: [{ labels: '{reason="SPLIT_VOTE"}', value: 1 }]
      - expr: count by (reason) (ALERTS{alertname="TransactionAborted", alertstate="firing"})
        eval_time: 18m
        exp_samples: [{ labels: '{reason="SILENT_FAILURE"}', value: 1 }]
  - name: 'a lost result fires at once, until it is on the chain again'
    interval: 15s
    input_series:
      - { series: 'finality_lost{kind="result",instance="a"}', values: '0x4 2x4 0x8' }
    promql_expr_test:
      - expr: count(ALERTS{alertname="FinalityLost", alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count(ALERTS{alertname="FinalityLost", alertstate="firing"})
        eval_time: 75s
        exp_samples: [{ labels: '{}', value: 1 }]
      - expr: count(ALERTS{alertname="FinalityLost", alertstate="firing"})
        eval_time: 3m
        exp_samples: []
  - name: 'a forged outcome fires at once, and a stalled feed after five minutes'
    interval: 15s
    input_series:
      - { series: 'outcome_feed_forged{instance="a"}', values: '0x4 1x40' }
      - { series: 'outcome_feed_stalled{instance="a"}', values: '0x3 1x40' }
    promql_expr_test:
      - expr: count(ALERTS{alertname="OutcomeForged", alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count(ALERTS{alertname="OutcomeForged", alertstate="firing"})
        eval_time: 75s
        exp_samples: [{ labels: '{}', value: 1 }]
      - expr: count(ALERTS{alertname="OutcomeFeedStalled", alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: count(ALERTS{alertname="OutcomeFeedStalled", alertstate="firing"})
        eval_time: 7m
        exp_samples: [{ labels: '{}', value: 1 }]
  - name: 'an unexplained record fires at once, and an unjudged one after ten minutes'
    interval: 15s
    input_series:
      - { series: 'records_unexplained{instance="a"}', values: '0x4 1x40' }
      - { series: 'records_unjudged_seconds{instance="a"}', values: '0+15x44' }
    promql_expr_test:
      - expr: count(ALERTS{alertname="UnexplainedRecord", alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count(ALERTS{alertname="UnexplainedRecord", alertstate="firing"})
        eval_time: 75s
        exp_samples: [{ labels: '{}', value: 1 }]
      - expr: count(ALERTS{alertname="RecordsUnjudged", alertstate="firing"})
        eval_time: 9m
        exp_samples: []
      - expr: count(ALERTS{alertname="RecordsUnjudged", alertstate="firing"})
        eval_time: 10m
        exp_samples: [{ labels: '{}', value: 1 }]
