# Written by "sluice setup", which keeps your changes. After each: sluice reload
# All settings: /usr/share/doc/sluice/docs/reference/config.md

# All mail is judged, counted and logged, but no verdict rejects, delays or tags it.
# Set this and the same key under outgoing to false to switch protection on.
# "Switch protection on" in the console overrides both, and leaves this file as it is.
shadow: true

hostname: mx.y.test
contact: postmaster@y.test   # shown in rejections

listeners:
  - address: ":25"   # systemd holds this port: sluice.socket
    tls: {acme: true}
  - address: ":2525"   # for outgoing mail of your server
    name: out
    relay: true
    tls: {acme: true}
admin: {address: "127.0.0.1:8025"}   # probes, metrics, and commands such as "sluice reload"

# The certificate is ordered and renewed with this key, which never changes.
acme: {agree: true, key: "/etc/sluice/tls.key"}

routes:
  - domains:   # mail for any other is rejected
      - y.test
    servers: [{address: "127.0.0.1:44489"}]
    tls: none
    identity: xclient   # the server sees each sender's address
limits: {max_message: 10240000B}   # what the server takes

# From these scores on, mail is tagged, quarantined and rejected.
thresholds: {tag: 6, quarantine: 10, reject: 15}
subject_mark: "[SPAM]"   # before the subject of tagged mail; "" if your server moves that to Junk
greylist: doubt   # doubtful mail of new senders is taken only at its second attempt
quarantine: vault   # quarantined mail is stored, encrypted, and a release delivers it at once
vault: {key: "${file:/etc/sluice/vault.key}"}

# People's lists, the history and what is known of senders, encrypted with console.secret.
stores: [{name: disk, url: "file:///var/lib/sluice"}]
learned: {keep: true}   # and what is learned, which has no text
reports: {keep: 7d}   # and each message's fingerprint, so that it can be reported after a restart

console:
  address: ":443"
  url: "https://mx.y.test"   # links in digests and rejections begin with it
  tls: {acme: true}
  secret: "${file:/etc/sluice/console.secret}"
  sender: filter@y.test
  operators: ["it@y.test"]   # they get mail when something fails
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
# sluice setup 1 {"domains":["y.test"],"operator":"it@y.test","store":"mail","dns_lists":"no","link_lists":"no","acme":"yes","subjects":"no","server":"127.0.0.1:44489"}
