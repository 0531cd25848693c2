# Critical alerts at once and again every hour, warnings gathered.
route:
  receiver: watch
  group_by: [alertname, severity]
  group_wait: 30s
  group_interval: 5m
  repeat_interval: 12h
  routes:
    # An older name of a fault that another alert reports. See rules/precharter.yml.
    - matchers: [severity = none]
      receiver: discard
    - matchers: [severity = critical]
      receiver: page
      group_wait: 5s
      group_interval: 1m
      repeat_interval: 1h

# What follows from something worse is not told as well.
inhibit_rules:
  - source_matchers: [alertname = QuorumLost]
    target_matchers: [alertname =~ "QuorumAtRisk|NetworkPartitionSuspected|OutageJudged|TrusteeAbsent|LogStalled"]
  - source_matchers: [alertname = EtcdClusterUnhealthy, cause = alarm]
    target_matchers: [alertname =~ "EtcdQuotaNearlyFull|ProjectorStuck"]
  - source_matchers: [alertname = EtcdClusterUnhealthy]
    target_matchers: [alertname =~ "EtcdSlow|ReceiptsLost|OutageJudged"]
  - source_matchers: [alertname =~ "PostgreSQLDown|GarbageCollectionFailed"]
    target_matchers: [alertname = GarbageCollectionOverdue]
  - source_matchers: [alertname = SubmissionsStuck]
    target_matchers: [alertname =~ "FeeCapReached|ChainHeadOld"]
  - source_matchers: [alertname = PostgreSQLDown]
    target_matchers: [alertname =~ "ProjectorStuck|GarbageCollectionFailed"]
  - source_matchers: [alertname = PostgreSQLDown]
    target_matchers: [alertname = SubmissionsStuck, cause =~ "no leader|old value"]
  - source_matchers: [alertname = SubmissionsStuck, cause = "no endpoint"]
    target_matchers: [alertname = ChainEndpointDown]
  - source_matchers: [alertname = SubmissionsStuck, cause = "no money"]
    target_matchers: [alertname = SubmitterLowBalance]

# NO PERSON IS TOLD until you give these receivers an address. Until then alerts show only in
# Alertmanager and Grafana. Mail, chat and pagers: https://prometheus.io/docs/alerting/latest/configuration/
receivers:
  - name: page
    # webhook_configs:
    #   - url: https://pager.example.org/alerts
  - name: watch
  # This one must stay without an address.
  - name: discard
