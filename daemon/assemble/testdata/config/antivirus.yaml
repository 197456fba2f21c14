hostname: mx.test
listeners: [{address: "127.0.0.1:0"}]
routes: [{domains: [y.test], servers: [{address: "127.0.0.1:9"}], tls: none}]
antivirus:
  convict: most
  quorum: 9
  engines:
    - {name: "Clam AV", address: "clamd"}
    - {name: one, address: "127.0.0.1:3310, unix:clamd.ctl"}
    - {name: one, type: icap, profile: c-icap}
    - {name: two, type: icap, url: "icap://av.test/", address: "127.0.0.1:1"}
    - {name: three, type: sophos, address: "127.0.0.1:3310", in_memory: true}
    - {name: four, address: "127.0.0.1:3310", deadline: 29s, max_size: 1MiB, in_memory: true}
    - {address: "127.0.0.1:3310", feed: parts, on_failure: reject, in_memory: true}
