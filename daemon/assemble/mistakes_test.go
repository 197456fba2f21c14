package assemble_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sluice/config"
	"sluice/daemon/assemble"
)

// mistakenConfig is valid except in one place.
const mistakenConfig = `hostname: mx.school.test
listeners:
  - address: "127.0.0.1:0"
admin: {address: "127.0.0.1:0"}
routes:
  - domains: [school.test]
    servers:
      - address: "127.0.0.1:9"
    tls: none
  - {name: aside, servers: [{address: "127.0.0.1:10"}], tls: none}
  - {name: inbox, servers: [{address: "127.0.0.1:9"}], tls: none}
`

// Each mistake gets one message, which helps to correct it.
func TestMistakes(t *testing.T) {
	const alias = "a star at the beginning has to stand in quotes; without them it is an alias, and nothing above has its name"
	secret := strings.Repeat("s", 32)
	for _, c := range []struct {
		old, new string // in mistakenConfig; old empty: at its end
		want     string // line:column: and the message; empty: none
	}{
		// Stars.
		{"[school.test]", "[*]", `6:15: a star has to stand in quotes: "*"`},
		{"[school.test]", "[school.test, *]", `6:28: a star has to stand in quotes: "*"`},
		{" [school.test]", "\n      - *", `7:9: a star has to stand in quotes: "*"`},
		{" [school.test]", "\n      - school.test\n      - * # all", `8:9: a star has to stand in quotes: "*"`},
		{"[school.test]", "[*.school.test]", `6:15: write ".school.test" for the domains below school.test`},
		{"", "allow:\n  - *.friend.test", `13:5: write ".friend.test" for the domains below friend.test`},
		{"", "block: [a.test, *@spam.test]", `12:17: never matches; write "spam.test" for every sender there`},
		{"", "attachments: {ban: {extensions: [*.exe]}}", `12:34: write "exe", without star and dot`},
		{"", "attachments: {ban: {types: [*/x]}}", "12:29: " + alias},
		{"", "subject_mark: ***SPAM***", "12:15: " + alias},
		{`"127.0.0.1:0"`, "*:0", `3:14: write ":0" for every address`},
		{"", "domain_settings:\n  *.school.test: {soft: true}", `13:3: write ".school.test" for the domains below school.test`},
		{"", "privacy: {key: *.secret}", "12:16: " + alias},
		{"", "contact: &who a@school.test\ntenants: [{name: a, contact: *who}]", ""},
		{"", "subject_mark: \"*\" # *", ""},

		// Sizes.
		{"", "limits: {max_message: 30M}", `12:23: "max_message": want a size with unit, got "30M"; write 30MB or 30MiB`},
		{"", "limits: {max_message: 31457280}", `12:23: "max_message": want a size with unit, got "31457280"; write 31457280B or 30MiB`},
		{"", "lookahead: 300k", `12:12: "lookahead": want a size with unit, got "300k"; write 300kB or 300KiB`},
		{"", "lookahead: 300Ki", `12:12: "lookahead": want a size with unit, got "300Ki"; write 300KiB`},
		{"", "limits: {memory: 2 gb}", `12:18: "memory": want a size with unit, got "2 gb"; write 2GB`},
		{"", "limits: {memory: 7}", `12:18: "memory": want a size with unit, got "7"; write 7KiB or 7MiB`},
		{"", "limits: {memory: 1.5GiB}", `12:18: "memory": want a size with unit, such as "256KiB", got "1.5GiB"`},

		// Pods.
		{"", "cluster: {peers: [sluice.test]}", `12:10: "peers" and "redis" need a secret that all pods share; "openssl rand -hex 32" makes one, and secret: "${file:PATH}" reads it from a file`},
		{"", "cluster: {secret: hunter2, peers: [sluice.test]}", `12:19: "secret" is too short: it has 7 bytes and needs 32; "openssl rand -hex 32" makes one`},
		{"", "cluster:\n  secret: " + secret + "\n  redis: 127.0.0.1:6379", `14:10: "redis": want an address such as redis://host:6379`},
		{"", "cluster:\n  secret: " + secret + "\n  redis: http://127.0.0.1:6379", `14:10: "redis": invalid URL scheme: http`},
		{"", "cluster:\n  secret: " + secret + "\n  peers: [\":7946\"]", `14:10: "peers": ":7946" is no host, and no host with a port`},
		{"", "cluster:\n  secret: " + secret + "\n  peers: sluice.test", ``},
		{"", "cluster:\n  secret: " + secret + "\n  address: pod.test:7946", `14:12: "address": want an IP address to listen on, got "pod.test:7946"; write ":7946" for every address`},
		{"", "cluster:\n  secret: " + secret + "\n  address: localhost:7946\n  peers: [sluice.test]", `14:12: "address": want an IP address and a port, got "localhost:7946"`},
		{"", "cluster:\n  secret: " + secret + "\n  advertise: pod.test\n  peers: [sluice.test]", `14:14: "advertise": want the IP address that the other pods reach this one at`},
		{`admin: {address: "127.0.0.1:0"}`, "admin: {address: \"127.0.0.1:8025\"}\ncluster:\n  secret: " + secret + "\n  address: 127.0.0.1:8024\n  peers: sluice.test", `7:12: admin listens on 127.0.0.1:8025 already`},
		{"", "cluster:\n  secret: [" + secret + ", short]\n  peers: [sluice.test]", `13:46: "secret" is too short: it has 5 bytes and needs 32; "openssl rand -hex 32" makes one`},
		{"", "cluster:\n  secret: " + secret + "\n  peers: [sluice.test]", ``},
		{"", "cluster:\n  secret: [" + secret + ", " + secret + "x]\n  peers: [\"10.0.0.1:7946\", \"::1\"]", ``},

		// The console.
		{"", "console: {url: \"https://filter.test\"}", `12:16: people from elsewhere need an address of their own: set console.address`},
		{"", "console: {address: \"127.0.0.1:8026\", url: \"https://filter.test/mail\"}", `12:43: the console needs a name of its own; write "https://filter.test"`},
		{"", "console: {address: \"127.0.0.1:8026\", url: \"https://filter.test/\", operators: [ops]}", `12:79: "operators": not an address, which has a local part, an at sign and a domain`},
		{"", "console: {tokens: [{name: a, token: short}]}", `12:37: "token" is too short: it has 5 bytes and needs 16; "openssl rand -hex 32" makes one`},
		{"", "digest: {at: [\"8am\"], zone: Europe/Berlin}", `12:15: want a time of day such as "08:00", got "8am"`},
		{"", "stores: [{name: a, url: \"https://s3.test\", bucket: mail}]", `12:9: what is kept there is sealed with console.secret, which is missing; "openssl rand -hex 32" makes one`},

		// Rates.
		{"", "connection: {per_address: {sessions: 100}}", `12:38: "sessions": want a number and a time, got "100"; write "100/1m or 100/1h"`},
		{"", "connection: {per_address: {messages: 100/60}}", `12:38: "messages": want a number and a time, got "100/60"; write "100/60s"`},
		{"", "connection: {per_net: {messages: 100/min}}", `12:34: "messages": want a number and a time, got "100/min"; write "100/1m"`},
		{"", "connection: {per_net: {messages: 100 per hour}}", `12:34: "messages": want a number and a time, got "100 per hour"; write "100/1h"`},
		{"", "connection: {per_net: {recipients: many}}", `12:36: "recipients": want a number and a time, got "many"`},
		{"", "connection: {per_net: {recipients: 0/1m}}", `12:36: "recipients": want a number and a time, got "0/1m"`},
		{"", "connection: {per_net: {recipients: 5/day}}", `12:36: "recipients": want a number and a time, got "5/day"; write "5/24h"`},
		{"", "connection: {per_net: {recipients: 5/48h}}", `12:36: "recipients": "5/48h" is for more than a day; want at most 24h`},
		{"", "connection: {per_address: {messages: 30 / 1m}, per_net: {messages: 20/1m}}", `12:38: warning: 30/1m is never reached: its network may have no more than 20/1m`},
		{"", "connection: {tarpit: 5m}", `12:22: 5m is too long; want at most 1m`},

		// Lists that match nobody.
		{"", `block: ["*@spam.test"]`, `12:9: "block": never matches; write "spam.test" for every sender there`},
		{"", `allow: [a.test, "@spam.test"]`, `12:17: "allow": never matches; write "spam.test" for every sender there`},
		{"", "block: [203.0.113]", `12:9: "block": not a network; write "203.0.113.0/24"`},
		{"", "block: [203.0.113.1-9]", `12:9: "block": not a network; write "192.0.2.0/24" or "2001:db8::/32"`},
		{"", `block: ["a.test,b.test"]`, `12:9: "block": not an entry; write an address, a domain, ".y.test" for those below it, or a network`},
		{"", `block: ["news*@spam.test"]`, "12:9: warning: a star in an address stands for itself; write \"spam.test\" for every sender there"},

		// Allow entries for some rules.
		{"", "allow: [a.test, {sender: b.test, rules: [encrypted.archive]}]", ""},
		{"", "allow: [{sender: b.test, rules: [user.mine]}]\nuser_rules: [{name: mine, when: size > 1, score: 1}]", ""},
		{"", "allow: [{sender: b.test, rules: [encrypted.archiv]}]", `12:34: there is no rule "encrypted.archiv"; nearest "encrypted.archive"`},
		{"", `allow: [{sender: b.test, rules: ["pdf.*"]}]`, "12:34: a star stands for no rules; write each: pdf.script, pdf.launch, pdf.link, pdf.file, pdf.action, pdf.form"},
		{"", "allow: [{sender: b.test, rules: [list.block]}]", `12:34: "list.block" cannot be forgiven; an entry without rules can be an exception to a block`},
		{"", "allow: [{sender: b.test, rules: []}]", `12:33: "rules" names none; an entry for everything is the sender alone, without "rules"`},
		{"", "allow: [{sender: b.test}]", `12:9: key "rules" is missing`},
		{"", "allow: [{rules: [office.macro]}]", `12:9: key "sender" is missing`},
		{"", `allow: [{sender: "*@b.test", rules: [office.macro]}]`, `12:18: "sender": never matches; write "b.test" for every sender there`},
		{"", "allow: [{sender: *@b.test, rules: [office.macro]}]", `12:18: never matches; write "b.test" for every sender there`},
		{"", "allow: [7]", `12:9: "allow[0]": want text, got a number (7); put it into quotes`},
		{"", "block: [{sender: b.test, rules: [office.macro]}]", `12:9: "block[0]": want text, got a map`},

		// Mail of new senders.
		{"", "greylist: doubt", ""},
		{"", "greylist: off", ""},
		{"", "greylist: {mode: all, delay: 1s}", ""},
		{"", "greylist: true", `12:11: "greylist": want off, doubt, all, got "true"; nearest "doubt"`},
		{"", "greylist: {mode: doubt, delay: 0}", `12:32: "delay": less than 1s; write "mode: off" for none`},
		{"", "greylist: {mode: doubt, delay: 200ms}", `12:32: "delay": less than 1s`},
		{"", "greylist: {mode: doubt, delay: 5}", `12:32: "delay": duration "5" has no unit; write "5s" or the like`},
		{"", "greylist: {delay: 5m}", "12:19: warning: has no effect without greylist: doubt"},
		{"", "thresholds: {greylist: 3, tag: 5, reject: 9}", "12:24: warning: has no effect without greylist: doubt"},
		{"", "thresholds: {tag: 5}", "12:13: warning: without reject no mail is rejected for its score; write reject: 15, or reject: 0 if you mean that"},
		{"", "thresholds: {reject: 9}", "12:13: warning: without tag no mail is tagged for its score; write a tag, or tag: 0 if you mean that"},
		{"", "thresholds: {tag: 0, reject: 9}", ""},
		{"", "dns: {servers: [127.0.0.1:53]}", `12:17: "servers[0]": want IP address, got a map; put it into quotes`},
		{"", "dns: {servers: [{address: 127.0.0.1}]}", `12:17: "servers[0]": want IP address, got a map`},
		{"", "reputation: {asn: /nowhere}", "12:19: open /nowhere: no such file or directory"},

		// Settings and aliases that nobody has.
		{"", "mailboxes: {ann@schol.test: {soft: true}}", `12:13: warning: no route takes mail for schol.test; nearest "school.test"`},
		{"", "mailboxes: {ann@other.test: {soft: true}}", "12:13: warning: no route takes mail for other.test"},
		{"", `mailboxes: {"*@school.test": {soft: true}}`, "12:13: warning: a star in an address stands for itself; settings of a whole domain belong under domain_settings"},
		{"", "domain_settings: {shcool.test: {soft: true}}", `12:19: warning: no route takes mail for shcool.test; nearest "school.test"`},
		{"", "domain_settings: {.school.test: {soft: true}, \"*\": {soft: true}}", ""},
		{"", "tenants: [{name: a, domains: [school.tset]}]", `12:31: warning: no route takes mail for school.tset; nearest "school.test"`},
		{"", "aliases: {info@schol.test: ann@school.test}", `12:11: warning: no route takes mail for schol.test; nearest "school.test"`},
		{"", "aliases: {info@formerly.test: ann@school.test}", ""},
		{"", `aliases: {"*@formerly.test": ann@school.test}`, "12:11: warning: a star in an address stands for itself; each alias needs a line"},

		// A colon without a blank.
		{"hostname: ", "hostname:", `1:1: "hostname": a space has to follow the colon`},
		{"domains: ", "domains:", `6:5: "domains": a space has to follow the colon`},
		{"    tls: none\n", "    tls:none\n", `9:5: "tls": a space has to follow the colon`},
		{`- address: "127.0.0.1:9"`, `- address:127.0.0.1:9`, `8:9: "address": a space has to follow the colon`},
		{"", "soft:true", `12:1: "soft": a space has to follow the colon`},
		{"", "limits:\n  errors:3", `13:3: "errors": a space has to follow the colon`},
		{"", "limits:\n  errors:3\n  sessions: 9", `13:3: "errors": a space has to follow the colon`},
		{"", "privacy:\n  key:hunter2hunter2hunter2", `13:3: "key": a space has to follow the colon`},

		// A list without brackets, a server without its key.
		{"[school.test]", "school.test", `6:14: "domains": want a list, got text; put it into brackets`},
		{"[school.test]", "school.test, .school.test", `6:14: "domains": want a list, got text; put it into brackets`},
		{"[school.test]", `["school.test,other.test"]`, `6:15: "domains[0]": not a domain; several are a list, each in quotes of its own`},
		{"", "block: spam.test", `12:8: "block": want a list, got text; put it into brackets`},
		{"\n    servers:\n      - address: \"127.0.0.1:9\"", "\n    servers: 127.0.0.1:9", `7:14: "servers": want a list, got text; write [{address: "127.0.0.1:9"}]`},
		{"\n    servers:\n      - address: \"127.0.0.1:9\"", "\n    servers: {address: \"127.0.0.1:9\"}", `7:14: "servers": want a list, got a map; put it into brackets`},
		{`- address: "127.0.0.1:9"`, `- "127.0.0.1:9"`, `8:9: "servers[0]": want a map, got text; write {address: "127.0.0.1:9"}`},

		{"[school.test]", "[ann@school.test]", `6:15: "domains[0]": an address; write only its domain, which stands behind the at sign`},
		{"listeners:\n  - address", "listeners:\n    address", `3:5: "listeners": want a list, got a map; write a dash before it: - address: …`},
		{"", "tenants:\n  school: {domains: [school.test]}", `13:3: "tenants": want a list, got a map; each item has its name inside: {name: school, …}`},
		{"", "tenants: [school]", `12:11: "tenants[0]": want a map, got text; write {name: school, …}`},
		{"", "log: json", `12:6: "log": want a map, got text; write {format: json}`},
		{"", "thresholds: 5", `12:13: "thresholds": want a map, got a number; its keys are tag, quarantine, reject, greylist`},
		{"", "attachments: {ban: [exe]}", `12:20: "ban": want a map, got a list; write {extensions: […]}`},
		{"", "rules: {office.macro: reject}", `12:23: "rules": want a map, got text; write {action: reject}`},
		{"", "rules:\n  - office.macro: {action: reject}", `13:3: "rules": want a map, got a list; leave out the dashes or brackets`},
		{"", "subject_mark: [SPAM]", `12:15: "subject_mark": want text, got a list; put it into quotes, brackets and all`},
		{"", "aliases: {info@school.test: [a@school.test, b@school.test]}", `12:29: "aliases": want one address; for several let your server have a list`},

		// A key in the wrong place.
		{"", "max_message: 30MB", `12:1: unknown key "max_message"; it belongs under "routes" or "relay.routes" or "limits"`},
		{"    tls: none\n", "    tls: none\n    lookahead: 1MB\n", `10:5: unknown key "lookahead"; it belongs to the top level`},
		{"", "thresholds: {junk: 5}", `12:14: unknown key "junk"; its keys are tag, quarantine, reject, greylist`},

		// Addresses for reports.
		{"", "reports: {spam: spam}", `12:17: "spam": not an address, which has a local part, an at sign and a domain`},
		{"", "reports: {spam: spam@school.test}", `12:17: warning: the servers of school.test deliver mail within their domain themselves, so that reports of its users do not come here; use a domain of its own, such as report.school.test`},
		{"", "reports: {spam: a@report.school.test, traps: [A@report.school.test]}", `12:47: this address stands here twice`},
		{"", "reports: {token: short}", `12:18: warning: a token of 5 bytes can be guessed; "openssl rand -hex 32" makes one`},
		{"", "reports: {traps: a@school.test}\nfingerprint: {memory: 0}", `12:10: without memory (fingerprint.memory: 0) nothing can be learned from reports`},
		{"", "reports: {spam: spam@report.school.test, ham: ham@report.school.test, traps: [old@school.test]}", ""},

		// Words of other programs, and of YAML's older version.
		{"    tls: none\n", "    tls: yes\n", `9:10: "tls": want none, may, verify, pin, dane, auto, got "yes"; nearest "verify"`},
		{"    tls: none\n", "    tls: false\n", `9:10: "tls": want none, may, verify, pin, dane, auto, got "false"; nearest "none"`},
		{"    tls: none\n", "    tls: opportunistic\n", `9:10: "tls": want none, may, verify, pin, dane, auto, got "opportunistic"; nearest "may"`},
		{"", "rules: {office.macro: {action: bounce}}", `12:32: "action": want reject, defer, tag, divert, quarantine, deliver, discard, got "bounce"; nearest "reject"`},
		{"", "whitelist: [partner.test]", `12:1: unknown key "whitelist"; nearest "allow"`},
		{"", "denylist: [spam.test]", `12:1: unknown key "denylist"; nearest "block"`},
		{"", "dns_lists: zen.spamhaus.org", `12:12: "dns_lists": want a list, got text; write [{preset: spamhaus-zen}]`},
		{"", "link_lists: [spamcop]", `12:14: "link_lists[0]": want a map, got text`},
		{"", "shadow: yes", `12:9: "shadow": want true or false, got "yes"; nearest "true"`},
		{"", "shadow: True", ""},

		// Durations, numbers and networks.
		{"", "timeouts: {scan: 1m 10s}", `12:18: "scan": want a duration with unit, got "1m 10s"; write 1m10s`},
		{"", "timeouts: {scan: 30 seconds}", `12:18: "scan": want a duration with unit, got "30 seconds"; write 30s`},
		{"", "timeouts: {pool_age: 1day}", `12:22: "pool_age": want a duration with unit, got "1day"; write 24h`},
		{"", "thresholds:\n  reject: 15,5", `13:11: "reject": want a number, got "15,5"; write "15.5"`},
		{"", "limits: {exempt: [10.0.0.*]}", `12:19: "exempt[0]": "10.0.0.*" is no range of IP addresses; write "10.0.0.0/24"`},
		{"", "limits: {exempt: [10.0.0.0/255.0.0.0]}", `12:19: "exempt[0]": "10.0.0.0/255.0.0.0" is no range of IP addresses; write "10.0.0.0/8"`},
		{"", `limits: {exempt: ["[::1]/128"]}`, `12:19: "exempt[0]": "[::1]/128" is no range of IP addresses; write "::1/128"`},

		// Names and addresses.
		{"mx.school.test", "mx.school.test.", `1:11: "hostname": "mx.school.test." is no host name; write "mx.school.test"`},
		{"mx.school.test", "https://mx.school.test/", `1:11: "hostname": "https://mx.school.test/" is no host name; write "mx.school.test"`},
		{"mx.school.test", "192.0.2.1", `1:11: "hostname": "192.0.2.1" is no host name`},
		{"mx.school.test", "mx", `1:11: warning: "mx" has no domain; mail servers reject such a name (RFC 5321 section 4.1.1.1)`},
		{`address: "127.0.0.1:0"`, "address: 25", `3:14: "address": want host:port, got "25"; write ":25" for every address`},
		{`"127.0.0.1:0"`, "::1:25", `3:14: "address": want host:port, got "::1:25"; write "[::1]:25" or the like`},
		{`"127.0.0.1:9"`, "mail.school.test", `8:18: "address": want host:port, got "mail.school.test"; write "mail.school.test:25" or the like`},
		{`"127.0.0.1:9"`, "smtp:mail.school.test:smtp", `8:18: "address": want host:port, got "smtp:mail.school.test:smtp"; write "mail.school.test:25" or the like`},
		{`"127.0.0.1:9"`, "unix:private/dovecot-lmtp", `8:18: "address": want host:port, got "unix:private/dovecot-lmtp"; mail servers are reached over TCP`},

		// Ports that are for something else, or taken.
		{`"127.0.0.1:9"`, `"127.0.0.1:465"`, "8:18: warning: port 465 begins with TLS; set implicit_tls: true, or use port 25"},
		{`"127.0.0.1:9"`, `"127.0.0.1:587"`, "8:18: warning: port 587 is for users who log in; use port 25"},
		{`"127.0.0.1:9"`, `"127.0.0.1:24"`, "8:18: warning: port 24 is for LMTP; set protocol: lmtp"},
		{"address: \"127.0.0.1:0\"\nadmin: {address: \"127.0.0.1:0\"}", "address: \":25\"\nadmin: {address: \"127.0.0.1:25\"}", `4:18: listener "smtp" listens on :25 already`},
		{`address: "127.0.0.1:0"`, "address: \"0.0.0.0:25\"\n  - address: \"[::]:25\"", ""},
		{`address: "127.0.0.1:0"`, "address: \"0.0.0.0:25\"\n  - address: \"127.0.0.1:25\"", `4:14: listener "smtp" listens on 0.0.0.0:25 already`},

		// Allowed senders that everybody can claim to be.
		{"", "allow: [school.test]", `12:9: warning: everybody can write in the name of school.test; add where it sends from: "school.test 192.0.2.0/24"`},
		{"", "allow: [school.test 192.0.2.0/24, friend.test]", ""},
		{"", "block: [/etc/sluice/block.txt]", `12:9: "block": write "file:/etc/sluice/block.txt" for the entries of a file`},
		{"", "quarantine: sender\nthresholds: {quarantine: 9, reject: 15}", ""},
		{"  - domains", "  - name: sender\n    domains", `6:11: warning: quarantine: sender has mail stay with its sender, it does not go to this route; use another name`},
		{"", "quarantine: asside", `12:13: "quarantine": no route has this name; nearest "aside"`},

		// Invalid YAML.
		{"    tls: none\n", "\ttls: none\n", "9:1: a tab; indent with spaces"},
		{"    tls: none\n", "   tls: none\n", "9:4: does not fit what stands above; the keys of one map begin in the same column"},
		{"hostname: ", "hostname = ", `1:1: "hostname": a colon has to follow`},
		{"hostname: ", "// name\nhostname: ", "1:1: a comment begins with #"},
		{`"127.0.0.1:0"`, `"127.0.0.1:0`, `3:3: "address": the quote at its beginning is not closed`},
		{`"127.0.0.1:0"`, `[::1]:25`, `3:19: "address": put its value into quotes, as it has brackets`},
		{"[school.test]", "[school.test", "6:3: the brackets [ and ] do not match"},
		{"", "subject_mark: #spam", `12:1: "subject_mark" has no value: # begins a comment; put the value into quotes`},
		{"", "subject_mark: 'it's spam'", `12:19: "subject_mark": put it into double quotes, as it has an apostrophe`},
		{"", "rules:\n  office.macro:\n    text: Sorry: no macros", `14:11: "text": put its value into quotes, as it has a colon and a space`},
		{"", "privacy: {key: @hunter2hunter2hunter2}", `12:16: "key": put its value into quotes, as it begins with a character that means something else`},

		// Characters that web pages and word processors insert.
		{"hostname: ", "hostname:\u00a0", "1:10: here is a U+00A0 from a web page or word processor; delete it, or type a space instead"},
		{"mx.school.test", "“mx.school.test”", `1:11: “ only looks like "; type that instead`},
		{"  - domains", "  – domains", "6:3: – only looks like -; type that instead"},
		{"", "subject_mark: \"“spam” – \u00a0\" # “so”", ""},
		{"", "subject_mark: \"B\xfcro\"", "12:1: not UTF-8; save the file in that encoding"},

		// A quarantine that leads to the inboxes.
		{"", "quarantine: inbox", `12:13: warning: route "inbox" leads to the recipients' own server, 127.0.0.1:9: quarantined mail arrives in the inbox without a mark; use a route with a recipient`},
		{"", "tenants: [{name: a, domains: [school.test], quarantine: school.test}]", `12:57: warning: route "school.test" leads to the recipients' own server, 127.0.0.1:9: quarantined mail arrives in the inbox without a mark; use a route with a recipient`},
		{"", "rules: {literal.gtube: {action: quarantine, route: inbox}}", `12:52: warning: route "inbox" leads to the recipients' own server, 127.0.0.1:9: quarantined mail arrives in the inbox without a mark; use a route with a recipient`},
		{`inbox, servers: [{address: "127.0.0.1:9"}], tls: none}`, "inbox, servers: [{address: \"localhost:9\"}], tls: none}\nquarantine: inbox",
			`12:13: warning: route "inbox" leads to the recipients' own server, 127.0.0.1:9: quarantined mail arrives in the inbox without a mark; use a route with a recipient`},
		{"inbox, servers: [{address: \"127.0.0.1:9\"}], tls: none}", "inbox, mx: true}\nquarantine: inbox",
			`12:13: warning: route "inbox" leads to the recipients' own server, by MX: quarantined mail arrives in the inbox without a mark; use a route with a recipient`},
		{"", "quarantine: aside", ""},
		{"inbox, servers: [{address: \"127.0.0.1:9\"}], tls: none}", "inbox, recipient: spam@school.test, servers: [{address: \"127.0.0.1:9\"}], tls: none}\nquarantine: inbox", ""},
		{"inbox, ", "inbox, recipient: spam, ", `11:30: "recipient": not an address, which has a local part, an at sign and a domain`},
		{"domains: [school.test]", "domains: [school.test]\n    recipient: spam@school.test", `7:16: "recipient": only for a route without domains; give the quarantine a route of its own, which may have the same servers`},
	} {
		text := mistakenConfig + c.new + "\n"
		if c.old != "" {
			text = strings.Replace(mistakenConfig, c.old, c.new, 1)
		}
		file := filepath.Join(t.TempDir(), "sluice.yaml")
		writeFile(t, file, text)
		_, found := assemble.Load(config.Source{File: file})
		var got []string
		for _, p := range found {
			got = append(got, strings.TrimPrefix(p.String(), file+":"))
		}
		if c.want == "" && len(got) > 0 || c.want != "" && !slices.Equal(got, []string{c.want}) {
			t.Errorf("%s:\n got %s\nwant %s", c.new, strings.Join(got, "\n     "), c.want)
		}
	}
}
