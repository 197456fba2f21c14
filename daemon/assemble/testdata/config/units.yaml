hostname: mx.test
listeners: [{address: "127.0.0.1:2525"}]
routes: [{domains: [y.test], servers: [{address: "127.0.0.1:2600"}], tls: none, max_message: 0}]
lookahead: 1024
banner_delay: 5
limits: {max_message: 50 MB, memory: 1gib, sessions: 20k}
timeouts: {connect: 10 s, server_data: 1.5, scan: -3s, pool_idle: 0, sender_tls: soon}
shutdown: {delay: 0, grace: "30", commit: 0.5m}
