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
{{- if and (.Values.llm).url (.Values.llm).secret }}{{ $secrets = append $secrets (list "llm" .Values.llm.secret (list "key")) }}{{ end }}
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
{{- if (.Values.llm).url }}
{{- if not .Values.llm.model }}{{ fail "llm.model is missing: the name of a model that the server has" }}{{ end }}
{{- $llm := pick .Values.llm "url" "model" "send" }}
{{- if .Values.llm.secret }}{{ $_ := set $llm "key" "${file:/run/secrets/llm/key}" }}{{ end }}
{{- range $key, $value := $llm }}
{{- if $value }}
{{- if hasKey ($config.llm | default dict) $key }}{{ fail (printf "config.llm.%s comes from the value llm: set only one of them" $key) }}{{ end }}
{{- $_ := set $config "llm" (set ($config.llm | default dict) $key $value) }}
{{- end }}
{{- end }}
{{- else if and ($config.llm).url (or (.Values.llm).model (.Values.llm).send (.Values.llm).secret) }}
{{- fail "llm.url is missing: the other values of llm do not apply to config.llm.url" }}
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

{{- /* The text of sluice.yaml. */}}
{{- define "sluice.file" }}
{{- $relay := .Values.relay | default dict -}}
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
{{- include "sluice.config" . | nindent 0 }}
{{- end }}

{{- /*
The name of the ConfigMap with that text. Any change to the ConfigMap gives a new name, and so replaces the pods.
Names with 12 digits belong to the hooks that chart 1.9.0 leaves behind, which Helm refuses to take over.
*/}}
{{- define "sluice.configName" }}
{{- .Release.Name }}-config-{{ print (include "sluice.file" .) (include "sluice.labels" (list . "proxy")) | sha256sum | trunc 10 }}
{{- end }}

{{- /* The labels of a pod, from the chart's context, a component and further labels. Selectors use only "app", as they cannot be changed. */}}
{{- define "sluice.podLabels" }}
{{- $root := index . 0 }}
{{- $labels := dict "app.kubernetes.io/name" "sluice" "app.kubernetes.io/instance" $root.Release.Name "app.kubernetes.io/component" (index . 1) }}
{{- $tag := regexFind `:[\w.-]+$` ($root.Values.image | default "" | splitList "@" | first) | trunc 64 | trimAll ":_.-" }}
{{- if and $tag (eq (index . 1) "proxy") }}{{ $_ := set $labels "app.kubernetes.io/version" $tag }}{{ end }}
{{- range prepend (slice . 2) $root.Values.commonLabels }}{{ range $key, $value := . }}{{ $_ := set $labels $key $value }}{{ end }}{{ end }}
{{- toJson $labels }}
{{- end }}

{{- /* The labels of any other object, from the same arguments. */}}
{{- define "sluice.labels" }}
{{- $root := index . 0 }}
{{- $chart := printf "%s-%s" $root.Chart.Name $root.Chart.Version | replace "+" "_" | trunc 63 | trimAll "_.-" }}
{{- merge (dict "app.kubernetes.io/managed-by" $root.Release.Service "helm.sh/chart" $chart) (include "sluice.podLabels" . | fromJson) | toJson }}
{{- end }}

