apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  annotations: {{- toYaml .Values.service.annotations | nindent 4 }}
spec:
  type: {{ .Values.service.type }}
  {{- if ne .Values.service.type "ClusterIP" }}
  externalTrafficPolicy: Local   # otherwise senders appear with a node's address
  {{- end }}
  selector: {app: {{ .Release.Name }}}
  ports:
    - {name: smtp, port: 25, targetPort: smtp}
---
# For the pods to find each other, from before they are ready.
apiVersion: v1
kind: Service
metadata: {name: {{ .Release.Name }}-pods}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: {{ .Release.Name }}}
  ports:
    - {name: cluster, port: 7946, protocol: TCP}
    - {name: cluster-udp, port: 7946, protocol: UDP}
    - {name: cluster-streams, port: 7947, protocol: TCP}
{{- if .Values.config.console }}
---
# For the Ingress that config.console.url leads to.
apiVersion: v1
kind: Service
metadata: {name: {{ .Release.Name }}-console}
spec:
  selector: {app: {{ .Release.Name }}}
  ports:
    - {name: http, port: 80, targetPort: console}
{{- end }}
{{- if (.Values.relay).enabled }}
{{- $service := .Values.relay.service | default dict }}
{{- $type := $service.type | default "ClusterIP" }}
---
# For your mail servers. It is apart from the MX's Service, which the whole Internet reaches.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-relay
  annotations: {{ toJson ($service.annotations | default dict) }}
spec:
  type: {{ $type }}
  {{- if ne $type "ClusterIP" }}
  externalTrafficPolicy: Local   # otherwise a stranger appears with a node's address, which a client's networks may include
  {{- end }}
  {{- with $service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector: {app: {{ .Release.Name }}}
  ports:
    - {name: relay, port: {{ $service.port | default 25 }}, targetPort: relay}
{{- end }}
