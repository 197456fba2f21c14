{{- $monitor := .Values.podMonitor | default dict }}
{{- if $monitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {name: {{ .Release.Name }}, labels: {{ include "sluice.labels" (list . "proxy" $monitor.labels) }}}
spec:
  selector: {matchLabels: {app: {{ .Release.Name }}}}
  podMetricsEndpoints:
    - {port: admin, path: /metrics{{ with $monitor.interval }}, interval: {{ . }}{{ end }}}
{{- end }}
{{- if (.Values.prometheusRule).enabled }}
{{- $alerts := .Files.Get "alerts.yaml" | fromYaml }}
{{- /* The job that the operator gives a PodMonitor's targets. Without it, one release's pods would raise or hide another's alerts. */}}
{{- $job := printf "%s/%s" .Release.Namespace .Release.Name }}
{{- range $alerts.groups }}
{{- range .rules }}
{{- $_ := set .labels "namespace" $.Release.Namespace }}
{{- if $monitor.enabled }}
{{- $_ := set .labels "job" $job }}
{{- $_ := set . "expr" (regexReplaceAll `\b(sluice_\w+|up|ALERTS)\b(?:\{([^}]*)\})?` .expr (printf `${1}{job=%q,${2}}` $job) | replace ",}" "}") }}
{{- end }}
{{- end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {name: {{ .Release.Name }}, labels: {{ include "sluice.labels" (list . "proxy" .Values.prometheusRule.labels) }}}
spec: {{- toYaml $alerts | nindent 2 }}
{{- end }}
