# docs/kubernetes.md explains these. Values without a default are required.

# The image in your registry, with its tag.
image: ""

# The program's own settings, see docs/reference/config.md: at least hostname and
# routes. The chart adds addresses to listen on, shutdown.delay and the pods' addresses.
config: {}

replicas: 2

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

service:
  type: LoadBalancer
  annotations: {}

# For a load balancer that replaces the senders' addresses: the networks it connects from.
proxyProtocol:
  enabled: false
  trustedCIDRs: []

# A listener for outgoing mail, behind the Service RELEASE-relay. config.relay.clients says who may send.
relay:
  enabled: false
  tlsSecret: ""   # unset: tlsSecret above
  service:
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

# limits.memory is 1 GiB by default; docs/install.md#sizing says what is needed besides.
resources:
  requests: {cpu: 500m, memory: 1Gi}
  limits: {memory: 3Gi}

# Adds pods when there are more sessions. This needs an adapter that passes the metrics
# of Prometheus to Kubernetes.
autoscaling:
  enabled: false
  maxReplicas: 10
  sessions: 10000   # for each pod, on average; limits.sessions is 20000 by default

# An antivirus engine in the same namespace.
clamd:
  enabled: false
  image: docker.io/clamav/clamav:1.4
  replicas: 2
  user: 100                       # of clamav in the image; 1000 in clamav/clamav-debian
  command: [/init-unprivileged]   # starts freshclam and clamd without root
  nodeSelector: {}
  tolerations: []
  affinity: {}

# For a store with "credentials: role". Unset: the namespace's default.
serviceAccount:
  name: ""
  create: false
  annotations: {}

# As in a pod's spec. The first two also apply to clamd.
imagePullSecrets: []
priorityClassName: ""
nodeSelector: {}
tolerations: []
affinity: {}
podLabels: {}
podAnnotations: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
