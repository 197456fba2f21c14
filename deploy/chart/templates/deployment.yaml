{{- $several := or (gt (int .Values.replicas) 1) .Values.autoscaling.enabled }}
{{- $cluster := .Values.config.cluster | default dict }}
{{- $redis := (.Values.redis).secret }}
{{- if and (or $several $redis) (not .Values.secret) (not $cluster.secret) }}
{{- fail "secret is missing: pods share one. Make it by: kubectl create secret generic sluice --from-literal=cluster=$(openssl rand -hex 32)" }}
{{- end }}
{{- $secretFile := and .Values.secret (not $cluster.secret) }}
{{- if and $secretFile (not $several) (not $redis) }}
{{- /* A single pod may have a Secret for other keys alone. */}}
{{- with lookup "v1" "Secret" .Release.Namespace .Values.secret }}{{ $secretFile = hasKey (.data | default dict) "cluster" }}{{ end }}
{{- end }}
{{- /* A single pod has peers too, so that it hands what it knows to the pod that replaces it. */}}
{{- $peers := and (not $redis) (or $several (and (or $secretFile $cluster.secret) (not $cluster.peers) (not $cluster.redis))) }}
{{- /* Kubernetes takes a removed "replicas" for 1. So a Deployment that had a number keeps getting its present one. */}}
{{- $live := dict }}
{{- if .Values.autoscaling.enabled }}
{{- $live = lookup "apps/v1" "Deployment" .Release.Namespace .Release.Name }}
{{- if and (lookup "autoscaling/v2" "HorizontalPodAutoscaler" .Release.Namespace .Release.Name) (not (dig "metadata" "annotations" "sluice/replicas" "" $live)) }}{{ $live = dict }}{{ end }}
{{- end }}
{{- $mounts := include "sluice.mounts" . | fromYamlArray }}
{{- $account := .Values.serviceAccount | default dict }}
apiVersion: apps/v1
kind: Deployment
metadata: {name: {{ .Release.Name }}, labels: {{ include "sluice.labels" (list . "proxy") }}{{ if $live }}, annotations: {sluice/replicas: live}{{ end }}}
spec:
  {{- if not .Values.autoscaling.enabled }}
  replicas: {{ .Values.replicas }}
  {{- else if $live }}
  replicas: {{ $live.spec.replicas }}
  {{- end }}
  selector: {matchLabels: {app: {{ .Release.Name }}}}
  strategy: {rollingUpdate: {maxUnavailable: 0, maxSurge: {{ .Values.maxSurge | default "10%" }}}}
  {{- /* "default" would replace 0 too. The values of an earlier chart lack the key. */}}
  {{- $wait := kindIs "invalid" .Values.minReadySeconds | ternary 30 .Values.minReadySeconds | int }}
  minReadySeconds: {{ $wait }}
  progressDeadlineSeconds: {{ add 600 $wait }}   # Kubernetes wants it above minReadySeconds
  template:
    metadata:
      labels: {{ include "sluice.podLabels" (list . "proxy" .Values.podLabels (dict "app" .Release.Name)) }}
      annotations:
        {{- /* Pods that are scraped twice count twice. */}}
        {{- $scrape := dict "prometheus.io/scrape" "true" "prometheus.io/port" "8025" }}
        {{- if (.Values.podMonitor).enabled }}{{ $scrape = dict }}{{ end }}
        {{- range $key, $value := mergeOverwrite $scrape (.Values.podAnnotations | default dict) }}
        {{ $key }}: {{ quote $value }}
        {{- end }}
    spec:
      {{- include "sluice.placement" (list . .Release.Name .Values) }}
      {{- if or $account.name $account.create }}
      serviceAccountName: {{ $account.name | default .Release.Name | quote }}
      {{- end }}
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: {{ include "sluice.stopSeconds" . }}
      securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: sluice
          image: {{ required "image is missing: a registry's name for it, with a tag" .Values.image | quote }}
          env:   # these win over the file
            - {name: SLUICE_SHUTDOWN__DELAY, value: {{ dig "shutdown" "delay" "10s" .Values.config | quote }}}   # balancers learn of a stop while it begins
            {{- if $secretFile }}
            - {name: SLUICE_CLUSTER__SECRET_FILE, value: /run/secrets/sluice/cluster}
            {{- end }}
            {{- if $peers }}
            - {name: SLUICE_CLUSTER__PEERS, value: {{ .Release.Name }}-pods}
            {{- if not $cluster.advertise }}
            - {name: SLUICE_CLUSTER__ADVERTISE, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            {{- end }}
            {{- end }}
            {{- if .Values.config.console }}
            - {name: SLUICE_CONSOLE__ADDRESS, value: "0.0.0.0:8026"}
            {{- end }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: smtp, containerPort: 2525}
            - {name: admin, containerPort: 8025}
            - {name: console, containerPort: 8026}
            {{- if (.Values.relay).enabled }}
            - {name: relay, containerPort: 2526}
            {{- end }}
          {{- if or .Values.tenantConfigMaps .Values.config.provision .Values.config.modules }}
          startupProbe: {httpGet: {path: /livez, port: admin}, periodSeconds: 2, failureThreshold: 150}   # many tenants take time to load, and modules to compile
          {{- end }}
          livenessProbe: {httpGet: {path: /livez, port: admin}}
          # While the last pod of a node stops, it still gets connections until this probe has failed this often.
          readinessProbe: {httpGet: {path: /readyz, port: admin}, periodSeconds: 2, failureThreshold: 15}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: config, mountPath: /etc/sluice}
            {{- if .Values.secret }}
            - {name: secret, mountPath: /run/secrets/sluice}
            {{- end }}
            {{- if .Values.tlsSecret }}
            - {name: tls, mountPath: /run/secrets/tls}
            {{- end }}
            {{- range $mounts }}
            - {name: {{ .volume.name }}, mountPath: {{ quote .path }}}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {name: config, configMap: {name: {{ include "sluice.configName" . }}}}
        {{- if .Values.secret }}
        - {name: secret, secret: {secretName: {{ .Values.secret }}, defaultMode: 0440}}
        {{- end }}
        {{- if .Values.tlsSecret }}
        - {name: tls, secret: {secretName: {{ .Values.tlsSecret }}, defaultMode: 0440}}
        {{- end }}
        {{- range $mounts }}
        - {{ toJson .volume }}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
{{- if $account.create }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: {{ $account.name | default .Release.Name | quote }}, labels: {{ include "sluice.labels" (list . "proxy") }}, annotations: {{ toJson ($account.annotations | default dict) }}}
{{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: {{ .Release.Name }}, labels: {{ include "sluice.labels" (list . "proxy") }}}
spec:
  maxUnavailable: {{ (.Values.podDisruptionBudget).maxUnavailable | default "10%" }}
  selector: {matchLabels: {app: {{ .Release.Name }}}}
