hostname: 12
listeners: {address: 127.0.0.1:2525}
admin: [127.0.0.1:8025]
routes:
  - domains: y.test
    servers: 127.0.0.1:2600
    tls: 1
    mx: "maybe"
    auth: {username: 007, password: [x]}
  - domains: [[y.test]]
    servers: [{address: {}, priority: high, weight: 0, max_connections: 1.5}]
    protocol: smpt
    tls: veryfy
    identity: XCLIENT
lookahead: [256KiB]
shadow: 1
bare_newline:
limits: none
rules: [literal.gtube]
log: {format: true}
