hostname: mx.test
listeners: [{address: "127.0.0.1:2525"}]
routes:
  - &base
    domains: [y.test]
    servers: &servers [{address: "127.0.0.1:2600"}]
    tls: none
  - <<: *base
    domains: [z.test]
    servers: *servers
    tls: !!str none
  - domains: [w.test]
    servers: *unknown
