{{- if .Values.clamd.enabled }}
{{- /* "helm upgrade --reuse-values" brings the default of earlier charts: the image's script, which outlives clamd. */}}
{{- $command := .Values.clamd.command | default list }}
{{- if eq (join " " $command) "/init-unprivileged" }}{{ $command = list }}{{ end }}
{{- $resources := .Values.clamd.resources | default (dict "requests" (dict "memory" "2Gi") "limits" (dict "memory" "4Gi")) }}
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ .Release.Name }}-clamd, labels: {{ include "sluice.labels" (list . "clamd") }}}
data:
  clamd.conf: |
    {{- .Files.Get "clamd.conf" | replace "TCPAddr 127.0.0.1\n" "" | replace "/run/clamav/clamd.ctl" "/tmp/clamd.sock" | nindent 4 }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: {{ .Release.Name }}-clamd, labels: {{ include "sluice.labels" (list . "clamd") }}}
spec:
  replicas: {{ .Values.clamd.replicas | default 2 }}   # mail is deferred while none answers
  strategy: {rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
  selector: {matchLabels: {app: {{ .Release.Name }}-clamd}}
  template:
    metadata: {labels: {{ include "sluice.podLabels" (list . "clamd" (dict "app" (print .Release.Name "-clamd"))) }}}
    spec:
      {{- include "sluice.placement" (list . (print .Release.Name "-clamd") .Values.clamd) }}
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: {{ .Values.clamd.user | default (contains "debian" .Values.clamd.image | ternary 1000 100) | int }}, seccompProfile: {type: RuntimeDefault}}
      {{- if not $command }}
      initContainers:
        - name: signatures   # begins with those of the image, as ClamAV limits whole downloads for each address
          image: {{ .Values.clamd.image | quote }}
          command: [sh, -c, "test -e /signatures/freshclam.dat || cp /var/lib/clamav/*.c[lv]d* /signatures || true"]   # an image may have none
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          resources: {{ toJson $resources }}
          volumeMounts: [{name: signatures, mountPath: /signatures}]
      {{- end }}
      containers:
        - name: clamd
          image: {{ .Values.clamd.image | quote }}
          {{- if $command }}
          command: {{ toJson $command }}
          env: [{name: FRESHCLAM_CHECKS, value: "12"}]   # a day, if the command runs the image's script
          {{- else }}
          command:
            - sh
            - -c
            - |
              freshclam --stdout   # if it fails, older signatures will do
              while sleep 7200; do freshclam --stdout; done &   # nothing would restart its daemon
              exec clamd --config-file=/etc/clamav/clamd.conf
          {{- end }}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          ports: [{name: clamd, containerPort: 3310}]
          startupProbe: {tcpSocket: {port: clamd}, periodSeconds: 10, failureThreshold: 180}   # a whole download can be slow
          livenessProbe: {tcpSocket: {port: clamd}, periodSeconds: 10, failureThreshold: 6}
          readinessProbe: {tcpSocket: {port: clamd}}
          resources: {{ toJson $resources }}
          volumeMounts:
            - {name: config, mountPath: /etc/clamav/clamd.conf, subPath: clamd.conf}
            - {name: signatures, mountPath: /var/lib/clamav}
            - {name: log, mountPath: /var/log/clamav}
            - {name: messages, mountPath: /tmp}
            - {name: messages, mountPath: /run/clamav-scan}   # for a clamd.conf of earlier charts
      volumes:
        - {name: config, configMap: {name: {{ .Release.Name }}-clamd}}
        - {name: signatures, emptyDir: {}}
        - {name: log, emptyDir: {}}   # freshclam's
        - {name: messages, emptyDir: {medium: Memory, sizeLimit: 1Gi}}   # clamd writes each one to a file
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: {{ .Release.Name }}-clamd, labels: {{ include "sluice.labels" (list . "clamd") }}}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: {{ .Release.Name }}-clamd}}
---
apiVersion: v1
kind: Service
metadata: {name: {{ .Release.Name }}-clamd, labels: {{ include "sluice.labels" (list . "clamd") }}}
spec:
  selector: {app: {{ .Release.Name }}-clamd}
  ports: [{name: clamd, port: 3310}]
{{- end }}
