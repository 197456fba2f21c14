package filtertest

import (
	"bytes"
	"context"
	"slices"
	"testing"

	"sluice/filter"
	"sluice/mail/wire"
	"sluice/policy"
)

// A sloppy module has one of the faults that this package must expose: it publishes a finding for
// each piece, or keeps a slice.
type sloppy struct{ pieces, keeps bool }

func (sloppy) Name() string { return "sloppy" }

func (s sloppy) Open(_ *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	filter.Links.Subscribe(ch, func(l filter.Link) { ch.Publish(policy.Finding{Rule: "sloppy.link", Detail: l.URL}) })
	return &sloppyScanner{sloppy: s, ch: ch}
}

func (sloppy) CheckSession(_ context.Context, s *filter.Session, ch *filter.Channel) {
	ch.Publish(policy.Finding{Rule: "sloppy.session", Detail: s.Helo})
}

func (sloppy) CheckSender(_ context.Context, _ *filter.Session, _ *filter.Envelope, ch *filter.Channel) {
	ch.Publish(policy.Finding{Rule: "sloppy.sender"})
	ch.Authenticated("spf=none")
}

func (sloppy) CheckRecipient(_ context.Context, _ *filter.Session, _ *filter.Envelope, to filter.Recipient, ch *filter.Channel) {
	if to.To.IsPostmaster() {
		ch.Publish(policy.Finding{Rule: "sloppy.postmaster"})
	}
}

type sloppyScanner struct {
	sloppy
	ch   *filter.Channel
	kept []byte
}

func (s *sloppyScanner) Write(p []byte) {
	s.kept = p
	if s.pieces {
		s.ch.Publish(policy.Finding{Rule: "sloppy.piece"})
	}
}

func (s *sloppyScanner) Finish(context.Context) error {
	if s.keeps && bytes.Contains(s.kept, []byte("x")) {
		s.ch.Publish(policy.Finding{Rule: "sloppy.kept"})
	}
	return nil
}

func (s *sloppyScanner) Close() {}

// deaf records that a test failed, without failing it.
type deaf struct {
	testing.TB
	failed bool
}

func (d *deaf) Errorf(string, ...any) { d.failed = true }

func TestCutsNoticesCutting(t *testing.T) {
	for _, c := range []struct {
		module sloppy
		failed bool
	}{{sloppy{}, false}, {sloppy{pieces: true}, true}} {
		d := &deaf{TB: t}
		if Cuts(d, c.module, Message{Content: []byte("some message")}); d.failed != c.failed {
			t.Errorf("%+v: failed %v", c.module, d.failed)
		}
	}
}

func TestPiecesAreSpoilt(t *testing.T) {
	r := Run(t, sloppy{keeps: true}, Message{Content: []byte("xxx")})
	if got := Rules(r.Findings); slices.Contains(got, "sloppy.kept") {
		t.Errorf("a slice kept after Write still holds its content: %v", got)
	}
}

func TestWholeMessage(t *testing.T) {
	r := Run(t, sloppy{}, Message{
		Session:  filter.Session{Helo: "x.test"},
		Envelope: filter.Envelope{Recipients: []filter.Recipient{{}, {To: wire.PathOf("postmaster", "")}}},
		Publish:  func(ch *filter.Channel) { filter.Links.Publish(ch, filter.Link{URL: "u"}) },
	})
	if len(r.Session) != 2 || r.Session[0].Detail != "" || r.Session[1].Detail != "x.test" {
		t.Errorf("session %v", r.Session)
	}
	if got := Rules(r.Sender); !slices.Equal(got, []string{"sloppy.sender"}) || !slices.Equal(r.Authentication, []string{"spf=none"}) {
		t.Errorf("sender %v, authentication %q", got, r.Authentication)
	}
	if len(r.Recipients) != 2 || len(r.Recipients[0]) != 0 || len(r.Recipients[1]) != 1 {
		t.Errorf("recipients %v", r.Recipients)
	}
	if got := Rules(r.Findings); !slices.Equal(got, []string{"sloppy.session", "sloppy.session", "sloppy.sender", "sloppy.link"}) {
		t.Errorf("findings %v", got)
	}
}