{{- /* Where pods run, from the chart's context, their label "app", and the values that have their nodeSelector, tolerations and affinity. */}}
{{- define "sluice.placement" }}
{{- $root := index . 0 }}
{{- $spec := merge (pick (index . 2) "nodeSelector" "tolerations" "affinity") (pick $root.Values "imagePullSecrets" "priorityClassName") | deepCopy }}
{{- /* Count only pods of the same version. Otherwise an upgrade puts all new pods on the nodes without old ones. */}}
{{- $own := dict "labelSelector" (dict "matchLabels" (dict "app" (index . 1))) "matchLabelKeys" (list "pod-template-hash") }}
{{- $constraints := $root.Values.topologySpreadConstraints }}
{{- if not $constraints }}
{{- $constraints = list (dict "topologyKey" "kubernetes.io/hostname") (dict "topologyKey" "topology.kubernetes.io/zone") }}
{{- /* The scheduler applies neither constraint to nodes without a zone. Anti-affinity keeps pods apart there. */}}
{{- $term := merge (dict "topologyKey" "kubernetes.io/hostname") $own }}
{{- if semverCompare "<1.31.0-0" $root.Capabilities.KubeVersion.Version }}{{ $term = omit $term "matchLabelKeys" }}{{ end }}
{{- $affinity := $spec.affinity | default dict }}
{{- $apart := $affinity.podAntiAffinity | default dict }}
{{- $terms := append ($apart.preferredDuringSchedulingIgnoredDuringExecution | default list) (dict "weight" 1 "podAffinityTerm" $term) }}
{{- $_ := set $spec "affinity" (set $affinity "podAntiAffinity" (set $apart "preferredDuringSchedulingIgnoredDuringExecution" $terms)) }}
{{- end }}
{{- range $key, $value := $spec }}
{{- if $value }}
      {{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
      topologySpreadConstraints:
{{- range $constraints }}
        - {{ merge (deepCopy .) (dict "maxSkew" 1 "whenUnsatisfiable" "ScheduleAnyway") (ternary dict $own (hasKey . "labelSelector")) | toJson }}
{{- end }}
{{- end }}

{{- /* The type and addresses of a Service for mail, from the value service or relay.service. Fields that its type may not have are left out. */}}
{{- define "sluice.service" }}
{{- $type := .type | default "ClusterIP" }}
  type: {{ $type }}
  {{- if ne $type "ClusterIP" }}
  externalTrafficPolicy: Local   # otherwise strangers appear with a node's address
  {{- end }}
  {{- $keys := list "ipFamilyPolicy" "ipFamilies" }}
  {{- if eq $type "LoadBalancer" }}{{ $keys = concat $keys (list "loadBalancerClass" "loadBalancerIP") }}{{ end }}
  {{- /* Not left out, as that would open what was meant to be closed. The API server rejects it on other types. */}}
  {{- range $key := append $keys "loadBalancerSourceRanges" }}
  {{- with index $ $key }}
  {{ $key }}: {{ toJson . }}
  {{- end }}
  {{- end }}
{{- end }}

{{- /* The nodePort of such a Service's port. */}}
{{- define "sluice.nodePort" }}
{{- if and .nodePort (ne (.type | default "ClusterIP") "ClusterIP") }}, nodePort: {{ int .nodePort }}{{ end }}
{{- end }}

{{- /* The host on which the listener behind such a Service listens. 0.0.0.0 is IPv4 alone; no host is both families. */}}
{{- define "sluice.listenHost" }}
{{- if not (or (hasSuffix "DualStack" (.ipFamilyPolicy | default "")) (has "IPv6" (.ipFamilies | default list))) }}0.0.0.0{{ end }}
{{- end }}

{{- /* The seconds that a stop may take: the three times of shutdown, and 25 for handing over what the pod knows. */}}
{{- define "sluice.stopSeconds" }}
{{- $units := dict "ms" 0.001 "s" 1 "m" 60 "h" 3600 "d" 86400 }}
{{- $seconds := 25 }}
{{- range $key, $default := dict "delay" "10s" "grace" "30s" "commit" "25s" }}
{{- $time := dig "shutdown" $key $default $.Values.config | toString }}
{{- range $.Values.extraEnv }}{{ if and .value (eq .name (print "SLUICE_SHUTDOWN__" (upper $key))) }}{{ $time = toString .value }}{{ end }}{{ end }}
{{- /* Only the pod can resolve a reference such as ${env:NAME}. */}}
{{- if not (regexMatch "^[+0-9.]" $time) }}{{ $time = $default }}{{ end }}
{{- range regexFindAll "[0-9.]+(ms|[smhd])" $time -1 }}
{{- $seconds = addf $seconds (mulf (regexFind "[0-9.]+" .) (get $units (regexFind "[a-z]+" .))) }}
{{- end }}
{{- end }}
{{- ceil $seconds | int }}
{{- end }}
