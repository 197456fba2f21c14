# The defaults of chart 1.1.0.
image: ""
config: {}
replicas: 2
secret: ""
tlsSecret: ""
extraSecrets: []
tenantConfigMaps: []
stores: []
redis:
  secret: ""
  key: url
  caSecret: ""
  clientCertSecret: ""
vault:
  secret: ""
  keys: [key]
service:
  type: LoadBalancer
  annotations: {}
proxyProtocol:
  enabled: false
  trustedCIDRs: []
relay:
  enabled: false
  tlsSecret: ""
  service:
    type: ClusterIP
    port: 25
    annotations: {}
    loadBalancerSourceRanges: []
  proxyProtocol:
    enabled: false
    trustedCIDRs: []
networkPolicy:
  enabled: false
  relay: []
  console: []
  admin: []
resources:
  requests: {cpu: 500m, memory: 1Gi}
  limits: {memory: 3Gi}
autoscaling:
  enabled: false
  maxReplicas: 10
  sessions: 10000
clamd:
  enabled: false
  image: docker.io/clamav/clamav:1.4
  replicas: 2
  user: 100
  command: [/init-unprivileged]
  nodeSelector: {}
  tolerations: []
  affinity: {}
serviceAccount:
  name: ""
  create: false
  annotations: {}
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
