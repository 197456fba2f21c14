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
{{- $file := include "sluice.file" . }}
{{- if gt (len $file) 1048576 }}
{{- fail "config is larger than the 1 MiB of a ConfigMap: put tenants and routes into tenantConfigMaps, or add tenants by the API" }}
{{- end }}
{{- /*
Old pods need their own ConfigMap to restart after a bad upgrade. It is a hook, as Helm leaves those of earlier revisions
alone. With "resource-policy: keep" instead, Helm 3 could not roll back to it. earlier-configs.yaml removes them.
*/}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "sluice.configName" . }}
  labels: {{ include "sluice.labels" (list . "proxy") }}
  annotations: {helm.sh/hook: "pre-install,pre-upgrade,pre-rollback", helm.sh/hook-delete-policy: before-hook-creation}
data:
  sluice.yaml: |
    {{- $file | nindent 4 }}
