//go:build integration

package setup

import (
	"strings"
	"testing"

	"sluice/policy"
	"sluice/stream/upstream"
	"sluice/test/smtptest"
)

func TestProbeSpeaksProxyToPostfix(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		postscreen  bool
		given, want string
	}{
		"postscreen":            {true, proxyV2, proxyV2},
		"postscreen, version 1": {true, proxyV1, proxyV1},
		"postscreen, found out": {true, "", proxyV2},
		"smtpd, found out":      {false, "", proxyV2},
	} {
		t.Run(name, func(t *testing.T) {
			h := newContainer(t)
			key := map[bool]string{true: "postscreen_upstream_proxy_protocol", false: "smtpd_upstream_proxy_protocol"}[c.postscreen]
			h.server = smtptest.StartPostfix(t, smtptest.PostfixOptions{Postscreen: c.postscreen, Settings: map[string]string{key: "haproxy"}}).Addr
			wantWords(t, h.mustPrepare("SETUP_IDENTITY=" + c.given)[ConfigFile], "identity: "+c.want)

			settings, servers := h.load().ServerSettings().WithDefaults(), upstream.New(nil, nil, nil)
			defer servers.Close()
			reached := servers.Check(t.Context(), &settings, settings.Routes)
			if warnings := CheckTrust(t.Context(), servers, &settings, reached); !reached[0].Works || len(warnings) > 0 {
				t.Error(reached, warnings)
			}
		})
	}
}

func TestCheckNoticesThatPostfixRelays(t *testing.T) {
	for networks, relays := range map[string]bool{"127.0.0.0/8": true, "": false} {
		t.Run(networks, func(t *testing.T) {
			p := smtptest.StartPostfix(t, smtptest.PostfixOptions{Settings: map[string]string{"mynetworks": networks}})
			t.Setenv("TMPDIR", t.TempDir())
			if got := checkTrust(t, p.Addr, policy.Route{}); strings.Contains(got, "would relay") != relays || strings.Contains(got, "whether") {
				t.Error(got)
			}
		})
	}
}
