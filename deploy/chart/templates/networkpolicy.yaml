{{- if (.Values.networkPolicy).enabled }}
{{- $from := .Values.networkPolicy }}
{{- if and (.Values.relay).enabled (not $from.relay) }}{{ fail "networkPolicy.relay is missing: where your mail servers connect from" }}{{ end }}
{{- if and (.Values.config.console).url (not $from.console) }}{{ fail "networkPolicy.console is missing: the pods of your Ingress" }}{{ end }}
{{- if and (.Values.podMonitor).enabled (not $from.admin) }}{{ fail "networkPolicy.admin is missing: the pods of Prometheus" }}{{ end }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: {{ .Release.Name }}, labels: {{ include "sluice.labels" (list . "proxy") }}}
spec:
  podSelector: {matchLabels: {app: {{ .Release.Name }}}}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 2525}]
    - ports: [{port: 7946}, {port: 7946, protocol: UDP}, {port: 7947}]
      from: [{podSelector: {matchLabels: {app: {{ .Release.Name }}}}}]
    {{- range $name, $port := dict "relay" 2526 "admin" 8025 "console" 8026 }}
    {{- /* A rule with an empty "from" would admit everybody. */}}
    {{- with index $from $name }}
    - ports: [{port: {{ $port }}}]
      from: {{ toJson . }}
    {{- end }}
    {{- end }}
{{- if .Values.clamd.enabled }}
---
# clamd has no password.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: {{ .Release.Name }}-clamd, labels: {{ include "sluice.labels" (list . "clamd") }}}
spec:
  podSelector: {matchLabels: {app: {{ .Release.Name }}-clamd}}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 3310}]
      from: [{podSelector: {matchLabels: {app: {{ .Release.Name }}}}}]
{{- end }}
{{- end }}
