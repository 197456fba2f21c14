hostname: mx.test
listeners: [{address: "127.0.0.1:2525", address: "127.0.0.1:2526"}]
routes:
  - domains: ["y.test"]
    servers: [{address: "127.0.0.1:2600"}]
    tls: none
    tls: may
hostname: mx2.test
rules:
  literal.gtube: {action: tag}
  literal.gtube: {action: defer}
