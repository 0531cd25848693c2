# The submitter and its standbys. If they serve HTTPS, use the names of their certificate, and see prometheus.yml.
- targets: [submitter:8080]
  labels: { quorate_cluster: main }
