# An annotated configuration: two customers behind one Sluice, clamd, and a
# mailbox as quarantine. "sluice check-config deploy/sluice.yaml" checks it.
# docs/reference/config.md describes every key, docs/policy.md explains
# thresholds, lists and rules.

hostname: mx.example.test            # in the greeting, in Received, in EHLO
contact: postmaster@example.test     # shown in rejections; the tenants below have their own

listeners:
  - address: 0.0.0.0:2525            # the MX record, or a load balancer, leads here
    # proxy_protocol: {trusted: ["10.1.0.0/16"]}
    # tls: {cert: /etc/sluice/mx.pem, key: /etc/sluice/mx.key}
admin:
  address: 127.0.0.1:8025            # /livez /readyz /metrics, and commands
  users: [root, "@sluice-keys"]      # the accounts and groups that may run commands

# What people see in a browser: docs/console.md.
console:
  address: 127.0.0.1:8026            # a reverse proxy with TLS stands in front
  url: "https://filter.example.test" # links in rejections, digests and sign-in mails begin with it
  # secret: ["${file:/run/secrets/console}"]     # without it, links and sign-ins stop working at a restart
  sender: filter@example.test
  operators: [ops@firm.test]         # a mailbox at a domain of the routes: sign-in links come by mail
  # tokens: [{name: monitoring, token: "${file:/run/secrets/token}", role: helpdesk, tenant: school}]

# What happened to each message, kept in memory: docs/privacy.md.
tracking: {memory: 64MiB, keep: 30d, addresses: full}   # hashed: no addresses are shown

# When all pods have stopped, what people changed, the history and what is known of senders are lost, unless a store keeps them,
# sealed with console.secret: a folder for one host, a bucket for several. See docs/cluster.md#stores.
# stores:
#   - {name: disk, url: "file:///var/lib/sluice"}      # under systemd, with the drop-in state.conf
#   - {name: eu, url: "https://s3.example.test", bucket: mail, region: eu-1,
#      access_key: "${file:/run/secrets/s3-key}", secret_key: "${file:/run/secrets/s3-secret}"}

# For the first days: incoming mail is judged, counted and logged, but delivered unchanged. Outgoing mail has outgoing.shadow.
shadow: true

routes:
  - name: school
    tenant: school
    domains: [school.test, .school.test]
    servers: [{address: "mail.school.test:25"}]
    # tls: verify is the default: a server without a valid certificate gets no mail
    # client_cert: {cert: /etc/sluice/mx.pem, key: /etc/sluice/mx.key}   # if the server asks for a certificate
  - name: firm
    tenant: firm
    domains: [firm.test]
    mx: true                         # to the servers in the domain's MX records
    tls: dane
  - name: aside                      # without domains it gets only what policy sends there
    servers: [{address: "quarantine.example.test:2525"}]
    protocol: lmtp
    recipient: spam@example.test     # one mailbox gets it all, with the envelope in header fields

# For everybody, unless a tenant says otherwise.
thresholds: {tag: 5, quarantine: 10, reject: 15}
greylist: doubt                      # from 4 points on, mail of new senders has to be sent again: docs/checks.md#greylisting
quarantine: aside                    # or sender: mail stays in its sender's queue until a person releases it
digest: {at: ["08:00"], zone: Europe/Berlin}   # people get a list of their quarantined mail: docs/quarantine.md
subject_mark: "[spam]"               # tagged mail gets this before its subject
ambiguity: scan                      # content that mail clients read in different ways: scan every reading
over_limit: reject                   # content larger than the limits for unpacking
unscannable: closed                  # content that not enough engines could scan does not pass

block:                               # an address in the envelope, a domain, or a network
  - spam.test
  - .spam.test
  - 198.51.100.0/24
  # - "file:/etc/sluice/block.txt"   # one entry a line, read again at a reload
allow:
  - partner.test 192.0.2.0/24        # only from this network: a sender's name alone is easily forged
  - sender: payroll.test 203.0.113.0/24
    rules: [encrypted.archive]       # these rules do not apply to its mail; all others do

rules:
  encrypted.archive: {action: quarantine}
  office.macro: {action: quarantine} # macros that run by themselves are rejected in any case
  pdf.script: {score: 4}
  links.address: {shadow: true}      # on trial: logged, without effect
  attachment.banned: {text: "Please put programs on a file server."}

antivirus:
  engines:
    - name: clamav
      address: "clamd-0.example.test:3310, clamd-1.example.test:3310"
      in_memory: true                # it writes nothing to a disk either: docs/scanners.md
    - name: second
      type: icap
      url: icap://icap.example.test:1344/avscan
      profile: c-icap
      on_failure: tag                # if it cannot scan a message: tag it, do not defer it
      in_memory: true
    # You can keep the filters that you used with Postfix: docs/scanners.md.
    # - {name: rspamd, type: rspamd, address: "rspamd.example.test:11333", in_memory: true}
    # - {name: dkim, type: milter, address: "unix:/run/opendkim/opendkim.sock", in_memory: true}

