{{- $it := dict "root" . "process" "node" }}
{{- $node := .Values.node }}
{{- if eq (int $node.port) (int $node.gossip.port) }}
{{- fail "node.gossip.port: must differ from node.port" }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-node
  labels: {{- include "quorate.labels" $it | nindent 4 }}
data:
  volume.sh: | {{- .Files.Get "volume.sh" | nindent 4 }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-gossip
  labels: {{- include "quorate.labels" $it | nindent 4 }}
  {{- with $node.gossip.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ $node.gossip.serviceType }}
  selector: {{- include "quorate.selector" $it | nindent 4 }}
  # A node needs its peers to become ready.
  publishNotReadyAddresses: true
  ports:
    - { name: gossip, port: {{ $node.gossip.port }}, targetPort: gossip }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}-node
  labels: {{- include "quorate.labels" $it | nindent 4 }}
spec:
  maxUnavailable: {{ $node.maxUnavailable }}
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "quorate.selector" $it | nindent 6 }}
