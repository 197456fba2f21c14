hostname: mx.test
listeners: [{address: "127.0.0.1:2525"}]
routes: [{domains: [y.test], servers: [{address: "127.0.0.1:2600"}], tls: none}]
dns: {servers: [ns.test, "127.0.0.1:5300", "::1"], timeout: 0}
dns_lists:
  - {name: zen, zone: zen.test}                              # says nothing of scores
  - {name: zen, zone: other.test, score: 5, ask: []}
  - {name: Big One, zone: big.test, score: five}
  - {name: dbl, zone: dbl.test, ask: [from, url], score: 5}
  - {name: mails, zone: mails.test, ask: [emails], score: 5}
  - {name: codes, zone: codes.test, codes: {"127.0.0.2": 5, "10.0.0.1": 5}, bits: {8: 1, 256: 1}}
  - {name: good, zone: good.test, ask: [ip, from], score: -5}  # "from" can be forged
  - {name: signed, zone: signed.test, ask: [dkim], score: -5}
  - {zone: nameless.test, score: 5, hash: sha512}
rules: {dnsbl.zen: {off: true}, dnsbl.zem: {off: true}}
auth: {enabled: false}
