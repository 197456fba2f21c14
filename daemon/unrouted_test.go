package daemon

import (
	"fmt"
	"net/http"
	"net/netip"
	"regexp"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

func TestUnroutedMailIsNamedInBothModes(t *testing.T) {
	h := startShadowHost(t, `stores: [{name: a, url: "file://`+t.TempDir()+`"}]`)
	h.publishForwardingZone("new.test. IN MX 10 mx.school.test.")
	want := func(reply string, isNamed bool) {
		t.Helper()
		if got := h.sendFrom(farServer, "in", "x@far.test", "kim@new.test", letterOf("x@far.test")); !strings.HasPrefix(got, reply) {
			t.Fatalf("%s, want %s", got, reply)
		}
		smtptest.Await(t, smtptest.Patience, "the checklist to follow", func() bool {
			got := string(h.ops.want(http.StatusOK, "GET /checklist"))
			return strings.Contains(got, "no route: new.test") == isNamed && strings.Contains(got, "outside domains: "+farServer) == isNamed
		})
	}
	want("RCPT 451 4.7.1 Relay denied", true)
	if s := h.status.summarise(t.Context()); s.LastHour.Waiting > 0 || s.Today["deferred"] != 1 || !strings.Contains(fmt.Sprint(s.Problems), "new.test") {
		t.Errorf("%+v, %+v", s, s.LastHour)
	}
	h.ops.want(http.StatusOK, `POST /protection {"on":true}`)
	want("RCPT 451 4.7.1 Relay denied", false)
	if s := h.status.summarise(t.Context()); !strings.Contains(fmt.Sprint(s.Problems), "new.test") {
		t.Errorf("with protection on: %+v", s)
	}
	h.ops.want(http.StatusOK, `POST /protection {"on":false}`)
	want("RCPT 451 4.7.1 Relay denied", true)
	h.rewrite("[all.test]", "[all.test, new.test]")
	want("250", false)
	h.rewrite("[all.test, new.test]", "[all.test]")
	h.sendFrom(farServer, "in", "x@far.test", "kim@new.test", letterOf("x@far.test"))
	smtptest.Await(t, smtptest.Patience, "the lost route", func() bool {
		return strings.Contains(string(h.ops.want(http.StatusOK, "GET /checklist")), "lost their route: new.test")
	})
}

func TestOwnSPFIsToldFromAProviders(t *testing.T) {
	h := startShadowHost(t, "")
	h.publishForwardingZone(`all.test. IN TXT "v=spf1 include:big.test include:_spf.all.test -all"`,
		`_spf.all.test. IN TXT "v=spf1 ip4:192.0.2.7 -all"`, `big.test. IN TXT "v=spf1 ip4:198.51.100.0/24 -all"`)
	for client, want := range map[string]string{"192.0.2.7": "true false", "198.51.100.1": "true true", "203.0.113.1": "false false"} {
		if got := fmt.Sprint(h.site.CheckSPF(t.Context(), "all.test", netip.MustParseAddr(client))); got != want {
			t.Errorf("%s: %s, want %s", client, got, want)
		}
	}
}

func TestUnroutedMailIsDeferredButNoOutage(t *testing.T) {
	h := startShadowHost(t, "")
	h.ops.want(http.StatusOK, `POST /protection {"on":true}`)
	reply := h.sendFrom(farServer, "in", "x@far.test", "kim@new.test", letterOf("x@far.test"))
	smtptest.Await(t, smtptest.Patience, "a deferral in the history", func() bool {
		return strings.Contains(string(h.ops.want(http.StatusOK, "GET /mail?to=kim@new.test")), `"verdict":"deferred"`)
	})
	if s := h.status.summarise(t.Context()); s.LastHour.Waiting > 0 {
		t.Errorf("%+v", s.LastHour)
	}
	id := regexp.MustCompile(`[0-9A-Z]{13}\.\d+`).FindString(reply)
	if story := string(h.ops.want(http.StatusOK, "GET /mail/"+id)); !strings.Contains(story, "was not accepted") {
		t.Errorf("the answer for its sender: %s", story)
	}
}
