hostname: "mx..test"
listeners:
  - address: 127.0.0.1
  - address: 127.0.0.1:70000
  - address: mx.test:25
  - address: "[::1:25"
  - address: "127.0.0.1:2525"
    proxy_protocol: {trusted: [10.0.0.0/33, 10.0.0.1/8, here, 192.0.2.1]}
  - address: "127.0.0.1:2525"
admin: {address: localhost}
routes:
  - domains: ["-bad-", "y..test", "*.y.test", ""]
    servers: [{address: y.test}, {address: ":25"}, {address: "y test:25"}, {address: "0.0.0.0:25"}, {address: "127.0.0.1:2525"}]
    tls: none
    source_address: any
    ehlo_name: "a b"
refusal_url: mx.test/e/
limits: {exempt: [localhost]}
