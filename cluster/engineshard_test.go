package cluster

import (
	"crypto/tls"
	"fmt"
	"os"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// withTLS returns the settings for a Redis with TLS that asks for a certificate.
func withTLS(c Config) Config {
	own := smtptest.TheCA().Certificate("pod.test")
	c.RedisRoots, c.RedisCertificate = smtptest.TheCA().Pool(), func() *tls.Certificate { return &own }
	return c
}

func countAnswers(from *Peer, kind byte, calls int, to string) (n int) {
	answered := make(chan bool)
	for range calls {
		go func() { answered <- answersOf(from, kind, nil, to)[to] != nil }()
	}
	for range calls {
		if <-answered {
			n++
		}
	}
	return n
}

func TestRedisRightsAreDocumented(t *testing.T) {
	page, err := os.ReadFile("../docs/cluster.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, rights := range []string{">PASSWORD " + smtptest.RedisRights + "\n", "sluice " + smtptest.RedisClusterRights + "\n"} {
		if !strings.Contains(string(page), rights) {
			t.Errorf("the page lacks %s", rights)
		}
	}
}

func TestRedisAddresses(t *testing.T) {
	for address, want := range map[string]string{
		"redis://a.test?cluster=true":            "",
		"rediss://a.test/0?addr=b.test:6379":     "",
		"redis://a.test/1?cluster=true":          "only database 0",
		"redis://a.test?cluster=yes":             "cluster=true",
		"redis://a.test?addr=b.test":             "HOST:PORT",
		"unix:///run/redis?cluster=true":         "redis://",
		"redis://a.test?master_name=m&cluster=1": "unexpected option",
	} {
		if _, err := newConnector(Config{Redis: address}); (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want %q", address, err, want)
		}
	}
	if _, err := newConnector(withTLS(Config{Redis: "redis://a.test"})); err == nil {
		t.Error("an authority is accepted for an address without TLS")
	}
}

func TestSpreadReachesAllPartitions(t *testing.T) {
	p := New(Config{Redis: "redis://a.test"})
	if keys := p.Spread(key(1)); len(keys) != 1 {
		t.Errorf("%d keys for a single server", len(keys))
	}
	engineOf(p).sharded.Store(true)
	tags := map[string]bool{}
	for _, k := range p.Spread([16]byte{8: 250, 15: 7}) {
		tags[engineOf(p).layout().tagOf(registerKey{18, k})] = true
	}
	if len(tags) != len(clusterTags) {
		t.Errorf("only %v", tags)
	}
}
