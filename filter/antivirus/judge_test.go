package antivirus

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/mail/wire"
	"sluice/policy"
)

// A judged is the result for a message that advisers have judged.
type judged struct {
	findings []policy.Finding
	about    map[int][]policy.Finding
	fields   []string
	votes    []filter.EngineVote
}

// said returns the findings, and the recipients that they are about.
func (j judged) said() string {
	all := said(j.findings)
	for i := range 10 {
		for _, f := range j.about[i] {
			all += "; to " + string(rune('0'+i)) + ": " + f.Rule + " " + f.Detail
		}
	}
	return strings.TrimPrefix(all, "; ")
}

// sender is the usual session in these tests.
var sender = filter.Session{
	ID: "S", Peer: netip.MustParseAddrPort("192.0.2.7:4711"), PTR: "mail.x.test", Helo: "helo.x.test", TLS: "TLS1.3 TLS_AES_128_GCM_SHA256",
}

func path(t testing.TB, text string) wire.Path {
	t.Helper()
	p, err := wire.ParsePath(text)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// judge sends a message from a@x.test through a chain that only has m.
func judge(t testing.TB, m *Module, s filter.Session, content string, flows bool, to ...string) judged {
	t.Helper()
	chain, err := filter.New(filter.Entry{Module: m, Deadline: m.Deadline(), OnFailure: m.OnFailure()})
	if err != nil {
		t.Fatal(err)
	}
	visit := chain.Visit()
	defer visit.Close()
	visit.Helo(t.Context(), s)
	run := visit.Begin(t.Context(), filter.Envelope{ID: "S.1", From: path(t, "a@x.test"), Size: -1})
	defer run.Close()
	var recipients []filter.Recipient
	for _, one := range to {
		recipients = append(recipients, filter.Recipient{To: path(t, one)})
	}
	run.Open(recipients)
	rest := []byte(content)
	if flows {
		run.Write(rest[:1])
		run.Overflow()
		rest = rest[1:]
	}
	for piece := range slices.Chunk(rest, chunkSize) {
		run.Write(piece)
	}
	j := judged{findings: run.Finish(t.Context()), about: run.AboutRecipients(), fields: run.Fields(), votes: run.Votes()}
	if err := chain.Wait(t.Context()); err != nil {
		t.Errorf("a scanner is left: %v", err)
	}
	return j
}
