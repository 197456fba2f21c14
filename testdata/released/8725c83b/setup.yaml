-rw-r--r-- # Written by "sluice setup", which later changes only llm. After your changes: sluice reload
# All settings: /usr/share/doc/sluice/docs/reference/config.md

# All mail is judged, counted and logged, but no verdict rejects, delays or tags it.
# Set this and the same key under outgoing to false to switch protection on.
shadow: true

hostname: mx.y.test
contact: postmaster@y.test   # shown in rejections

listeners:
  - address: ":25"   # systemd holds this port: sluice.socket
    tls: {cert: "/etc/sluice/tls.crt", key: "/etc/sluice/tls.key"}
  - address: ":2525"   # for outgoing mail of your server
    name: out
    relay: true
    tls: {cert: "/etc/sluice/tls.crt", key: "/etc/sluice/tls.key"}
admin: {address: "127.0.0.1:8025"}   # probes, metrics, and commands such as "sluice reload"

routes:
  - domains:   # mail for any other is rejected
      - y.test
    servers: [{address: "127.0.0.1:40725"}]
    tls: none
    identity: xclient   # the server sees each sender's address

# From these scores on, mail is tagged, quarantined and rejected.
thresholds: {tag: 6, quarantine: 10, reject: 15}
subject_mark: "[SPAM]"   # before the subject of tagged mail; "" if your server moves that to Junk
greylist: doubt   # doubtful mail of new senders is taken only at its second attempt
quarantine: sender   # quarantined mail waits at its sender, who tries again
early_digests: true   # it is announced within the hour, as some senders give up after 8

console:
  address: ":8443"
  url: "https://mx.y.test:8443"   # links in digests and rejections begin with it
  tls: {cert: "/etc/sluice/tls.crt", key: "/etc/sluice/tls.key"}
  secret: "${file:/etc/sluice/console.secret}"
  sender: filter@y.test
  operators: ["postmaster@y.test"]   # they get mail when something fails
  summary: true   # and a summary each week

relay:
  clients:
    - {name: server, password: "${file:/etc/sluice/relay.password}"}
  dkim:   # "sluice dkim records" prints what to publish
    - {domain: y.test, selector: sluice, key: "/etc/sluice/dkim.key"}
outgoing:
  shadow: true
  # Aliases, .forward files and Sieve rules send mail of foreign senders. A forged From still gets no signature.
  rules: {outgoing.sender: {off: true}}

# The answers, by which "sluice setup --apply" knows its own file:
# sluice setup 1 {"domains":["y.test"],"operator":"postmaster@y.test","store":"nothing","dns_lists":"no","link_lists":"no","subjects":"no","server":"127.0.0.1:40725","identity":"xclient"}
