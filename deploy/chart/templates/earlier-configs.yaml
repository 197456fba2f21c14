{{- /* The number of pods that need each ConfigMap. One with 0 is still needed for "kubectl rollout undo". */}}
{{- $pods := dict (include "sluice.configName" .) 0 }}
{{- range $set := (lookup "apps/v1" "ReplicaSet" .Release.Namespace "").items }}
{{- range $set.spec.template.spec.volumes }}
{{- with (.configMap).name }}{{ $_ := set $pods . (add (get $pods .) $set.spec.replicas) }}{{ end }}
{{- end }}
{{- end }}

{{- range (lookup "v1" "ConfigMap" .Release.Namespace "").items }}
{{- $name := .metadata.name }}
{{- $file := dig "data" "sluice.yaml" "" . }}
{{- if and (regexMatch (printf "^%s-config-[0-9a-f]{12}$" (regexQuoteMeta $.Release.Name)) $name) (not (hasKey $pods $name)) }}
---
# Nothing uses this configuration any more. Helm replaces it by this hook, and then deletes the hook.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{ include "sluice.labels" (list $ "proxy") }}
  annotations: {helm.sh/hook: post-upgrade, helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"}
{{- /* Helm's record of a revision holds 1 MiB, packed, so it may have no room for a copy of more than 512 KiB. */}}
{{- else if and (eq $name $.Release.Name) (get $pods $name) $file (le (len $file) 524288) }}
---
# Pods of a chart before 1.9.0 still need this configuration. Helm would delete it if it were left out.
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ $name }}, labels: {{ include "sluice.labels" (list $ "proxy") }}}
data: {{- toYaml .data | nindent 2 }}
{{- end }}
{{- end }}
