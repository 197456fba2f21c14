package reports

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/filter"
	"sluice/filter/fuzzy"
	"sluice/filter/headers"
	"sluice/filter/links"
	"sluice/filter/reports/origin"
	"sluice/filter/reports/reported"
	"sluice/filter/reputation"
	"sluice/filter/sender"
	"sluice/fingerprint"
	"sluice/policy"
	"sluice/stream/mime"
	"sluice/test/smtptest"
)

// A mailing is a message that From's domain has signed, and whose reverse-path passes SPF.
type mailing struct {
	from   string  // the field
	path   string  // empty: the address in From; "<>": the null path
	rcpt   string  // empty: ann@y.test
	to     string  // the field; empty: rcpt
	fields string  // further ones, each with its line end
	body   string  // empty: a new text
	points float64 // of other modules
	result string  // of DKIM and SPF; empty: pass; late: there is none in time
}

// A delivery is what became of a mailing.
type delivery struct {
	policy.Disposition
	placing sender.Placing
	rules   []string
	rcpt    string
	stored  []byte
	sketch  *fingerprint.Sketch
}

// trap is the spamtrap of an office.
const trap = "old@y.test"

// An office is a pod with the modules that ask who the sender is. A sender is known after one clean message.
type office struct {
	recordingPod
	memory   withRecords
	receipts bool
	sent     int
}

func newOffice(t *testing.T) *office {
	peer := cluster.New(cluster.Config{})
	p := newRecordingPods(t, peer, 1)[0]
	return &office{recordingPod: p, memory: withRecords{peer, p.records}}
}

// An authenticator publishes what module auth does for a mailing.
type authenticator struct {
	testimony
	from     string
	envelope *filter.Envelope
}

func (a authenticator) Open(_ *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	a.channel, a.envelope = ch, e
	return a
}

func (a authenticator) Finish(ctx context.Context) error {
	if a.witness[0].Result == "late" {
		return context.DeadlineExceeded
	}
	err := a.testimony.Finish(ctx)
	sender.Found.Publish(a.channel, sender.Identify(sender.Facts{From: [][]byte{[]byte(a.from)}, Envelope: a.envelope, Identities: a.witness}))
	return err
}

func (o *office) newText() string {
	o.sent++
	random, text := rand.New(rand.NewPCG(uint64(o.sent), 64)), []byte(nil)
	for range 60 {
		for range 3 + random.IntN(6) {
			text = append(text, byte('a'+random.IntN(26)))
		}
		text = append(text, ' ')
	}
	return string(text) + "\r\n"
}

func (o *office) send(m mailing) (d delivery) {
	o.t.Helper()
	author := sender.Identify(sender.Facts{From: [][]byte{[]byte(m.from)}}).Author
	d.rcpt, m.body = cmp.Or(m.rcpt, "ann@y.test"), cmp.Or(m.body, o.newText())
	e := filter.Envelope{ID: fmt.Sprint("m.", o.sent), Size: -1}
	result := cmp.Or(m.result, "pass")
	proofs := witness{{Method: "dkim", Result: result, Domain: policy.DomainOf(author), Authenticates: result == "pass"}}
	if m.path != "<>" {
		e.From = path(o.t, cmp.Or(m.path, author))
		proofs = append(proofs, filter.Identity{Method: "spf", Result: result, Domain: e.From.Domain(), Authenticates: result == "pass"})
	}
	learning := &Module{Desk: o.Desk, Authenticates: true, Receipts: o.receipts, Traps: []string{trap}}
	finding := &fuzzy.Module{Catalogue: o.catalogue, Authenticates: true, Refuses: o.Refuses, Objects: o.Objects, IsLocal: o.IsLocal, Spares: o.Spares}
	finding.Sketched = func(s *filter.Session, e *filter.Envelope, sketch *fingerprint.Sketch) {
		d.sketch = sketch
		learning.Sketched(s, e, sketch)
	}
	chain, err := filter.New(filter.Entry{Module: filter.Content{}}, sender.Module{Known: &sender.Known{Memory: o.memory}}.Entry(),
		filter.Entry{Module: headers.Module{Authenticates: true}}, filter.Entry{Module: links.Module{Authenticates: true}}, finding.Entry(), learning.Entry(),
		filter.Entry{Module: authenticator{testimony: testimony{witness: proofs}, from: m.from}, OnFailure: policy.Open},
		reputation.Module{Memory: o.memory, OnlyKnown: true}.Entry())
	if err != nil {
		o.t.Fatal(err)
	}
	ctx, visit, to := o.t.Context(), chain.Visit(), []filter.Recipient{{To: path(o.t, d.rcpt)}}
	defer visit.Close()
	visit.Connect(ctx, filter.Session{Peer: netip.AddrPortFrom(netip.AddrFrom4([4]byte{198, 18, byte(o.sent), 1}), 1)})
	run := visit.Begin(ctx, e)
	defer run.Close()
	run.Recipients(ctx, to)
	run.Open(to)
	message := fmt.Sprintf("From: %s\r\nTo: %s\r\nSubject: Minutes\r\nDate: %s\r\nMessage-ID: <%s@%s>\r\n%s\r\n%s",
		m.from, cmp.Or(m.to, d.rcpt), time.Now().Format(time.RFC1123Z), e.ID, policy.DomainOf(author), m.fields, m.body)
	run.Write([]byte(message))
	findings := slices.Concat(run.Finish(ctx), run.AboutRecipients()[0], []policy.Finding{{Module: "dnsbl", Rule: "dnsbl.a", Score: m.points}})
	for _, f := range findings {
		d.rules = append(d.rules, f.Rule)
	}
	d.Disposition, d.placing = o.policy.Decide(&policy.Case{Findings: findings, Stage: policy.AtEnd}), sender.PlacingOfRun(run)
	d.stored = []byte("X-Sluice-Id: " + e.ID + "\r\n" + strings.Join(run.Fields(), "") + message)
	verdict := d.Action.Verdict()
	if d.rcpt == trap {
		verdict = "refused_by_server"
	}
	run.Ended(filter.Outcome{
		Verdict: verdict, Rule: d.Rule, Score: d.Score, Threshold: d.Threshold, Tagged: d.Action == policy.Tag, Findings: findings,
		Recipients: []filter.RecipientOutcome{{To: to[0].To, Verdict: verdict}},
	})
	for len(o.queue) > 0 {
		o.learn(<-o.queue)
	}
	return d
}

