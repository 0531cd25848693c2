apiVersion: 1
providers:
  - name: quorate
    folder: Quorate
    type: file
    # The files are the source. Edit in Grafana, export as Classic JSON, and replace the file.
    allowUiUpdates: false
    disableDeletion: true
    options:
      path: /var/lib/grafana/dashboards
