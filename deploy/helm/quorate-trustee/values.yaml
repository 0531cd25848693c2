# One release is one trustee. docs/operate/kubernetes.md has the steps.

# Needed: `etcd` or `trustees`, as in node.json. It decides which alerts and options apply.
order: ""

image:
  # Needed. No image is published: build deploy/Dockerfile, and push it to your registry.
  repository: ""
  # Default: the chart's appVersion.
  tag: ""
  # sha256:…, in place of the tag.
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# What the processes listen on: 0.0.0.0, or "::" in a cluster with IPv6.
listenHost: 0.0.0.0

chain:
  # 1 trusts a sole provider in chain.rpcUrls, for the node and the submitter. Set it only for a
  # chain node that you run. Default: as in their configurations.
  quorum: null

# Each process has a pod, a Secret and a volume of its own, so none can read another's keys.
node:
  # The Secret with node.json and the files that it names. Default: RELEASE-node.
  # It must not hold a guardian's or a relay's key.
  secret: ""
  # Of the API, the web page and the metrics. They have no TLS.
  port: 7701
  gossip:
    port: 4001
    # The other trustees dial this Service. Point the name on your card at it.
    serviceType: LoadBalancer
    # Local keeps the callers' addresses. With Cluster all callers look alike, so outsiders can use
    # up the trustees' share of handshakes. Default: Local for a LoadBalancer. For a NodePort it is
    # Cluster, because with Local only the pod's own machine answers.
    externalTrafficPolicy: ""
    # If set, only these networks can dial, such as [192.0.2.0/24]. List all other trustees.
    loadBalancerSourceRanges: []
    annotations: {}
  # With 0, draining the node's machine waits until you delete the pod: an id that needs your vote
  # aborts while you are away. With 1, it evicts the node at any time.
  maxUnavailable: 0
  volume:
    size: 50Gi
    # Default: the cluster's. It must give block volumes, because SQLite's locks fail on NFS.
    storageClass: ""
    # ReadWriteOnce, if the storage driver lacks this mode.
    accessMode: ReadWriteOncePod
  resources:
    requests: { cpu: 500m, memory: 512Mi }
    limits: { memory: 512Mi }
  # Variables, such as QUORATE_LOG_LEVEL: debug. See docs/reference/settings.md.
  # The chart adds the release's own Services to QUORATE_PLAIN_HOSTS.
  env: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  priorityClassName: ""

# The three below also take env, podAnnotations, nodeSelector, tolerations, affinity,
# priorityClassName and volume.storageClass.

# Its Secret holds observer.json, vote.token, and a guardian's key if it watches payments.
observer:
  enabled: false
  secret: ""
  port: 7801
  volume: { size: 5Gi, accessMode: ReadWriteOncePod }
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 512Mi }

# Only with etcd. Its Secret holds submitter.json and the files that it names.
submitter:
  enabled: false
  secret: ""
  port: 7600
  # True if submitter.json has api.certFile, as after `cluster deploy`. Probes and scrapes then use TLS.
  https: false
  volume: { size: 1Gi, accessMode: ReadWriteOncePod }
  resources:
    requests: { cpu: 500m, memory: 512Mi }
    limits: { memory: 512Mi }

# Its Secret holds relay.json and the paying key.
relay:
  enabled: false
  secret: ""
  port: 7901
  volume: { size: 1Gi, accessMode: ReadWriteOncePod }
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 512Mi }

# The ServiceMonitor and the PrometheusRule need the Prometheus Operator.
monitoring:
  # A ServiceMonitor for all processes.
  monitors: false
  # The targets' label quorate_cluster, by which alerts and dashboards tell clusters apart. Give
  # releases of the same Quorate cluster the same name. Default: NAMESPACE/RELEASE.
  cluster: ""
  # A PrometheusRule with the alerts of deploy/prometheus/rules. They cover every cluster that the
  # Prometheus scrapes, so enable them in only one release.
  alerts: false
  # The labels by which your Prometheus selects both.
  labels: {}
