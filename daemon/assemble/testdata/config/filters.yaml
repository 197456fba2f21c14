hostname: mx.test
listeners: [{address: "127.0.0.1:0"}]
routes: [{domains: [y.test], servers: [{address: "127.0.0.1:9"}], tls: none}]
antivirus:
  quorum: 2
  engines:
    - {name: clamav, address: "127.0.0.1:3310", password: x, score_factor: 1, in_memory: true}
    - {name: one, type: rspamd, url: "http://127.0.0.1:11333", in_memory: true}
    - {name: two, type: rspamd, address: "127.0.0.1:11333", ca: /nowhere/ca.pem, feed: leaves, in_memory: true}
    - {name: three, type: rspamd, address: "unix:/run/rspamd/normal.sock", tls: true, in_memory: true}
    - {name: four, type: milter, address: "inet:8891@localhost", in_memory: true}
    - {name: five, type: milter, address: "local:/run/opendkim.sock", settings_id: x, in_memory: true}
    - {name: six, type: milter, address: "inet:127.0.0.1:8891", score_factor: some, in_memory: true}
    - {name: seven, type: milter, in_memory: true}
    - {name: eight, type: milter, address: "127.0.0.1:1", after: nine, in_memory: true}
    - {name: nine, type: milter, address: "127.0.0.1:1", after: eight, in_memory: true}