# Who may report spam, beside you with "sluice report": docs/training.md#report-spam. If a single Sluice restarts, it forgets
# all reports, unless it has a store or cluster.redis.
# reports:
#   spam: spam@report.example.test   # users forward spam to it as an attachment; the MX of report.example.test is Sluice
#   ham: ham@report.example.test     # and good mail to this one
#   traps: [old@example.test]        # addresses that only spammers write to
#   token: "${file:/etc/sluice/report.token}"   # for reports by HTTP from other hosts

auth:                                # SPF, DKIM, DMARC
  # Mail from these networks is not judged by where it comes from: your own, and a second MX.
  # The list replaces the default, which has the private networks: docs/checks.md#behind-a-relay-or-backup-mx
  exempt: [203.0.113.25/32, 203.0.113.26/32, 10.0.0.0/8, 100.64.0.0/10, 127.0.0.0/8, 169.254.0.0/16, 172.16.0.0/12, 192.168.0.0/16, "::1/128", "fc00::/7", "fe80::/10"]

connection:                          # docs/checks.md#connections
  # How often a sender may come: 60/1m allows 60 at once, and then one a second. Unset: no limit.
  # per_address: {sessions: 60/1m, messages: 300/1m}
  # per_net: {messages: 2000/1m}
  tarpit: 10s                        # how long a rejected sender waits for the reply

# Sluice learns from passing mail and from reports: docs/training.md. A model from "sluice train" replaces that.
# learned: {model: /etc/sluice/learned.model}

# reputation: {asn: /usr/share/GeoIP/GeoLite2-ASN.mmdb}   # with this file, earlier mail of a provider's other customers counts too
# sites: ["brand example bank = examplebank.test", "file:/etc/sluice/sites.txt"]   # more names that phishing uses: docs/checks.md#add-your-own-brands

# Spam that others have seen, recognised even if it was changed: docs/training.md#feeds.
# fingerprint:
#   feeds: [{url: "file:/etc/sluice/feed", key: PUBLIC}]     # "sluice feed key" makes the key, "sluice feed build" the feed

tenants:
  - name: school
    contact: it@school.test
    admins: [it@school.test]         # in the console: all mail of the school, its lists and settings
    helpdesk: [help@school.test]     # its mail, and the lists of single mailboxes
    # may: {users: [release], admins: [lists]}   # what users and admins may do; unset: all but servers, domains, mailboxes, outgoing and rules
    quarantine: sender               # mail stays in its sender's queue until a person releases it
    thresholds: {reject: 12}         # the others as above
    attachments:
      ban: {extensions: [xlsm, docm]}
    mailboxes:
      abuse@school.test: {shadow: true}
      head@school.test:
        block: [ads.test]
    aliases: {office@school.test: secretary@school.test}
    user_rules:
      - name: parents-portal
        when: 'from_domain == "portal.school.test" and not peer_in("203.0.113.0/24")'
        action: reject
        text: Mail from the portal comes from its own servers.
  - name: firm
    contact: help@firm.test
    thresholds: {quarantine: 0}      # 0: never
    attachments:
      allow: {extensions: [jar]}
    allow: [news@spam.test]          # a tenant's lists are checked before those above
    domain_settings:
      firm.test: {subject_mark: ""}

# Lists of phishing and malware links. Sluice fetches only those that you name here; docs/checks.md#link-lists has their terms.
# link_lists:
#   - {url: "https://lists.firm.test/bad-links.txt", every: 10m}

# DNS lists. Sluice asks only those that you name here. Each has its own terms, which
# docs/checks.md#dns-lists summarises. All want you to use your own resolver, not a public one.
# Afterwards "sluice check-config --connect" reports whether they answer you.
# dns_lists:
#   - {preset: spamhaus-zen}           # with key: "${file:/etc/sluice/dqs.key}" it asks the Data Query Service
#   - {preset: spamhaus-dbl}
#   - {preset: barracuda}
#   - {preset: spamcop, score: 2}      # what you write wins over the preset
#   - {preset: mailspike}
#   - {preset: surbl}
#   - {preset: uribl}
#   - {preset: dnswl}                  # a list of good servers
#   - {name: psbl, zone: psbl.surriel.com, score: 2}   # a list without a preset

dns:                                 # unset: the servers in /etc/resolv.conf
  # servers: [127.0.0.1]             # best is a resolver on this host that validates DNSSEC
  timeout: 5s

# With more than one instance: docs/cluster.md.
# cluster:
#   secret: "${file:/etc/sluice/cluster.secret}"   # "openssl rand -hex 32" makes one
#   peers: [mx1.example.test, mx2.example.test]    # all hosts, including this one
#   redis: "${file:/etc/sluice/redis.url}"         # instead of peers, or for a single Sluice, to keep its memory over a restart

privacy:                             # addresses in the log: docs/privacy.md
  level: pseudonym
  # key: "${file:/etc/sluice/pseudonym.key}"   # "sluice pseudonym" then prints what to search for
log: {format: json}                  # postfix: for programs that read Postfix logs
