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

// The hashes are those that the last release prints for these files, with the defaults that it had. With others, its
// pods and new ones would warn of each other.
func TestHashIsThatOfTheLastRelease(t *testing.T) {
	defaults := []string{"authres_forged=keep", "learned.keep=false"}
	for want, text := range map[string]string{"7e4cd599cdf7": smallFile, "2ee02dddbc5a": largeFile} {
		if got := loadText(t, text, defaults...).Hash; got != want {
			t.Errorf("%s, want %s for\n%s", got, want, text)
		}
	}
	if got := loadText(t, largeFile, append(defaults, "cluster.advertise=10.0.0.7")...).Hash; got != "2ee02dddbc5a" {
		t.Errorf("%s with the address that the chart passes", got)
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
