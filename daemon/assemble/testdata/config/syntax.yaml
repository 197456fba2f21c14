hostname: mx.test
listeners: [{address: "127.0.0.1:2525"}
routes: []
