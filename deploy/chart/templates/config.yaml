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
{{- $name := include "sluice.configName" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{ include "sluice.labels" (list . "proxy") }}
  annotations: {argocd.argoproj.io/sync-options: PruneLast=true}   # old pods keep theirs until the new pods are healthy
data:
  sluice.yaml: |
    {{- $file | nindent 4 }}

{{- /*
Old pods need their ConfigMap to restart after a bad upgrade, and Helm deletes what a revision leaves out. So it is rendered
once more. With "resource-policy: keep" instead, Helm 3 could not roll back to it.
*/}}
{{- $previous := dict }}
{{- $ownNames := printf "^%s(-config-[0-9a-f]{10})?$" (regexQuoteMeta .Release.Name) }}
{{- range lookup "apps/v1" "Deployment" .Release.Namespace .Release.Name | dig "spec" "template" "spec" "volumes" list }}
{{- $mounted := dig "configMap" "name" "" . }}
{{- if and (eq .name "config") (ne $mounted $name) (regexMatch $ownNames $mounted) }}
{{- $previous = lookup "v1" "ConfigMap" $.Release.Namespace $mounted }}
{{- end }}
{{- end }}
{{- /* Helm refuses an object that it does not own. Its record of a revision holds 1 MiB, packed, so a large copy may not fit. */}}
{{- $isOwned := eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $previous) .Release.Name }}
{{- if and $isOwned (le (dig "data" "sluice.yaml" "" $previous | len) 524288) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $previous.metadata.name }}
  {{- /* The copy has passed a post-renderer already. Its own component keeps it from being patched twice. */}}
  labels: {{ merge (dict "app.kubernetes.io/component" "previous-config") $previous.metadata.labels | toJson }}
  annotations: {{ toJson $previous.metadata.annotations }}
{{ pick $previous "data" "binaryData" "immutable" | toYaml }}
{{- end }}
