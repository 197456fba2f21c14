package learning

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sluice/filter"
)

func TestReportAndUndo(t *testing.T) {
	n := newNetwork()
	a, b := n.add(t), n.add(t)
	a.send(mail{id: "1", domain: "x.test", text: spamText(1)})
	b.report("2")
	b.enterOpinion(t.Context(), Opinion{ID: "1", User: "eve@z.test", Tenant: "z.test"}) // not her mail
	b.want(0, 0)
	b.report("1")
	a.want(0, 1)
	a.enterOpinion(t.Context(), Opinion{ID: "1", User: "ann@y.test", Tenant: "y.test", Undo: true})
	b.want(0, 0)
	b.report("1")
	a.want(0, 1)
	b.enterOpinion(t.Context(), Opinion{ID: "1", Ham: true})
	a.want(1, 0)
	a.report("1") // an operator has the last word
	b.want(1, 0)
	b.enterOpinion(t.Context(), Opinion{ID: "1", Undo: true})
	a.want(0, 0)
}

func TestReportOfFile(t *testing.T) {
	n := newNetwork()
	a, b := n.add(t), n.add(t)
	seen, unseen := mail{id: "1", domain: "x.test", text: spamText(1), points: 7}, mail{domain: "z.test", text: spamText(2)}
	a.send(seen)
	b.enterOpinion(t.Context(), Opinion{Ham: true, Sample: b.sample(seen.content())}) // found by its text
	b.want(1, 0)
	for range 2 {
		b.enterOpinion(t.Context(), Opinion{Sample: b.sample(unseen.content())})
	}
	a.want(1, 1)
	a.enterOpinion(t.Context(), Opinion{Undo: true, Sample: a.sample(unseen.content())})
	b.want(1, 0)
}

func TestUndoOfFileThatEarlierVersionLearned(t *testing.T) {
	p := newNetwork().add(t)
	content := mail{domain: "x.test", text: strings.Repeat(spamText(1), 10)}.content()
	earlier := p.sample(content)
	if earlier.text == earlier.atOnce {
		t.Fatal("the text is too short for two hashes")
	}
	earlier.text = earlier.atOnce
	p.enterOpinion(t.Context(), Opinion{Sample: earlier})
	p.want(0, 1)
	p.enterOpinion(t.Context(), Opinion{Undo: true, Sample: p.sample(content)})
	p.want(0, 0)
}

func TestReportOfKnownSender(t *testing.T) {
	p := newNetwork().add(t)
	for i := range 3 {
		p.send(mail{id: fmt.Sprint("y", i), domain: "news.test", text: goodText(i)})
		p.send(mail{id: fmt.Sprint("z", i), domain: "news.test", text: goodText(i), to: "eve@z.test"})
	}
	p.want(6, 0)
	hostile := Opinion{User: "eve@z.test", Tenant: "z.test", Sample: p.sample(mail{domain: "news.test", text: goodText(9)}.content())}
	p.enterOpinion(t.Context(), hostile) // a file that proves nothing
	p.want(6, 0)
	p.enterOpinion(t.Context(), Opinion{ID: "z2", User: "eve@z.test", Tenant: "z.test"})
	p.want(3, 0) // the other tenant's stay
	p.enterOpinion(t.Context(), Opinion{ID: "forgotten", Sender: "news.test", User: "ann@y.test", Tenant: "y.test"})
	p.want(0, 0)
	p.enterOpinion(t.Context(), Opinion{ID: "forgotten", Sender: "news.test", User: "ann@y.test", Tenant: "y.test", Undo: true})
	p.want(3, 0)
	p.enterOpinion(t.Context(), Opinion{ID: "y1"})
	p.want(0, 1)
}

func TestEvidence(t *testing.T) {
	p := newNetwork().add(t)
	p.send(mail{id: "1", domain: "x.test", text: spamText(1)})
	p.send(mail{id: "2", domain: "z.test", text: spamText(2)})
	p.Convict("1")
	p.Convict("3")
	p.want(0, 1)
}

func TestMailToTrap(t *testing.T) {
	p := newNetwork().add(t)
	p.send(mail{id: "1", domain: "x.test", text: spamText(1), change: func(o *filter.Outcome) {
		o.Verdict, o.Recipients[0].Verdict = "refused_by_server", "refused_by_server"
	}})
	p.want(0, 0)
	p.Convict("1")
	p.want(0, 1)
}

func TestRoundsInTheBackground(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newNetwork().add(t)
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go p.Run(ctx)
		synctest.Wait()
		p.send(mail{id: "1", domain: "x.test", text: spamText(1)})
		p.Label(ctx, Opinion{ID: "1"})
		time.Sleep(usual.Every - time.Second)
		if s := p.Status(); s.Spam != 0 || s.Waiting != 1 {
			t.Errorf("before the round: %+v", s)
		}
		time.Sleep(2 * time.Second)
		if s := p.Status(); s.Spam != 1 {
			t.Errorf("after it: %+v", s)
		}
	})
}

// A fit holds fitting, and calls hold fetching and mu. Mail needs none of them.
func TestMailDoesNotWaitForRounds(t *testing.T) {
	p := newNetwork().add(t)
	teach(p)
	p.fitting.Lock()
	p.fetching.Lock()
	p.mu.Lock()
	if points := p.send(mail{id: "1", domain: "x.test", text: spamText(100), points: 7}); points != 5 {
		t.Errorf("%v points", points)
	}
	p.Convict("1")
	p.Label(t.Context(), Opinion{ID: "1"})
}
