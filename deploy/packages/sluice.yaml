# Sluice stands between the Internet and your mail server. "sluice setup DOMAIN" writes
# a configuration for you, and sets this one aside. Or edit the three lines with an arrow, then:
#
#	sluice check-config --connect /etc/sluice/sluice.yaml
#	systemctl enable --now sluice
#
# More settings, with comments: /usr/share/doc/sluice/examples/sluice.yaml

hostname: mx.example.test                    # <- this host's name, as the MX record has it
routes:
  - domains: [example.test]                  # <- the domains that you receive mail for
    servers: [{address: "mail.example.test:25"}]   # <- your mail server
    tls: may                                 # "verify" requires a valid certificate

listeners:
  - address: 0.0.0.0:25                      # systemd holds this port: sluice.socket
admin:
  address: 127.0.0.1:8025                    # probes, metrics, and commands such as "sluice reload"

# Doubtful mail of new senders is accepted only at its second attempt. Mail from this host
# and from private networks never waits.
greylist: doubt

# DNS lists stop much of the spam. Read their terms of use first (docs/checks.md#dns-lists), then:
# dns_lists: [{preset: spamhaus-zen}, {preset: spamhaus-dbl}, {preset: dnswl}]

# Nothing is written to the disk, so a restart forgets what people changed, the history
# and what is known of senders. To keep these, encrypted, make a secret and add
# /usr/share/doc/sluice/examples/state.conf to the service (docs/install.md#add-a-store), then:
# console: {secret: "${file:/etc/sluice/console.secret}"}
# stores: [{name: disk, url: "file:///var/lib/sluice"}]

# No verdict rejects incoming mail: the log says what would have happened. Outgoing mail
# has outgoing.shadow. Remove this line after the first days.
shadow: true
