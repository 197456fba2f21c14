{{- $scaling := .Values.autoscaling }}
{{- if $scaling.enabled }}
{{- if gt (int .Values.replicas) (int $scaling.maxReplicas) }}
{{- fail (printf "autoscaling.maxReplicas is %d, and must be at least replicas, %d" (int $scaling.maxReplicas) (int .Values.replicas)) }}
{{- end }}
{{- /* An autoscaler that cannot read one of its metrics never removes a pod. So each is there only if it can work. */}}
{{- $resources := .Values.resources | default dict }}
{{- $cpu := 0 }}
{{- if or ($resources.requests).cpu ($resources.limits).cpu }}{{ $cpu = dig "cpu" 80 $scaling | int }}{{ end }}
{{- $adapter := or (.Capabilities.APIVersions.Has "custom.metrics.k8s.io/v1beta1") (.Capabilities.APIVersions.Has "custom.metrics.k8s.io/v1beta2") }}
{{- $sessions := dig "sessions" (ternary 10000 0 (or $adapter (not $cpu))) $scaling | int }}
{{- if not (or $cpu $sessions) }}{{ fail "autoscaling has no target: set autoscaling.sessions, or autoscaling.cpu and resources.requests.cpu" }}{{ end }}
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: {{ .Release.Name }}, labels: {{ include "sluice.labels" (list . "proxy") }}}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: {{ .Release.Name }}}
  minReplicas: {{ .Values.replicas }}
  maxReplicas: {{ $scaling.maxReplicas }}
  metrics:
    {{- if $sessions }}
    - type: Pods
      pods: {metric: {name: sluice_sessions_active}, target: {type: AverageValue, averageValue: "{{ $sessions }}"}}
    {{- end }}
    {{- if $cpu }}
    - type: Resource
      resource: {name: cpu, target: {type: Utilization, averageUtilization: {{ $cpu }}}}
    {{- end }}
{{- end }}
