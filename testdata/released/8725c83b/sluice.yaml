# The samples were written with these settings, but for the addresses, tracking.subjects, learned.known_after, learned.every, llm, ldap and a digest. Tests add a store.
hostname: mx.test
listeners: [{address: "127.0.0.1:0"}]
admin: {address: "127.0.0.1:0"}
routes: [{domains: [school.test, firm.test, club.test], servers: [{address: "127.0.0.1:9"}], tls: none}]
tenants:
  - {name: school, domains: [school.test], admins: [it@school.test]}
  - {name: firm, domains: [firm.test], quarantine: vault}
  - {name: club, domains: [club.test]}
dns: {servers: ["127.0.0.1:9"], timeout: 1s}
thresholds: {tag: 8, quarantine: 10, reject: 30}
user_rules:
  - {name: offer, when: 'header("subject") contains "offer"', score: 12}
  - {name: prize, when: 'header("subject") contains "prize"', score: 28}
quarantine: sender
digest: {at: []}
learned: {keep: true}
reports: {spam: spam@report.test, keep: 7d}
vault: {key: AGE-SECRET-KEY-1PK42D5ZDR585FZUM3PM0GWE6RLAA2QTK9T0HTWNFGCQD2Z3XGTMQSZGWMM}
console: {secret: console-secret-of-the-released-samples, operators: [ops@school.test]}