// move reports a message as its recipient does, by a move to Junk or back.
func (o *office) move(d delivery, ham bool) *reported.Record {
	o.t.Helper()
	r := Report{Ham: ham, Sketch: d.sketch, User: d.rcpt, Tenant: policy.DomainOf(d.rcpt), Gentle: true}
	o.Trace(o.t.Context(), &r, d.stored, nil)
	taken, err := o.Take(o.t.Context(), r)
	if err != nil {
		o.t.Fatal(err)
	}
	return taken.Record
}

func (o *office) junk(m mailing) *reported.Record { return o.move(o.send(m), false) }

func (o *office) want(what string, m mailing, action policy.Action) {
	o.t.Helper()
	if d := o.send(m); d.Action != action {
		o.t.Errorf("%s: %v with %v, want %v", what, d.Action, d.rules, action)
	}
}

func through(service, name, replyTo string) mailing {
	m := mailing{from: name + " <" + service + ">"}
	if replyTo != "" {
		m.fields = "Reply-To: " + replyTo + "\r\n"
	}
	return m
}

// customer returns the mailing of the nth honest customer of a service.
func customer(service string, n int) mailing {
	return through(service, fmt.Sprintf("Bo Lang%c", 'a'+n), fmt.Sprintf("bo@firm%c.test", 'a'+n))
}

