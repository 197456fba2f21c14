package spool

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/emersion/go-message"

	"sluice/mail/wire"
	"sluice/quarantine/vault"
)

// partsOf returns the three parts of a notice, which must be fit for any server.
func partsOf(t *testing.T, c vault.Card, f failure, content string) (parts []string) {
	t.Helper()
	text := must(writeNotice("mx.test", &vault.Entry{ID: "1", Card: c}, f, strings.NewReader(content)))
	for line := range strings.SplitSeq(string(text), "\r\n") {
		if len(line) > 998 || strings.ContainsFunc(line, func(c rune) bool { return c != '\t' && !isPrintable(c) }) {
			t.Fatalf("line %q", line)
		}
	}
	m := must(message.Read(bytes.NewReader(text)))
	kind, params, _ := m.Header.ContentType()
	kinds := []string{kind + " " + params["report-type"] + " " + m.Header.Get("Auto-Submitted")}
	for r := m.MultipartReader(); ; {
		part, err := r.NextPart()
		if err != nil {
			break
		}
		kind, _, _ := part.Header.ContentType()
		kinds, parts = append(kinds, kind), append(parts, string(must(io.ReadAll(part.Body))))
	}
	if !slices.Equal(kinds, []string{"multipart/report delivery-status auto-replied", "text/plain", "message/delivery-status", "text/rfc822-headers"}) {
		t.Fatalf("%q in\n%s", kinds, text)
	}
	return parts
}

func TestNotice(t *testing.T) {
	c := vault.Card{
		Received: time.Date(2026, 12, 1, 8, 30, 0, 0, time.UTC),
		Envelope: vault.Envelope{From: "a@x.test", To: "ann@y.test", Ret: "FULL", EnvID: "id+2B1", ORcpt: "rfc822;info+2Bshop@y.test"},
	}
	content := "X-Sluice-Released: secret\r\nX-Sluice-Findings: a,\r\n b\r\nx-spam: Yes\r\nX-Sluice-Sent: 1 2 3\r\nSubject: Grüße\r\n folded\r\n\r\nTo: the body\r\n"
	parts := partsOf(t, c, failure{RuleRefused, wire.Reply{Code: 550, Enhanced: "5.1.1", Text: "has\nleft"}}, content)
	status := "Original-Envelope-Id: id+1\r\nReporting-Mta: dns; mx.test\r\nArrival-Date: Tue, 01 Dec 2026 08:30:00 +0000\r\n\r\n" +
		"Original-Recipient: rfc822;info+shop@y.test\r\nFinal-Recipient: rfc822; ann@y.test\r\nAction: failed\r\nStatus: 5.1.1\r\n" +
		"Diagnostic-Code: smtp; 550 5.1.1 has left\r\n"
	if !strings.Contains(parts[0], "ann@y.test") || !strings.Contains(parts[0], "has left") || parts[1] != status || parts[2] != "X-Sluice-Sent: 1 2 3\r\nSubject: Grüße\r\n folded\r\n" {
		t.Errorf("%q", parts)
	}

	c.Envelope = vault.Envelope{From: "a@x.test", To: "jö+x@y.test"}
	parts = partsOf(t, c, failure{rule: RuleExpired}, "Subject: s\r\nDear Ann: no empty line\r\n")
	if !strings.HasSuffix(parts[1], `Final-Recipient: utf-8; j\x{F6}\x{2B}x@y.test`+"\r\nAction: failed\r\nStatus: 4.4.7\r\n") || parts[2] != "Subject: s\r\n" {
		t.Errorf("%q", parts)
	}

	c.Envelope = vault.Envelope{From: "a@x.test", To: "bea@y.test", Given: "head@y.test"}
	if all := strings.Join(partsOf(t, c, failure{rule: RuleExpired}, "Subject: s\r\n"), ""); strings.Count(all, "head@y.test") != 2 || strings.Contains(all, "bea@") {
		t.Errorf("for an alias: %q", all)
	}

	if _, err := writeNotice("mx.test", &vault.Entry{}, failure{}, iotest.ErrReader(vault.ErrDamaged)); !errors.Is(err, vault.ErrDamaged) {
		t.Errorf("of a damaged message: %v", err)
	}
}

// checkNotice checks that foreign text adds no field or part to a notice, and that no body gets into it.
func checkNotice(t *testing.T, text string) {
	param := text[:min(len(text), 100)]
	c := vault.Card{Envelope: vault.Envelope{From: "a@x.test", To: "ann@y.test", EnvID: param, ORcpt: param}}
	parts := partsOf(t, c, failure{RuleRefused, wire.Reply{Code: 550, Text: text}}, text+"\r\n\r\nbody: 4711\r\n")
	if strings.Count(parts[1], "\r\nAction:") != 1 || strings.Count(parts[1], "\r\n\r\n") != 1 || strings.Contains(parts[2], "4711") && !strings.Contains(text, "4711") {
		t.Errorf("%q gives %q", text, parts)
	}
}

func TestNoticeWithForeignText(t *testing.T) {
	pieces := []string{"\r\n", "\n", "\r", "+0D+0A", "Action: delivered", "A: ", " ", "\x00", "\xff", "ü", "--", strings.Repeat("x", 1200)}
	r := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		var text string
		for range r.IntN(8) {
			text += pieces[r.IntN(len(pieces))]
		}
		checkNotice(t, text)
	}
}

func FuzzNotice(f *testing.F) {
	f.Add("A: b\r\n+0D+0AAction: delivered")
	f.Fuzz(checkNotice)
}
