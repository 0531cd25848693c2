{{- /* A StatefulSet's name leaves 52 characters, and a Service's must begin with a letter. */}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,41}$" .Release.Name) }}
{{- fail "the release's name must begin with a letter, and have at most 42 letters, digits or hyphens" }}
{{- end }}
{{- $commands := dict "observer" (list "observe") "submitter" (list "submitter") "relay" (list "relay" "--follow") }}
{{- $secrets := dict }}
{{- range $process := include "quorate.processes" . | splitList " " }}
{{- $it := dict "root" $ "process" $process }}
{{- $own := get $.Values $process }}
{{- $name := printf "%s-%s" $.Release.Name $process }}
{{- $scheme := include "quorate.scheme" $it }}
{{- if and $own.https (ne $process "submitter") }}
{{- fail (printf "%s.https: only the submitter serves HTTPS" $process) }}
{{- end }}
{{- $secret := $own.secret | default $name }}
{{- if hasKey $secrets $secret }}
{{- fail (printf "%s.secret: it would read the keys of the %s. Give it a Secret of its own" $process (get $secrets $secret)) }}
{{- end }}
{{- $_ := set $secrets $secret $process }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}
  labels: {{- include "quorate.labels" $it | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
spec:
  accessModes: [{{ $own.volume.accessMode }}]
  {{- with $own.volume.storageClass }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources: { requests: { storage: {{ $own.volume.size }} } }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels:
    {{- include "quorate.labels" $it | nindent 4 }}
spec:
  selector: {{- include "quorate.selector" $it | nindent 4 }}
  # A process that is not ready says why, in its answers and its metrics.
  publishNotReadyAddresses: true
  ports:
    - { name: {{ $scheme }}, port: {{ $own.port }}, targetPort: http }
---
# Unlike a Deployment, it starts no second pod while the first may still run.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "quorate.labels" $it | nindent 4 }}
spec:
  replicas: 1
  serviceName: {{ $name }}
  # An upgrade must also replace a pod that is not ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "quorate.selector" $it | nindent 6 }}
  template:
    metadata:
      labels: {{- include "quorate.labels" $it | nindent 8 }}
      {{- with $own.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # The pod's pause container is then the init process.
      shareProcessNamespace: true
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      dnsConfig:
        options: [{ name: timeout, value: "1" }, { name: attempts, value: "2" }]
      {{- with $.Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      {{- range $key, $value := pick $own "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
      {{- if $value }}
      {{ $key }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      {{- if eq $process "node" }}
      initContainers:
        - name: volume
          command: [sh, /chart/volume.sh, wait]
          {{- include "quorate.container" $it | nindent 10 }}
      {{- end }}
      containers:
        - name: {{ $process }}
          {{- if eq $process "node" }}
          command: [sh, /chart/volume.sh, run, quorate, node]
          {{- else }}
          command: {{ prepend (get $commands $process) "quorate" | toJson }}
          {{- end }}
          {{- include "quorate.container" $it | nindent 10 }}
          ports:
            - { name: http, containerPort: {{ $own.port }} }
            {{- if eq $process "node" }}
            - { name: gossip, containerPort: {{ $own.gossip.port }} }
            {{- end }}
          # Rebuilding the index of a long journal comes before the first answer.
          startupProbe:
            httpGet: { path: /health, port: http, scheme: {{ upper $scheme }} }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 360
          # Never /ready: a restart does not help a process that waits for etcd or the other trustees.
          # Patient: a node that lacks CPU answers late, and a restart would add to its work.
          livenessProbe:
            httpGet: { path: /health, port: http, scheme: {{ upper $scheme }} }
            periodSeconds: 60
            timeoutSeconds: 60
            failureThreshold: 10
          readinessProbe:
            httpGet: { path: /ready, port: http, scheme: {{ upper $scheme }} }
            periodSeconds: 10
            timeoutSeconds: 5
      volumes:
        # Mode 0440: a key that others can read is refused.
        - { name: config, secret: { secretName: {{ quote $secret }}, defaultMode: 288 } }
        - { name: data, persistentVolumeClaim: { claimName: {{ $name }} } }
        - { name: tmp, emptyDir: { sizeLimit: 1Gi } }
        {{- if eq $process "node" }}
        - { name: chart, configMap: { name: {{ $name }} } }
        {{- end }}
{{- end }}
