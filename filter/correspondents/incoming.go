package correspondents

import (
	"context"
	"slices"
	"time"

	"sluice/filter"
	"sluice/filter/sender"
	"sluice/filter/visible"
	"sluice/internal/pace"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/catalog"
	"sluice/stream/mime"
)

const (
	ruleKnown       = "replies.known"
	ruleAnswer      = "replies.answer"
	ruleBackscatter = "replies.backscatter"
)

// Rules of the module for incoming mail.
var Rules = catalog.Export[filter.Rules](catalog.Replies)

// BestFindings returns the findings of a correspondent's answer.
func BestFindings() []policy.Finding {
	return []policy.Finding{Rules.Finding(ruleKnown, ""), Rules.Finding(ruleAnswer, "")}
}

// Incoming returns the module that has the Rules. It needs filter.Content and sender.Module in the chain.
func (b *Book) Incoming() filter.Entry {
	return filter.Entry{Module: incoming{b}, OnFailure: policy.Open}
}

type incoming struct{ *Book }

var _ filter.FieldScanner = (*arrival)(nil)

func (incoming) Name() string { return "replies" }

func (m incoming) Open(_ *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	a := &arrival{book: m.Book, envelope: e, channel: ch}
	if e.From.IsNull() && len(m.Keys) > 0 {
		a.report = new(report)
	}
	sender.Placed.Subscribe(ch, a.findCorrespondent)
	if visible.IsWantedEarly(ch) { // only a language model asks
		arrived.Publish(ch, a)
	}
	return a
}

// An arrival reads one incoming message.
type arrival struct {
	quiet
	book     *Book
	envelope *filter.Envelope
	channel  *filter.Channel

	parent string   // the first id in In-Reply-To
	thread []string // the first id in References, and the last ones
	report *report  // nil: it is no bounce
}

// mostThread is how many ids of References are looked up: 4. Each costs a question to Redis.
const mostThread = 4

func (a *arrival) Field(p *filter.Part, f mime.Field) {
	switch {
	case p.Parent != nil:
		a.report.field(p, f)
	case a.parent == "" && isNamed(f.Name, "In-Reply-To"):
		a.parent, _ = cutID(f.Value)
	case a.thread == nil && isNamed(f.Name, "References"):
		for rest := f.Value; len(rest) > 0; {
			var id string
			id, rest = cutID(rest)
			if id == "" {
				continue
			}
			if len(a.thread) == mostThread {
				a.thread = slices.Delete(a.thread, 1, 2)
			}
			a.thread = append(a.thread, id)
		}
	}
}

func (a *arrival) OpenPart(p *filter.Part)           { a.report.open(p) }
func (a *arrival) PartData(p *filter.Part, b []byte) { a.report.data(p, b) }
func (a *arrival) ClosePart(p *filter.Part)          { a.report.close(p) }

// Finish marks a bounce for the recipients whose stamp it lacks.
func (a *arrival) Finish(context.Context) error {
	if !a.report.returnsHeader() {
		return nil
	}
	inForce := a.book.Policy()
	for i, to := range a.envelope.Recipients {
		// A tenant without a client sends all its mail by other ways.
		relays := to.Scope != nil && inForce.Sends(to.Scope.Tenant)
		if relays && !slices.ContainsFunc(a.report.stamps, func(stamp string) bool { return a.book.isStampOf(stamp, to.To) }) {
			a.channel.PublishAbout(i, Rules.Finding(ruleBackscatter, ""))
		}
	}
	return nil
}

// lookUpTime is the time after which no further recipient is looked up: 0.5 s. It matters only with a slow Redis, and
// is taken from the deadline of the module that authenticates.
const lookUpTime = 500 * time.Millisecond

// expected has an event for each recipient who gets replies.known or replies.answer.
var expected = filter.NewKeptTopic[wire.Path]()

var arrived = filter.NewKeptTopic[*arrival]()

// Written says whether we have written to the author of a message, or have written what it answers.
type Written uint8

const (
	Unknown Written = iota // the recipients' own mail does not pass this installation
	No
	Yes // or the Memory was too slow to rule it out
)

