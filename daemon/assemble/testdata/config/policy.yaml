hostname: mx.test
listeners: [{address: "127.0.0.1:2525"}]
routes:
  - {domains: [y.test, z.test], servers: [{address: "127.0.0.1:2600"}], tenant: one}
thresholds: {tag: "5 points", reject: -1}
ambiguity: perhaps
attachments: {ban: {extensions: [a.b, txt]}, allow: {extensions: [txt], types: [nonsense]}}
unscannable: opn
allow: [a@y.test 192.0.2.1/24, "*", "file:/nonexistent/allow"]
block: ["file:testdata/config/block.txt"]
rules:
  literal.gtube: {off: sometimes, score: much}
  mime.header_ends: {score: 2}
  user.late: {shadow: true}
  user.latr: {shadow: true}
user_rules:
  - {name: late, when: 'has("mime.feild") && size > 5'}
  - {name: Bad, when: 'form == "x"', score: 1}
  - {when: "true"}
tenants:
  - name: one
    domains: [.y.test]
    thresholds: {tag: 7, reject: 6}
    quarantine: nowhere
    domain_settings:
      other.test: {soft: true}
      y.test: {contct: x}
    mailboxes:
      b@x.test: {soft: true}
      "not an address": {soft: true}
      B@y.test: {thresholds: {quarantine: 3}}
    aliases: {a@y.test: b@y.test, b@y.test: a@y.test, c@z.test: d@elsewhere.test}
  - name: one
  - {name: two, domains: [y.test]}
aliases: {"a@Y.test": c@y.test}
