# docs/kubernetes.md explains these. Values without a default are required.

# The image in your registry, with its tag.
image: ""

# The program's own settings, see docs/reference/config.md: at least hostname and
# routes. The chart adds addresses to listen on, shutdown.delay and the pods' addresses.
config: {}

replicas: 2

# How many pods an upgrade adds at a time, and how many a drain of nodes may stop: a number, or a
# percentage, which is rounded up. Without Redis, some pod has to stay, as it has the state.
maxSurge: 10%
podDisruptionBudget:
  maxUnavailable: 10%

# How long a new pod has to be ready before an old one stops. Your load balancer must find it in that time.
minReadySeconds: 30

# For all objects and pods.
commonLabels: {}

# A Secret. Each of its keys becomes a file in /run/secrets/sluice. "cluster" is the secret
# that all pods share, "console" the one that encrypts the stores.
# Use your own keys in config as ${file:/run/secrets/sluice/KEY}.
secret: ""

# A Secret of type kubernetes.io/tls, such as cert-manager creates. With it STARTTLS is offered.
tlsSecret: ""

# Further Secrets, by name. Use their keys as ${file:/run/secrets/extra/NAME/KEY}.
extraSecrets: []

# ConfigMaps of your own, by name, whose keys *.yaml have further tenants and routes.
tenantConfigMaps: []

# Buckets. An item has the keys of one in config.stores, and in place of those that name files:
#   secret     a Secret with access_key and secret_key
#   caSecret   a Secret with ca.crt, for a private certificate authority
stores: []

# With a Redis, pods share their data there and have no peers.
redis:
  secret: ""             # a Secret with its URL
  key: url               # the URL's key in that Secret
  caSecret: ""           # a Secret with ca.crt
  clientCertSecret: ""   # a Secret with tls.crt and tls.key

vault:
  secret: ""    # a Secret with what "sluice vault key" prints
  keys: [key]   # the keys in that Secret: the first seals, all open

# A language model that reads excerpts of strangers' mail, see docs/language-model.md. Its other keys go into config.llm.
# The chart does not test it: run "sluice llm test" in a pod.
llm:
  url: ""      # such as http://ollama.models.svc:11434/v1; unset: no model is asked
  model: ""
  send: ""     # text, or header for no word of the body; unset: text
  secret: ""   # a Secret whose key "key" has the API key of that server

service:
  type: LoadBalancer
  annotations: {}
  ipFamilyPolicy: ""      # PreferDualStack also takes mail by IPv6
  ipFamilies: []
  loadBalancerClass: ""   # Kubernetes refuses to change it later
  loadBalancerIP: ""
  loadBalancerSourceRanges: []
  nodePort: 0             # 0: Kubernetes chooses

# For a load balancer that replaces the senders' addresses: the networks it connects from.
proxyProtocol:
  enabled: false
  trustedCIDRs: []

# A listener for outgoing mail, behind the Service RELEASE-relay. config.relay.clients says who may send.
relay:
  enabled: false
  tlsSecret: ""   # unset: tlsSecret above
  service:   # also takes the other keys of service above
    type: ClusterIP
    port: 25
    annotations: {}
    loadBalancerSourceRanges: []
  proxyProtocol:
    enabled: false
    trustedCIDRs: []

# Closes all ports but that for incoming mail. Each list is the "from" of a NetworkPolicy; an empty one admits nobody.
networkPolicy:
  enabled: false
  relay: []     # your mail servers
  console: []   # your Ingress
  admin: []     # Prometheus

# An unset config.limits.memory is 1 GiB, or less if the limit here is below 2432Mi: docs/install.md#sizing.
# Go's soft memory limit is at most 90 % of the limit here.
resources:
  requests: {cpu: 500m, memory: 1Gi}
  limits: {memory: 3Gi}

# Keeps between replicas and maxReplicas pods. A target of 0 is off.
autoscaling:
  enabled: false
  maxReplicas: 10
  cpu: 80   # percent of resources.requests.cpu
  # Sessions of each pod, on average. This needs an adapter that passes sluice_sessions_active from
  # Prometheus to Kubernetes. Unset: 10000 if the cluster has the custom metrics API, or cpu is off.
  # sessions: 10000

# For the Prometheus Operator. labels are those by which your Prometheus selects, such as "release".
podMonitor:
  enabled: false
  labels: {}
  interval: ""   # unset: that of Prometheus
prometheusRule:   # the alerts; with podMonitor, they look only at this release's pods
  enabled: false
  labels: {}

# An antivirus engine in the same namespace.
clamd:
  enabled: false
  image: docker.io/clamav/clamav-debian:1.4   # clamav/clamav is only for amd64
  replicas: 2
  # user: 1000                    # of clamav in the image. Unset: 1000 if its name has "debian", else 100
  command: []                     # unset: the chart starts clamd, and runs freshclam every two hours
  resources: {requests: {memory: 2Gi}, limits: {memory: 4Gi}}   # signatures are there twice while new ones are read
  nodeSelector: {}
  tolerations: []
  affinity: {}

# For a store with "credentials: role". Unset: the namespace's default.
serviceAccount:
  name: ""
  create: false
  annotations: {}

# As in a pod's spec. The first three also apply to clamd.
imagePullSecrets: []
priorityClassName: ""
# Unset: by host and by zone, where possible. An item needs only its topologyKey; the chart adds
# maxSkew: 1, whenUnsatisfiable: ScheduleAnyway and the selector.
topologySpreadConstraints: []
nodeSelector: {}
tolerations: []
affinity: {}
podLabels: {}
podAnnotations: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
