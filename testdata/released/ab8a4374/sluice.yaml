# The samples were written with these settings, but for the addresses, the DNS, auth.exempt and a digest. Tests add a store.
hostname: mx.test
listeners: [{address: "127.0.0.1:0"}]
admin: {address: "127.0.0.1:0"}
routes:
  - {domains: [school.test, firm.test, club.test], servers: [{address: "127.0.0.1:9"}], tls: none}
  - {name: customers, servers: [{address: "127.0.0.1:9"}], tls: none}
provision: {route: customers}
tenants:
  - {name: school, domains: [school.test], admins: [it@school.test], quarantine: sender}
  - {name: firm, domains: [firm.test], copies: true, may: {admins: [people]}}
  - {name: club, domains: [club.test]}
dns: {servers: ["127.0.0.1:9"], timeout: 1s}
thresholds: {tag: 8, quarantine: 10, reject: 30}
user_rules: [{name: offer, when: 'header("subject") contains "offer"', score: 12}]
quarantine: vault
digest: {at: []}
reports: {spam: spam@report.test, keep: 7d}
vault: {key: AGE-SECRET-KEY-1PK42D5ZDR585FZUM3PM0GWE6RLAA2QTK9T0HTWNFGCQD2Z3XGTMQSZGWMM}
console: {secret: console-secret-of-the-released-samples, operators: [ops@school.test]}
