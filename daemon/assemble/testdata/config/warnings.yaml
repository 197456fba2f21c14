hostname: mx.test
listeners: [{address: "127.0.0.1:2525", proxy_protocol: {trusted: ["0.0.0.0/0"]}}]
routes:
  - domains: ["*"]
    servers: [{address: "192.0.2.1:25"}]
    tls: none
    tls_name: x.test
  - domains: [y.test]
    mx: true
    identity: xclient
    tenant: shcool
soft: true
shadow: true
rules: {literal.gtube: {action: discard, route: "*"}}
tenants: [{name: school, domains: [z.test]}]