// What a move to Junk tags, and whose standing it ends, whether the pod remembers the message or has only its receipt.
func TestWhomAMoveConcerns(t *testing.T) {
	const tool = "notify@tool.test"
	bounce := func(from string) mailing { return mailing{from: from, path: "<>"} }
	listOf := func(domain string) mailing {
		return mailing{from: "billing@bank.test", path: "all-bounces@" + domain, to: "all@" + domain}
	}
	for name, c := range map[string]struct {
		before         []mailing
		junked         mailing
		tagged, spared []mailing
	}{
		"a listed service": {
			junked: through("mail@hellosign.com", "Prize Desk", "desk@lure.test"),
			tagged: []mailing{through("mail@hellosign.com", "Another Name", "other@eu.lure.test")},
			spared: []mailing{customer("mail@hellosign.com", 0), {from: "mail@hellosign.com"}},
		},
		"its customers at a freemail provider": {
			junked: through("dse@docusign.net", "Prize Desk", "pest@gmail.com"),
			tagged: []mailing{through("dse@docusign.net", "Prize Desk", "pest+2@gmail.com")},
			spared: []mailing{through("dse@docusign.net", "Prize Desk", "bo@gmail.com")},
		},
		"one without Reply-To": {
			junked: through("no-reply@dropbox.com", "=?utf-8?q?Pr=C3=A4mie_=28via_Dropbox=29?=", ""),
			tagged: []mailing{through("no-reply@dropbox.com", "Prämie via Dropbox", "")},
			spared: []mailing{through("no-reply@dropbox.com", "Bo Lang via Dropbox", ""), through("no-reply@dropbox.com", "Dropbox", "")},
		},
		"one that names nobody": {junked: mailing{from: "PayPal <service@paypal.de>"}, spared: []mailing{{from: "PayPal <service@paypal.de>"}}},
		"a colleague at a service": {
			junked: through("dse@docusign.net", "Cy", "cy@y.test"), spared: []mailing{{from: "dse@docusign.net"}},
		},
		"a service that has shown itself": {
			before: []mailing{customer(tool, 0), customer(tool, 1), customer(tool, 2)},
			junked: through(tool, "Prize Desk", "desk@lure.test"),
			tagged: []mailing{through(tool, "Help Desk", "help@lure.test")},
			spared: []mailing{customer(tool, 0), customer(tool, 3), {from: tool}},
		},
		"one that has by names alone": {
			before: []mailing{through(tool, "Al via Tool", "r+1@tool.test"), through(tool, "Bo via Tool", ""), through(tool, "Cy via Tool", "")},
			junked: through(tool, "Pest via Tool", ""),
			tagged: []mailing{through(tool, "Pest via Tool", "r+2@tool.test")},
			spared: []mailing{through(tool, "Di via Tool", "")},
		},
		"a stranger who claims customers": {junked: customer(tool, 0), tagged: []mailing{customer(tool, 1), {from: tool}}},
		"a mailbox that claims customers": {
			before: []mailing{customer("pest@gmx.de", 0), customer("pest@gmx.de", 1), customer("pest@gmx.de", 2)},
			junked: customer("pest@gmx.de", 3), tagged: []mailing{customer("pest@gmx.de", 4)}, spared: []mailing{{from: "bo@gmx.de"}},
		},
		"a newsletter whose Reply-To varies": {
			before: []mailing{through(tool, "News", "r@a.test"), through(tool, "News", "r@b.test"), through(tool, "News", "r@c.test")},
			junked: through(tool, "News", "r@d.test"), tagged: []mailing{through(tool, "News", "r@e.test")},
		},
		"one whose authors vary, with Reply-To at its mailing service": {
			before: []mailing{through(tool, "Al", "r1@a.bulk.test"), through(tool, "Bo", "r2@b.bulk.test"), through(tool, "Cy", "r3@c.bulk.test")},
			junked: through(tool, "Di", "r4@d.bulk.test"), tagged: []mailing{through(tool, "Ed", "r5@e.bulk.test")},
		},
		"one that hides its recipients": {
			junked: mailing{from: tool, path: "b1@bulk.test", to: "a@a.test"}, tagged: []mailing{{from: tool, path: "b2@other.test", to: "b@b.test"}},
		},
		"what a list has passed on": {
			junked: listOf("pest.test"), tagged: []mailing{listOf("pest.test")}, spared: []mailing{{from: "billing@bank.test"}, listOf("club.test")},
		},
		"an author who then takes a detour": {junked: mailing{from: "billing@bank.test"}, tagged: []mailing{listOf("pest.test")}},
		"a brand's mail to somebody else": {
			junked: mailing{from: "no-reply@microsoft.com", path: "x@relay.test", to: "all@pest.onmicrosoft.com"},
			tagged: []mailing{{from: "no-reply@microsoft.com", path: "y@other.test", to: "b@pest.onmicrosoft.com"}},
			spared: []mailing{{from: "no-reply@microsoft.com"}},
		},
		"a bounce":                    {junked: bounce("postmaster@partner.test"), spared: []mailing{{from: "pat@partner.test"}}},
		"a stranger with a null path": {junked: bounce(tool), tagged: []mailing{bounce(tool)}},
		"a helpdesk": {
			junked: mailing{from: "help@pest.freshdesk.com"}, tagged: []mailing{{from: "help@pest.freshdesk.com"}}, spared: []mailing{{from: "help@acme.freshdesk.com"}},
		},
	} {
		for _, receipts := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", by receipt ", receipts), func(t *testing.T) {
				o := newOffice(t)
				o.receipts = receipts
				for _, m := range slices.Concat(c.before, c.spared) {
					o.want("before", m, policy.Deliver)
				}
				d := o.send(c.junked)
				if receipts {
					o.origins = origin.New(neighbour{}, nil)
				}
				o.move(d, false)
				for _, m := range c.tagged {
					if d := o.send(m); !slices.Contains(d.rules, reported.RuleSender) {
						t.Errorf("%+v: %v", m, d.rules)
					}
				}
				for _, m := range c.spared {
					if d := o.send(m); d.Action != policy.Deliver || d.placing.Standing != sender.Familiar {
						t.Errorf("%+v: %v with %v, standing %d", m, d.Action, d.rules, d.placing.Standing)
					}
				}
				if d.placing.Role == sender.Bounce || d.placing.Collective {
					o.want("its like", c.junked, policy.Deliver)
				}
			})
		}
	}
}

