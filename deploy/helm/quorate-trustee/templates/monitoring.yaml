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
    {{- $hasHttps := and .Values.submitter.enabled .Values.submitter.https }}
    {{- range $scheme := $hasHttps | default false | ternary (list "http" "https") (list "http") }}
    - port: {{ $scheme }}
      {{- if eq $scheme "https" }}
      scheme: https
      # The certificate does not name the pod's address. No token is sent, and metrics hold no secret.
      tlsConfig: { insecureSkipVerify: true }
      {{- end }}
      interval: 15s
      # A pod's address changes at each restart, and its name stays.
      relabelings:
        - { action: replace, sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance }
        - action: replace
          targetLabel: quorate_cluster
          replacement: {{ $monitoring.cluster | default (printf "%s/%s" $.Release.Namespace $.Release.Name) | quote }}
        {{- if and (eq $.Values.order "etcd") (not $.Values.submitter.enabled) }}
        # Without this label, SubmissionsStuck would say that no submitter leads.
        - { action: replace, targetLabel: quorate_submitter, replacement: elsewhere }
        {{- end }}
    {{- end }}
{{- end }}
{{- if $monitoring.alerts }}
{{- $groups := list }}
{{- /* npm packs no link, so the package has copies. */}}
{{- range $path, $_ := .Files.Glob "rules/*.yml" | default (.Files.Glob "packed-rules/*.yml") }}
{{- $groups = concat $groups ($.Files.Get $path | fromYaml).groups }}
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
