package config

import (
	"strings"
	"testing"
)

const smallFile = `hostname: mx.test
listeners: [{address: ":25"}]
routes: [{domains: [y.test], servers: [{address: "127.0.0.1:9"}]}]
`

const largeFile = smallFile + `cluster: {secret: "0123456789abcdef0123456789abcdef", address: "0.0.0.0:7000", peers: [mx1.test, mx2.test]}
console: {secret: "0123456789abcdef0123456789abcdef", tokens: [{name: t, token: "0123456789abcdef0123456789abcdef", role: operator}]}
stores: [{name: eu, url: "https://s3.test", bucket: mail}]
tenants: [{name: school, domains: [y.test], admins: [ann@y.test], mailboxes: {ann@y.test: {block: [x.test]}}}]
dns_lists: [{name: zen, zone: zen.test, score: 5}]
antivirus: {engines: [{name: av, address: "127.0.0.1:3310", in_memory: true}]}
`

func loadText(t *testing.T, text string, flags ...string) *File {
	t.Helper()
	return mustLoad(t, Source{File: "-", Stdin: strings.NewReader(text), Flags: flags})
}

// If this hash changes, the pods of two releases warn of each other during a rollout, which needs an upgrade note.
func TestHashOutlivesNewKeys(t *testing.T) {
	const want = "56dced46211c"
	for _, flag := range []string{"final_crlf=add", "cluster.advertise=10.0.0.7"} { // a default, and what the chart passes
		if got := loadText(t, largeFile, flag).Hash; got != want {
			t.Errorf("%s with %s, want %s", got, flag, want)
		}
	}
}

func TestEachChangeGivesAnotherHash(t *testing.T) {
	seen := map[string]string{}
	for _, more := range []string{
		"", "attachments: {}", "attachments: {default: false}", "received_for: true", "subject_mark: a", `subject_mark: ""`, "thresholds: {tag: 3}",
		"thresholds: {reject: 30}", "block: [a.test]", "block: [a.test, b.test]", "allow: [a.test]", "allow: [{sender: a.test, rules: [literal.gtube]}]",
		"mailboxes: {a@y.test: {}}", "mailboxes: {b@y.test: {}}", "mailboxes: {a@y.test: {attachments: {}}}", "mailboxes: {a@y.test: {thresholds: {tag: 0}}}",
		"mailboxes: {a@y.test: {shadow: true}}", "aliases: {a@y.test: b@y.test}", "aliases: {a@y.test: c@y.test}", "limits: {sessions: 7}",
		"limits: {max_message: 1MiB}", "timeouts: {scan: 7s}", "dns_lists: [{preset: uribl}]", "dns_lists: [{preset: uribl, names: registered}]",
		"privacy: {key: 0123456789abcdef}",
	} {
		hash := loadText(t, smallFile+more).SharedHash
		if other, ok := seen[hash]; ok {
			t.Errorf("%q has the hash of %q", more, other)
		}
		seen[hash] = more
	}
}

// Else a guess at a secret could be tested against the hash.
func TestSecretsAreNotHashed(t *testing.T) {
	file := tempFile(t, "")
	for _, more := range []string{
		"privacy: {key: SECRET}", "cluster: {secret: [SECRET]}", `stores: [{name: s, url: "https://s3.test", bucket: b, access_key: a, secret_key: SECRET}]` + "\nconsole: {secret: SECRET}",
		`subject_mark: "${file:FILE}"`, `allow: ["${file:FILE}"]`, `aliases: {a@y.test: "${file:FILE}@y.test"}`,
	} {
		hashWith := func(secret string) string {
			writeFile(t, file, secret)
			return loadText(t, smallFile+strings.NewReplacer("SECRET", secret, "FILE", file).Replace(more)).Hash
		}
		if hashWith(strings.Repeat("a", 32)+".test") != hashWith(strings.Repeat("b", 40)+".test") {
			t.Errorf("%s: the secret counts", more)
		}
	}
}

func TestSharedHashLeavesOutTheHost(t *testing.T) {
	base := loadText(t, largeFile)
	for flag, own := range map[string]bool{
		"hostname=mx2.test":                 true,
		"listeners.0.address=192.0.2.2:25":  true,
		"admin.address=192.0.2.2:8025":      true,
		"console.address=127.0.0.2:8026":    true,
		"cluster.address=192.0.2.2:7000":    true,
		"cluster.advertise=192.0.2.2":       true,
		"cluster.peers=mx1.test":            true,
		"routes.0.source_address=192.0.2.2": true,
		"routes.0.ehlo_name=out2.test":      true,
		"cluster.redis_wait=20ms":           true,
		"cluster.redis_wait=30ms":           false,
		"cluster.memory=1GiB":               false,
		"routes.0.tls=none":                 false,
		"thresholds.reject=12":              false,
	} {
		if same := loadText(t, largeFile, flag).SharedHash == base.SharedHash; same != own {
			t.Errorf("%s: the same hash: %t", flag, same)
		}
	}
	if other := loadText(t, strings.Replace(largeFile, "127.0.0.1:9", "127.0.0.1:10", 1)); other.SharedHash == base.SharedHash {
		t.Error("the address of a server does not count")
	}
}
