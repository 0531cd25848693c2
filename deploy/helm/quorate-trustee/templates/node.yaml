{{- $it := dict "root" . "process" "node" }}
{{- $node := .Values.node }}
{{- if eq (int $node.port) (int $node.gossip.port) }}
{{- fail "node.gossip.port: must differ from node.port" }}
{{- end }}
{{- $isBalanced := eq $node.gossip.serviceType "LoadBalancer" }}
{{- if and $node.gossip.loadBalancerSourceRanges (not $isBalanced) }}
{{- fail "node.gossip.loadBalancerSourceRanges: needs the serviceType LoadBalancer" }}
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
  {{- if ne $node.gossip.serviceType "ClusterIP" }}
  # A node shares its handshakes among the callers' addresses, and only Local keeps those.
  externalTrafficPolicy: {{ $node.gossip.externalTrafficPolicy | default (ternary "Local" "Cluster" $isBalanced) }}
  {{- end }}
  {{- with $node.gossip.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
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
