hostname: mx.test
listeners: [{address: "127.0.0.1:2525"}]
routes: [{domains: [y.test], servers: [{address: "192.0.2.1:25"}], tls: none, contact: "Büro"}]
subject_mark: "one\ntwo"
rules: {office.macro: {text: "Bitte keine Makros für uns"}}
