hostname: mx.test
listeners: [{address: "127.0.0.1:2525"}]
routes:
  - domains: ["*"]
    mx: true
  - domains: [a.test, A.test.]
    servers: [{address: "127.0.0.1:2600"}]
    mx: true
  - domains: [b.test, a.test]
    servers: [{address: "10.0.0.1:25"}]
    protocol: lmtp
    tls: pin
  - domains: [c.test]
    servers: [{address: "192.0.2.1:25"}]
    tls: verify
    pins: [00ff, "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="]
    ca: /nonexistent/ca.pem
  - domains: [d.test]
    servers: [{address: "127.0.0.1:2600"}]
    tls: may
    auth: {username: u, password: p}
    max_message: 1GiB
  - domains: [e.test]
    servers: [{address: "127.0.0.1:2600"}]
    auth: {username: u}
  - domains: [f.test]
  - domains: [g.test]
    mx: true
    protocol: lmtp
  - name: a.test
    domains: [h.test]
    servers: [{address: "127.0.0.1:2600"}]
quarantine: nowhere
rules:
  literal.gtube: {action: divert}
  literal.eicar: {action: divert, route: elsewhere}
privacy: {key: short}
lookahead: 2GiB
log: {syslog_name: "a b"}
