# Where each job's processes are is in targets/*.yml, one file a job; Prometheus reads them again when they change.
# Give all targets of one cluster the same label quorate_cluster. Alerts and dashboards tell clusters apart by it.
global:
  scrape_interval: 15s
  scrape_timeout: 10s
  evaluation_interval: 15s
  external_labels:
    cluster: quorate
    # Each node serves the runbooks. Without this label, alerts link to Prometheus's own address,
    # where docker-compose.yml's gate forwards them.
    # quorate_url: https://node.example.org

rule_files:
  - rules/*.yml

alerting:
  alertmanagers:
    - static_configs:
        - targets: [alertmanager.inner:9093]

scrape_configs:
  - job_name: quorate-node
    file_sd_configs:
      - files: [targets/nodes.yml]
  - job_name: quorate-submitter
    # For a submitter that serves HTTPS, as after `cluster deploy`. Copy the CA from a node's directory.
    # scheme: https
    # tls_config: { ca_file: submitter-ca.pem }
    file_sd_configs:
      - files: [targets/submitters.yml]
  - job_name: quorate-observer
    file_sd_configs:
      - files: [targets/observers.yml]
  - job_name: quorate-relay
    file_sd_configs:
      - files: [targets/relays.yml]
  - job_name: etcd
    file_sd_configs:
      - files: [targets/etcd.yml]
  - job_name: prometheus
    static_configs:
      - targets: [prometheus.inner:9090]
