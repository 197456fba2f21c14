# Every unknown key is named, wherever it stands, with the nearest one.
hostnme: mx.test
lisen:
  - address: 127.0.0.1:2525
listeners:
  - adress: 127.0.0.1:2525
    proxy_protocol: {trustd: []}
    tls: {crt: a, key: b}
routes:
  - domain: ["y.test"]
    server: [{address: "127.0.0.1:2600"}]
    servers: [{adress: "127.0.0.1:2600", prio: 10}]
limits: {max_mesage: 50MiB, quux: 1}
rules: {"literal.gtub": {action: reject}, literal.eicar: {acton: defer}}
x-own: {what: ever}