// FindWritten looks a message up for the sake of privacy. So unlike the Rules, it needs no proof of From, and heeds no report.
func FindWritten(r *filter.Run, from sender.Sender) Written {
	a, ok := arrived.LastOfRun(r)
	if !ok {
		return Unknown
	}
	b, start, found := a.book, time.Now(), No
	p, name, ids := b.Policy(), sender.NameOf(from.Author, b.Sites), append([]string{a.parent}, a.thread...)
	hasID := func(fact, mailbox, name string) bool {
		return slices.ContainsFunc(ids, func(id string) bool { return id != "" && b.has(fact, mailbox, name, id) })
	}
	if hasID(ownID, "", "") {
		return Yes
	}
	var mailboxes []string
	for _, to := range a.envelope.Recipients {
		if to.Scope == nil || !p.Sends(to.Scope.Tenant) {
			found = Unknown
		}
		person := p.Person(policy.Mailbox{Local: to.To.Local(), Domain: to.To.Domain()})
		for _, m := range append(p.AliasesThrough(person), person) { // she may have written under an earlier name
			mailboxes = append(mailboxes, nameMailbox(m))
		}
	}
	wrote := b.hasEach(wroteToName, len(mailboxes), func(i int) string { return mailboxes[i] }, name, "")
	for i, mailbox := range mailboxes {
		if wrote(i) && (time.Since(start) > pace.Limit(lookUpTime) || hasID(sentID, mailbox, name) || // 0.6.0 notes no ownID
			!from.Forged && b.has(wroteToAddress, mailbox, name, withoutDetail(from.Author))) {
			return Yes
		}
	}
	return found
}

// IsLookedUp reports whether FindWritten asks the Memory about a message.
func IsLookedUp(r *filter.Run) bool {
	_, ok := arrived.LastOfRun(r)
	return ok
}

// findCorrespondent publishes the findings for recipients who have written to the message's sender.
func (a *arrival) findCorrespondent(from sender.Placing) {
	// Whoever has answered a spammer and then reported him does not want his mail.
	withheld := from.Standing == sender.Reported
	if withheld && from.Unreported == sender.Reported {
		return
	}
	publish := func(i int, rule string) {
		f := Rules.Finding(rule, "")
		if withheld {
			f = sender.Withheld(f)
		}
		a.channel.PublishAbout(i, f)
	}
	a.eachCorrespondent(from, func(i int, known, answer bool) {
		if known {
			publish(i, ruleKnown)
		}
		if answer {
			publish(i, ruleAnswer)
		}
		if !withheld {
			expected.Publish(a.channel, a.envelope.Recipients[i].To)
		}
	})
}

// eachCorrespondent calls found for each recipient who has written to the address in From, or whom the message answers.
func (a *arrival) eachCorrespondent(from sender.Placing, found func(i int, known, answer bool)) {
	if from.Name == "" || from.Author == "" {
		return
	}
	b, start, all := a.book, time.Now(), a.envelope.Recipients
	mailboxAt := func(i int) string { return b.mailboxOf(all[i].To.Local(), all[i].To.Domain()) }
	wrote := b.hasEach(wroteToName, len(all), mailboxAt, from.Name, "")
	for i := range all {
		if time.Since(start) > pace.Limit(lookUpTime) {
			return
		}
		if !wrote(i) {
			continue
		}
		mailbox := mailboxAt(i)
		wasSent := func(id string) bool { return id != "" && b.has(sentID, mailbox, from.Name, id) }
		known := b.has(wroteToAddress, mailbox, from.Name, withoutDetail(from.Author))
		answer := wasSent(a.parent) || slices.ContainsFunc(a.thread, wasSent)
		if known || answer {
			found(i, known, answer)
		}
	}
}

// Expects reports for each of to whether the message is from a correspondent, and so need not be greylisted. ch is a
// filter.Greylister's. Before the end of data nothing proves From, so a reverse-path that SPF confirms stands in.
func (b *Book) Expects(e *filter.Envelope, to []filter.Waiting, ch *filter.Channel) []bool {
	found, placed := make([]bool, len(to)), false
	sender.Placed.Subscribe(ch, func(sender.Placing) { placed = true })
	expected.Subscribe(ch, func(p wire.Path) {
		for i := range to {
			found[i] = found[i] || to[i].To.Same(p)
		}
	})
	if placed || e.From.IsNull() {
		return found
	}
	var spf []filter.Identity
	filter.Identities.Subscribe(ch, func(i filter.Identity) {
		if i.Method == "spf" {
			spf = append(spf, i)
		}
	})
	address, start := addressOf(e.From), time.Now()
	name := sender.Identify(sender.Facts{From: [][]byte{e.From.Bytes()}, Identities: spf, Sites: b.Sites}).Name
	if name == "" {
		return found
	}
	mailboxAt := func(i int) string { return b.mailboxOf(to[i].To.Local(), to[i].To.Domain()) }
	wrote := b.hasEach(wroteToAddress, len(to), mailboxAt, name, withoutDetail(address))
	for i := 0; i < len(to) && time.Since(start) <= pace.Limit(lookUpTime); i++ {
		found[i] = wrote(i) && b.Known.Standing(to[i].Tenant(), name) != sender.Reported
	}
	return found
}
