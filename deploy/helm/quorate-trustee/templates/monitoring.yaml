{{- $monitoring := .Values.monitoring }}
{{- if $monitoring.monitors }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ .Release.Name }}
  labels: {{ toJson $monitoring.labels }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/part-of: quorate
      app.kubernetes.io/instance: {{ .Release.Name | quote }}
  # The alerts and dashboards ask for the jobs quorate-node, quorate-observer and so on.
  jobLabel: app.kubernetes.io/name
  endpoints:
    - port: http
      interval: 15s
      # A pod's address changes at each restart, and its name stays.
      relabelings:
        - { action: replace, sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance }
{{- end }}
{{- if $monitoring.alerts }}
{{- /* The older names of alerts need the routes of deploy/alertmanager. */}}
{{- $without := list "precharter.yml" }}
{{- /* Where another party runs the submitter, its alerts would say that none leads. */}}
{{- if and (eq .Values.order "etcd") (not .Values.submitter.enabled) }}
{{- $without = append $without "submitter.yml" }}
{{- end }}
{{- $groups := list }}
{{- /* npm packs no link, so the package has copies. */}}
{{- range $path, $_ := .Files.Glob "rules/*.yml" | default (.Files.Glob "packed-rules/*.yml") }}
{{- if not (has (base $path) $without) }}
{{- $groups = concat $groups ($.Files.Get $path | fromYaml).groups }}
{{- end }}
{{- end }}
{{- if not $groups }}
{{- fail "monitoring.alerts: the chart's link `rules` is broken. Install from a checkout, from the npm package, or from `helm package`" }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ .Release.Name }}
  labels: {{ toJson $monitoring.labels }}
spec:
  groups: {{- toYaml $groups | nindent 4 }}
{{- end }}
