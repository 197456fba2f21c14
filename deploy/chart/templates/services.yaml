apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "sluice.labels" (list . "proxy") }}
  annotations: {{- toYaml .Values.service.annotations | nindent 4 }}
spec:
  {{- include "sluice.service" .Values.service }}
  selector: {app: {{ .Release.Name }}}
  ports:
    - {name: smtp, port: 25, targetPort: smtp{{ include "sluice.nodePort" .Values.service }}}
---
# For the pods to find each other, and Prometheus to find them, from before they are ready.
apiVersion: v1
kind: Service
metadata: {name: {{ .Release.Name }}-pods, labels: {{ include "sluice.labels" (list . "proxy") }}}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: {{ .Release.Name }}}
  ports:
    - {name: cluster, port: 7946, protocol: TCP}
    - {name: cluster-udp, port: 7946, protocol: UDP}
    - {name: cluster-streams, port: 7947, protocol: TCP}
    - {name: admin, port: 8025, targetPort: admin}
{{- if .Values.config.console }}
---
# For the Ingress that config.console.url leads to.
apiVersion: v1
kind: Service
metadata: {name: {{ .Release.Name }}-console, labels: {{ include "sluice.labels" (list . "proxy") }}}
spec:
  selector: {app: {{ .Release.Name }}}
  ports:
    - {name: http, port: 80, targetPort: console}
{{- end }}
{{- if (.Values.relay).enabled }}
{{- $service := .Values.relay.service | default dict }}
---
# For your mail servers. It is apart from the MX's Service, which the whole Internet reaches.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-relay
  labels: {{ include "sluice.labels" (list . "proxy") }}
  annotations: {{ toJson ($service.annotations | default dict) }}
spec:
  {{- include "sluice.service" $service }}
  selector: {app: {{ .Release.Name }}}
  ports:
    - {name: relay, port: {{ $service.port | default 25 }}, targetPort: relay{{ include "sluice.nodePort" $service }}}
{{- end }}