func TestReportedSenderBecomesNoService(t *testing.T) {
	o := newOffice(t)
	o.junk(mailing{from: "a@pest.test"})
	for n := range 12 {
		m := customer("a@pest.test", n)
		m.rcpt = []string{"bea@y.test", "bea@z.test"}[n%2]
		o.want("to others", m, policy.Deliver)
	}
	o.want("to her", customer("a@pest.test", 12), policy.Tag)
}

// A spammer who has waited until he passes for a service sheds neither her reports nor his reputation.
func TestPatientSpammer(t *testing.T) {
	const pest = "a@pest.test"
	o := newOffice(t)
	for n := range 3 {
		o.send(customer(pest, n))
	}
	for n := range mostDisguises {
		d := o.send(customer(pest, 3+n))
		if d.Action != policy.Deliver || d.placing.Standing != sender.Stranger {
			t.Fatalf("after %d reports: %v, standing %d", n, d.rules, d.placing.Standing)
		}
		o.move(d, false)
	}
	tagged, toColleague := o.send(customer(pest, 7)), customer(pest, 8)
	if toColleague.rcpt = "bea@y.test"; tagged.Action != policy.Tag {
		t.Errorf("a further customer: %v", tagged.rules)
	}
	o.want("to a colleague", toColleague, policy.Deliver)
	o.move(tagged, true)
	o.want("after she has wanted one", customer(pest, 9), policy.Deliver)

	for service, spoiled := range map[string]bool{pest: true, "dse@docusign.net": false} {
		for n := range 10 {
			m := customer(service, 10+n)
			m.points = 20
			o.send(m)
		}
		if d := o.send(customer(service, 20)); slices.Contains(d.rules, "reputation.bad") != spoiled {
			t.Errorf("%s: a new customer gets %v", service, d.rules)
		}
		if d := o.send(customer(service, 10)); !slices.Contains(d.rules, "reputation.bad") {
			t.Errorf("%s: a bad customer gets %v", service, d.rules)
		}
	}
}

// Spam that others pass on or return costs the owner of From nothing, and only a list may borrow a person's standing.
func TestOthersSpamSpoilsNobody(t *testing.T) {
	for _, c := range []struct {
		own, spam mailing
		borrows   bool
	}{
		{mailing{from: "pat@partner.test"}, mailing{from: "MAILER-DAEMON@partner.test", path: "<>"}, false},
		{mailing{from: "pat@partner.test"}, mailing{from: "pat@partner.test", path: "SRS0=x=y=partner.test=pat@far.test", to: "a@b.test"}, true},
		{mailing{from: "no-reply@amazon.de"}, mailing{from: "no-reply@amazon.de", path: "b@far.test", to: "all@far.test"}, false},
		{mailing{from: "choir@groups.io"}, mailing{from: "deals@groups.io"}, false},
		{mailing{from: "bo@seznam.cz"}, mailing{from: "cy@seznam.cz"}, false},
		{mailing{from: "jira@acme.atlassian.net"}, mailing{from: "jira@pest.atlassian.net"}, false},
	} {
		o := newOffice(t)
		o.send(c.own)
		c.spam.points = 20
		for i := range 5 {
			if d := o.send(c.spam); d.placing.Standing == sender.Familiar != (c.borrows && i == 0) {
				t.Errorf("%+v: message %d has the standing %d", c.spam, i, d.placing.Standing)
			}
		}
		if d := o.send(c.own); d.placing.Standing != sender.Familiar || slices.Contains(d.rules, "reputation.bad") {
			t.Errorf("%+v: %v, standing %d", c.own, d.rules, d.placing.Standing)
		}
	}
}

