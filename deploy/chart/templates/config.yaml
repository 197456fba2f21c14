{{- if not .Values.config.hostname }}{{ fail "config.hostname is missing: the name of this service, as the MX record has it" }}{{ end }}
{{- if not (or .Values.config.routes .Values.tenantConfigMaps) }}{{ fail "config.routes is missing: your domains and the mail servers that take their mail" }}{{ end }}
{{- range list "listeners" "admin" }}{{ if hasKey $.Values.config . }}{{ fail (printf "config.%s comes from the chart" .) }}{{ end }}{{ end }}
{{- if and .Values.proxyProtocol.enabled (not .Values.proxyProtocol.trustedCIDRs) }}
{{- fail "proxyProtocol.trustedCIDRs is missing: only your balancer may say who a sender is" }}
{{- end }}
{{- $relay := .Values.relay | default dict }}
{{- if and $relay.enabled (not (.Values.config.relay).clients) (not .Values.config.provision) }}
{{- fail "config.relay.clients is missing: the mail servers that may send" }}
{{- end }}
{{- if and ($relay.proxyProtocol).enabled (not ($relay.proxyProtocol).trustedCIDRs) }}
{{- fail "relay.proxyProtocol.trustedCIDRs is missing: only your balancer may say who a client is" }}
{{- end }}
{{- $config := include "sluice.config" . }}
{{- if gt (len $config) 1048576 }}
{{- fail "config is larger than the 1 MiB of a ConfigMap: put tenants and routes into tenantConfigMaps, or add tenants by the API" }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ .Release.Name }}, labels: {{ include "sluice.labels" (list . "proxy") }}}
data:
  sluice.yaml: |
    listeners:
      - address: "{{ include "sluice.listenHost" .Values.service }}:2525"
        {{- if .Values.proxyProtocol.enabled }}
        proxy_protocol: {trusted: {{ toJson .Values.proxyProtocol.trustedCIDRs }}}
        {{- end }}
        {{- if .Values.tlsSecret }}
        tls: {cert: /run/secrets/tls/tls.crt, key: /run/secrets/tls/tls.key}
        {{- end }}
      {{- if $relay.enabled }}
      - address: "{{ include "sluice.listenHost" ($relay.service | default dict) }}:2526"
        name: relay
        relay: true
        {{- if ($relay.proxyProtocol).enabled }}
        proxy_protocol: {trusted: {{ toJson $relay.proxyProtocol.trustedCIDRs }}}
        {{- end }}
        {{- if $relay.tlsSecret }}
        tls: {cert: /run/secrets/relay-tls/tls.crt, key: /run/secrets/relay-tls/tls.key}
        {{- else if .Values.tlsSecret }}
        tls: {cert: /run/secrets/tls/tls.crt, key: /run/secrets/tls/tls.key}
        {{- end }}
      {{- end }}
    admin: {address: "0.0.0.0:8025"}
    {{- if and .Values.clamd.enabled (not .Values.config.antivirus) }}
    antivirus: {engines: [{name: clamav, address: "{{ .Release.Name }}-clamd:3310", in_memory: true}]}
    {{- end }}
    {{- $config | nindent 4 }}
