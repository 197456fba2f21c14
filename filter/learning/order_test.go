package learning

import (
	"context"
	"slices"
	"testing"
	"time"

	"sluice/filter"
	"sluice/filter/headers"
	"sluice/filter/learning/everyday"
	"sluice/filter/links"
	"sluice/filter/sender"
	"sluice/policy"
	"sluice/test/smtptest"
)

// A verifier stands for module auth, where the author has signed.
type verifier struct {
	witness
	author string
}

func (v verifier) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	v.channel = ch
	return v
}

func (v verifier) Finish(context.Context) error {
	i := filter.Identity{Method: "dkim", Domain: policy.DomainOf(v.author), Authenticates: true}
	filter.Identities.Publish(v.channel, i)
	sender.Found.Publish(v.channel, sender.Identify(sender.Facts{From: [][]byte{[]byte(v.author)}, Identities: []filter.Identity{i}}))
	return nil
}

func TestStrangerKnownSenderAndFileHaveTheSameFeatures(t *testing.T) {
	smtptest.Unraced(t, "one message at a time")
	p, familiar := newNetwork().add(t), 0
	teach(p)
	makeChain := func(more ...filter.Entry) *filter.Chain {
		content := []filter.Entry{{Module: filter.Content{}}, {Module: headers.Module{Authenticates: true}}, {Module: links.Module{Authenticates: true}}}
		chain, err := filter.New(append(content, more...)...)
		if err != nil {
			t.Fatal(err)
		}
		return chain
	}
	all := append(everyday.List(time.Now()), everyday.Message{Name: "a lure", Content: "From: Prize Desk <a@lure.test>\r\nTo: ann@example.org\r\n" +
		"Subject: For ann@example.org\r\nContent-Type: text/html\r\n\r\nClaim your prize <a href='http://elsewhere.test/?ann@example.org'>here</a>\r\n"})
	for _, m := range all {
		stored := Restore([]byte(m.Content), "", "", nil)
		name := sender.NameOf(stored.From.Author, nil)
		if name == "" || len(stored.Addressed) == 0 || policy.DomainOf(stored.Addressed[0]) != everyday.Domain {
			continue // the file does not show whose it is
		}
		s := &Sampler{Learner: p.Learner, Traced: true, Proven: name}
		visit := makeChain(s.SenderEntry(), filter.Entry{Module: s}).Visit()
		run := visit.Begin(t.Context(), filter.Envelope{Size: -1})
		run.Open(nil)
		run.Write([]byte(m.Content))
		run.Finish(t.Context())
		run.Close()
		visit.Close()

		p.known().Seen(name)
		for _, known := range []*sender.Known{nil, p.known()} {
			chain := makeChain(sender.Module{Known: known}.Entry(), Module{Learner: p.Learner}.Entry(), filter.Entry{Module: verifier{author: stored.From.Author}})
			passChain(t, chain, "", stored.Addressed[0], []byte(m.Content), func(run *filter.Run, found []policy.Finding) {
				familiar += btoi(sender.PlacingOfRun(run).Standing == sender.Familiar)
				if r, _ := readings.LastOfRun(run); !slices.Equal(r.list, s.Sample.list) {
					t.Errorf("%s, known: %t: %v features, and %v as a file", m.Name, known != nil, r.sizes, s.Sample.sizes)
				}
			})
		}
	}
	if familiar < len(all)/2 {
		t.Errorf("only %d messages were a known sender's", familiar)
	}
}