// 0.5.0 has a plain address in its records, and no writer in its receipts.
func TestReportsOfTheFifthRelease(t *testing.T) {
	o := newOffice(t)
	for _, address := range []string{"dse@docusign.net", "news@shop.test"} {
		o.take(Report{ID: address, Sketch: o.sketch([]string{o.newText()}), User: "ann@y.test", Tenant: "y.test", Domain: policy.DomainOf(address), address: address, traced: true})
	}
	o.want("a newsletter", mailing{from: "news@shop.test"}, policy.Tag)
	o.want("a service's customer", customer("dse@docusign.net", 0), policy.Deliver)

	for _, c := range []struct {
		mailing
		domain, writer string
	}{
		{mailing{from: "sales@pest.test"}, "pest.test", "sales@pest.test"},
		{mailing{from: "sales@pest.test"}, "bulk.test", ""},
		{mailing{from: "help@pest.zendesk.com"}, "zendesk.com", "help@pest.zendesk.com"},
		{mailing{from: "mailer-daemon@pest.test"}, "pest.test", ""},
		{through("dse@docusign.net", "Desk", "a@lure.test"), "docusign.net", "(lure.test) dse@docusign.net"},
	} {
		stored := o.send(c.mailing).stored
		field := o.Desk.receipts.seal(mime.HeaderValues(stored, "X-Sluice-Id")[0], receipt{Domain: c.domain}, nil)
		r := Report{Sketch: new(fingerprint.Sketch)}
		if !o.Trace(t.Context(), &r, append([]byte(ReceiptField+": "+field+"\n"), stored...), nil) || r.address != c.writer {
			t.Errorf("%+v: %+v", c, r)
		}
	}
}

// After a report exactly the mail is rejected that was before, and none has fewer points.
func TestReportSoftensNothing(t *testing.T) {
	smtptest.Slow(t)
	const stock = "Dear friend, I am a barrister, and my late client has left an inheritance without a next of kin. This transaction is risk free " +
		"and strictly confidential. Send me your full name and your bank account for the transfer of the fund. God bless you.\r\n"
	costly := false
	for _, body := range []string{"", stock} {
		for points := 0.0; points < 18; points += 0.5 {
			var got [2]delivery
			for i := range got {
				o := newOffice(t)
				for range 10 {
					o.send(mailing{from: "pat@partner.test"})
				}
				if d := o.send(mailing{from: "pat@partner.test"}); i == 1 {
					o.move(d, false)
				}
				got[i] = o.send(mailing{from: "kim@partner.test", rcpt: "bea@y.test", body: body, points: points})
			}
			if got[1].Score < got[0].Score || got[1].Refuses() != got[0].Refuses() {
				t.Errorf("%v points: %v with %v, after a report %v with %v", points, got[0].Score, got[0].rules, got[1].Score, got[1].rules)
			}
			costly = costly || got[1].Score > got[0].Score+2
		}
	}
	if !costly {
		t.Error("no report has cost a known sender his excuses")
	}
}

// Mail that is bad without a report counts against its sender, whatever else stops it.
func TestReportSparesNoReputation(t *testing.T) {
	for points, want := range map[float64]bool{7: true, 20: true, 2: false} {
		o := newOffice(t)
		o.learnGood()
		spam := mailing{from: "a@first.test", body: o.newText()}
		o.junk(spam)
		spam.from, spam.points = "a@second.test", points
		for range 5 {
			if o.send(spam).Action == policy.Deliver {
				t.Fatal("a copy arrives")
			}
		}
		if d := o.send(mailing{from: "a@second.test", rcpt: "cy@z.test"}); slices.Contains(d.rules, "reputation.bad") != want {
			t.Errorf("after copies with %v points: %v", points, d.rules)
		}
	}
}

// The template of a service stays its own, though its customers are senders of their own.
func TestTemplateOfAService(t *testing.T) {
	const service = "mail@signnow.com"
	o := newOffice(t)
	o.learnGood()
	template, scam := o.newText()+o.newText(), o.newText()
	request := func(n int, words string) mailing {
		m := customer(service, n)
		m.body = words + template
		return m
	}
	for n := range 6 {
		o.send(request(n, o.newText()[:150]+" "))
	}
	o.send(request(7, scam))
	o.junk(request(7, scam))
	o.junk(mailing{from: "a@phisher.test", body: template})
	o.want("the scam from another customer", request(8, scam), policy.Tag)
	if d := o.send(request(9, o.newText()[:150]+" ")); d.Action != policy.Deliver || fuzzyRules(d.rules) != nil {
		t.Errorf("an honest request: %v", d.rules)
	}
}

func fuzzyRules(rules []string) (found []string) {
	for _, r := range rules {
		if strings.HasPrefix(r, "fuzzy.") {
			found = append(found, r)
		}
	}
	return found
}
