{{- /* Newer values are read as (.Values.a).b: "helm upgrade --reuse-values" does not add their defaults. */}}

{{- /* The Secrets and ConfigMaps that values name, besides secret and tlsSecret: where each is mounted, and its volume. */}}
{{- define "sluice.mounts" }}
{{- $secrets := list }}
{{- with .Values.redis }}
{{- if .secret }}{{ $secrets = append $secrets (list "redis" .secret (list (.key | default "url"))) }}{{ end }}
{{- if .caSecret }}{{ $secrets = append $secrets (list "redis-ca" .caSecret (list "ca.crt")) }}{{ end }}
{{- if .clientCertSecret }}{{ $secrets = append $secrets (list "redis-client" .clientCertSecret (list "tls.crt" "tls.key")) }}{{ end }}
{{- end }}
{{- range $i, $store := .Values.stores }}
{{- if .secret }}{{ $secrets = append $secrets (list (print "store-" $i) .secret (list "access_key" "secret_key")) }}{{ end }}
{{- if .caSecret }}{{ $secrets = append $secrets (list (print "store-ca-" $i) .caSecret (list "ca.crt")) }}{{ end }}
{{- end }}
{{- if (.Values.vault).secret }}{{ $secrets = append $secrets (list "vault" .Values.vault.secret (.Values.vault.keys | default (list "key"))) }}{{ end }}
{{- if and (.Values.relay).enabled (.Values.relay).tlsSecret }}{{ $secrets = append $secrets (list "relay-tls" .Values.relay.tlsSecret (list "tls.crt" "tls.key")) }}{{ end }}
{{- range $secrets }}
- path: /run/secrets/{{ index . 0 }}
  volume: {name: {{ index . 0 }}, secret: {secretName: {{ index . 1 | quote }}, defaultMode: 0440, items: [{{ range index . 2 }}{key: {{ quote . }}, path: {{ quote . }}}, {{ end }}]}}
{{- end }}
{{- range $i, $name := .Values.extraSecrets }}
- path: /run/secrets/extra/{{ $name }}
  volume: {name: extra-secret-{{ $i }}, secret: {secretName: {{ quote $name }}, defaultMode: 0440}}
{{- end }}
{{- range $i, $name := .Values.tenantConfigMaps }}
- path: /etc/sluice-tenants/{{ $name }}
  volume: {name: tenants-{{ $i }}, configMap: {name: {{ quote $name }}}}
{{- end }}
{{- end }}

{{- /* config, with the keys that name what sluice.mounts mounts. */}}
{{- define "sluice.config" }}
{{- $config := deepCopy .Values.config }}
{{- $cluster := dict }}
{{- with .Values.redis }}
{{- if .secret }}{{ $_ := set $cluster "redis" (printf "${file:/run/secrets/redis/%s}" (.key | default "url")) }}
{{- else if or .caSecret .clientCertSecret }}{{ fail "redis.secret is missing: a Secret with the URL of Redis" }}{{ end }}
{{- if .caSecret }}{{ $_ := set $cluster "redis_ca" "/run/secrets/redis-ca/ca.crt" }}{{ end }}
{{- if .clientCertSecret }}{{ $_ := set $cluster "redis_client_cert" (dict "cert" "/run/secrets/redis-client/tls.crt" "key" "/run/secrets/redis-client/tls.key") }}{{ end }}
{{- end }}
{{- range $key, $value := $cluster }}
{{- if hasKey ($config.cluster | default dict) $key }}{{ fail (printf "config.cluster.%s comes from the value redis: set only one of them" $key) }}{{ end }}
{{- $_ := set $config "cluster" (set ($config.cluster | default dict) $key $value) }}
{{- end }}
{{- range $i, $store := .Values.stores }}
{{- $item := omit $store "secret" "caSecret" }}
{{- if .secret }}{{ range list "access_key" "secret_key" }}{{ $_ := set $item . (printf "${file:/run/secrets/store-%d/%s}" $i .) }}{{ end }}
{{- else if ne (toString .credentials) "role" }}{{ fail (printf "stores[%d].secret is missing: a Secret with access_key and secret_key, unless credentials is role" $i) }}{{ end }}
{{- if .caSecret }}{{ $_ := set $item "ca" (printf "/run/secrets/store-ca-%d/ca.crt" $i) }}{{ end }}
{{- $_ := set $config "stores" (append ($config.stores | default list) $item) }}
{{- end }}
{{- if (.Values.vault).secret }}
{{- if ($config.vault).key }}{{ fail "config.vault.key comes from the value vault: set only one of them" }}{{ end }}
{{- if not $config.stores }}{{ fail "stores is missing: the vault keeps mail there" }}{{ end }}
{{- $keys := list }}
{{- range .Values.vault.keys | default (list "key") }}{{ $keys = append $keys (printf "${file:/run/secrets/vault/%s}" .) }}{{ end }}
{{- $_ := set $config "vault" (set ($config.vault | default dict) "key" $keys) }}
{{- end }}
{{- if and .Values.stores (not ($config.console).secret) }}
{{- if not .Values.secret }}{{ fail "secret is missing: its key console encrypts what the stores keep" }}{{ end }}
{{- $_ := set $config "console" (set ($config.console | default dict) "secret" "${file:/run/secrets/sluice/console}") }}
{{- end }}
{{- range .Values.tenantConfigMaps }}
{{- $_ := set $config "tenant_folders" (append ($config.tenant_folders | default list) (print "/etc/sluice-tenants/" .)) }}
{{- end }}
{{- toYaml $config }}
{{- end }}

{{- /* Of the values given, those that a pod's spec takes as they are; or nothing. */}}
{{- define "sluice.placement" }}
{{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
{{- with index $ $key }}
      {{ $key }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}
