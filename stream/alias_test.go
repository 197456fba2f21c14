package stream_test

import (
	"slices"
	"testing"

	"sluice/policy"
)

func TestServersAliasesAreNotRewritten(t *testing.T) {
	up := startServer(t, nil)
	file, err := policy.New(policy.Settings{
		Routes:  []policy.Route{{Name: "y", Domains: []string{"y.test"}, TLS: policy.TLSNone, Servers: []policy.Server{{Address: up.Addr()}}}},
		Aliases: map[string]string{"lee@y.test": "ann@y.test", "moved@y.test": "ann@y.test"},
	})
	if err != nil {
		t.Fatal(err)
	}
	s := startSluice(t, up, func(c *config) { c.Setup.ServerAliases = file }, withSettings(func(all *policy.Settings) {
		all.Aliases = map[string]string{"lee@y.test": "ann@y.test", "moved@y.test": "bea@y.test", "new@y.test": "cleo@y.test"}
	}))
	queue("Subject: x\r\n\r\nx\r\n", "lee@y.test", "moved@y.test", "new@y.test").attempt(s, false)
	if got, want := up.Messages()[0].To, []string{"lee@y.test", "bea@y.test", "cleo@y.test"}; !slices.Equal(got, want) {
		t.Errorf("the server got %v, want %v", got, want)
	}
}
