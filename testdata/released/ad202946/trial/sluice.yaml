# The samples were written with these settings, but for the addresses and the section acme. Tests add a store.
hostname: mx.test
listeners: [{address: "127.0.0.1:0"}]
admin: {address: "127.0.0.1:0"}
routes: [{domains: [school.test], servers: [{address: "127.0.0.1:9"}], tls: none}]
dns: {servers: ["127.0.0.1:9"], timeout: 1s}
shadow: true
console: {secret: console-secret-of-the-released-samples, operators: [ops@school.test]}
