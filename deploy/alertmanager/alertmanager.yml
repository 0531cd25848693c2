# Critical alerts at once and again every hour, warnings gathered.
route:
  receiver: watch
  group_by: [quorate_cluster, alertname, severity]
  group_wait: 30s
  group_interval: 5m
  repeat_interval: 12h
  routes:
    - matchers: [severity = critical]
      receiver: page
      group_wait: 5s
      group_interval: 1m
      repeat_interval: 1h

# An alert mutes its consequences, but only in its own cluster. Alerts without the label
# quorate_cluster count as one cluster.
inhibit_rules:
  - source_matchers: [alertname = QuorumLost]
    target_matchers: [alertname =~ "QuorumAtRisk|NetworkPartitionSuspected|TrusteeAbsent|LogStalled"]
    equal: [quorate_cluster]
  - source_matchers: [alertname = EtcdClusterUnhealthy, cause = alarm]
    target_matchers: [alertname =~ "EtcdQuotaNearlyFull|ProjectorStuck"]
    equal: [quorate_cluster]
  - source_matchers: [alertname = PostgreSQLDown]
    target_matchers: [alertname =~ "ProjectorStuck|GarbageCollectionFailed"]
    equal: [quorate_cluster]
  - source_matchers: [alertname = PostgreSQLDown]
    target_matchers: [alertname = SubmissionsStuck, cause =~ "no leader|old value"]
    equal: [quorate_cluster]
  - source_matchers: [alertname = SubmissionsStuck, cause = "no endpoint"]
    target_matchers: [alertname = ChainEndpointDown]
    equal: [quorate_cluster]
  - source_matchers: [alertname = SubmissionsStuck, cause = "no money"]
    target_matchers: [alertname = SubmitterLowBalance]
    equal: [quorate_cluster]

# NO PERSON IS TOLD until you give these receivers an address. Until then alerts show only in
# Alertmanager and Grafana. Mail, chat and pagers: https://prometheus.io/docs/alerting/latest/configuration/
receivers:
  - name: page
    # webhook_configs:
    #   - url: https://pager.example.org/alerts
  - name: watch
