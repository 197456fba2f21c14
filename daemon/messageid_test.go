package daemon

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

func TestHelpdeskFindsMailByMessageIDAndName(t *testing.T) {
	const tenants = "tenants: [{name: school, domains: [school.test]}, {name: clinic, domains: [clinic.test]}]\ngreylist: off\n"
	fields := map[string]string{ // by id
		"CA+canary=x@mail.test":                " <%s>",
		"!&!AAAAYAA/KD8==@far.test":            " <%s> (added by postmaster@far.test)",
		"AM0PR04MB1@eurprd04.test":             "\r\n\t<%s>",
		"2026-12-17.4F4HGT0NQ0Y68.1@[::1]":     " <%s>",
		"scanner0042":                          " %s",
		strings.Repeat("x", 400) + "@far.test": " <%s>",
	}
	for _, keeps := range []bool{false, true} {
		h := startReviewHost(t, fmt.Sprintf("%stracking: {subjects: %t, addresses: hashed}\n", tenants, keeps))
		for id, form := range fields {
			h.deliverFrom(farServer, "in", "x@far.test", "ann@school.test",
				"From: =?utf-8?q?Zo=C3=AB_Quill?= <x@far.test>\r\nSubject: Fees\r\nMessage-Id:"+fmt.Sprintf(form, id)+"\r\n\r\nPlease pay.\r\n")
		}
		h.deliverFrom(farServer, "in", "x@far.test", "ann@school.test", letterOf(`"private@far.test" <private@far.test>`))
		smtptest.Await(t, smtptest.Patience, "the history", func() bool { return len(h.ops.listMail("")) == len(fields)+1 })
		school, clinic := signIn(t, h.Proxy, "helpdesk", "school"), signIn(t, h.Proxy, "helpdesk", "clinic")
		want := map[string]int{"zoë quill": map[bool]int{true: len(fields)}[keeps], "private": 0, "Message-ID: <x@far.test>": 0, "<x@far.test>": len(fields) + 1}
		for id := range fields {
			for _, form := range []string{"%s", " <%s>\n", "Message-ID:\r\n <%s>", "message-id=%s"} {
				want[fmt.Sprintf(form, id)] = 1
			}
		}
		for text, n := range want {
			if q := "q=" + url.QueryEscape(text); len(school.listMail(q)) != n || len(clinic.listMail(q)) > 0 {
				t.Errorf("subjects %t: %q finds %v, want %d; another tenant finds %v", keeps, text, school.listMail(q), n, clinic.listMail(q))
			}
		}
		h.wantTextOnly("/mail?q=scanner0042", "with the Message-ID scanner0042")
		if log := h.output.String(); strings.Contains(log, "canary") || strings.Contains(log, "Quill") {
			t.Error(log)
		}
	}
}
