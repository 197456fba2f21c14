// Package traits keeps the one sum of a message's traits, to which packages headers and links add.
//
//	headers, links --> Sum.Publish --> findings, together at most Most
//	               --> Sum.LeadsHome: whether a link leads to the sender
//	               --> Sum.WhenChecked <-- filter.Identities, sender.Placed, sender.Found
//
// A trait is a fact that honest mail has now and then, while spam has several at once. Traits are no
// proof, so their sum stays below the score at which mail is refused.
package traits

import (
	"math"
	"slices"
	"sync"

	"sluice/filter"
	"sluice/internal/filter/sender"
	"sluice/policy"
)

const (
	// Most is the most that traits add to a message's score: 13 points, below the 15 at which mail
	// is refused.
	Most = 13.0
	// MostForTemplate is the most that the traits of an ordinary template add together, unless From
	// is known not to be authenticated, and no forwarder explains that: 1.6 points. Receipts and bookings have all of them.
	MostForTemplate = 1.6
)

// A Sum counts the points for the traits of one message. It may be used by any goroutine.
type Sum struct {
	// Concealed reports that the message shows no recipient, or that a person asks for replies at
	// another address. Package headers sets it when the header has ended; only scanners may use it.
	Concealed bool
	// Package headers sets these at the same time.
	Unrelated   bool   // the name in From has nothing to do with its domain
	Personal    bool   // but the address is made of it, as that of a person at a firm is
	Brand       string // by whose name the message goes, though it is not from there
	ClaimsOwn   bool   // likewise, by that of the recipient's domain
	ClaimsReply bool   // the subject begins with Re:, but no field names an earlier message or a list
	// Forwarded reports that From is a forwarder's, and that all links lead to the author whom it names. Package headers
	// sets it when the message has ended; only scanners may use it.
	Forwarded bool
	// Misleads reports that an anchor shows another site than it leads to, so that an address in the text proves nothing.
	// Package links sets it.
	Misleads bool
	// Urges reports that the text has a few phrases of fraud. Package links sets it when the message has ended.
	Urges bool

	target  string // the registered domain to which links lead that readers can click
	several bool   // they lead to others too
	joins   bool   // one leads to a meeting at Brand
	strays  bool   // one has no place in an invitation to that
	ways    ways

	mu       sync.Mutex // guards what follows
	all      budget
	template budget
	expected bool  // a module authenticates the message
	proof    Proof // what it has shown
	early    []func(Proof)
	waiting  []func(Proof)
}

// wanted asks the modules that were opened earlier for their Sum.
var wanted = filter.NewTopic[**Sum]()

// Of returns the Sum of ch's message, which is the same for all modules. Call it in Open.
// authenticates reports whether a module of the chain authenticates senders.
func Of(ch *filter.Channel, e *filter.Envelope, authenticates bool) *Sum {
	var found *Sum
	if wanted.Publish(ch, &found); found != nil {
		return found
	}
	s := &Sum{expected: authenticates, ways: ways{envelope: e}}
	wanted.Subscribe(ch, func(into **Sum) { *into = s })
	if authenticates {
		filter.Identities.Subscribe(ch, s.addIdentity)
		sender.Placed.Subscribe(ch, s.addStanding)
		sender.Found.Subscribe(ch, s.endWaiting)
	}
	return s
}

// AddTarget notes the host and registered domain of a link that readers can click. shared reports that anybody can get a page there.
// Only scanners may call it.
func (s *Sum) AddTarget(host, domain string, shared bool) {
	s.several = s.several || shared || s.target != "" && s.target != domain
	s.target = domain
	if m, found := meetings[s.Brand]; found {
		joins := m.join.MatchString(host)
		s.joins, s.strays = s.joins || joins, s.strays || !joins && !m.help.MatchString(host)
	}
}

// OnlyTarget returns the registered domain to whose owner all links lead, or "".
func (s *Sum) OnlyTarget() string {
	if s.several {
		return ""
	}
	return s.target
}

func (s *Sum) addIdentity(i filter.Identity) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.proof.broken = s.proof.broken || i.Method == "dmarc" && i.Result == "fail" && i.Policy != "none"
	if i.Authenticates && i.Domain != "" {
		s.proof.domains = append(s.proof.domains, filter.RegisteredDomain(i.Domain))
	}
}

// addStanding comes before endWaiting, as the module of package sender is opened before ours.
func (s *Sum) addStanding(p sender.Placing) {
	s.mu.Lock()
	s.proof.known, s.proof.demoted = p.Standing == sender.Familiar, p.IsDemoted()
	s.mu.Unlock()
	s.callEarly(p.Sender)
}

func (s *Sum) callEarly(from sender.Sender) {
	s.mu.Lock()
	early, proof := s.early, s.proof.of(from)
	s.early = nil
	s.mu.Unlock()
	for _, f := range early {
		f(proof)
	}
}

func (s *Sum) endWaiting(from sender.Sender) {
	s.callEarly(from) // in a chain that places nobody
	s.mu.Lock()
	s.proof = s.proof.of(from)
	waiting, proof := s.waiting, s.proof
	s.waiting = nil
	s.mu.Unlock()
	for _, f := range waiting {
		f(proof)
	}
}

// A Proof is what authentication has shown about a message.
type Proof struct {
	checked bool
	author  bool     // From is authenticated
	shared  bool     // and is at a provider that gives anybody an address
	known   bool     // and the recipients' tenant knows the author
	demoted bool     // or would, had he not been reported
	broken  bool     // From fails a DMARC policy of quarantine or reject
	address string   // in From
	domains []string // registered domains that authenticate the message
}

func (p Proof) of(from sender.Sender) Proof {
	p.checked, p.author, p.shared, p.address = true, from.Name != "", from.Freemail, from.Author
	return p
}

// IsFirm reports whether From is authenticated, and is no freemail address.
func (p Proof) IsFirm() bool { return p.author && !p.shared }

// BelievesAuthor reports whether From is authenticated, or nothing is checked, as in a file.
func (p Proof) BelievesAuthor() bool { return p.author || !p.checked }

// isRelayed reports whether the message has the points of auth.relayed for its missing proof.
func (p Proof) isRelayed() bool { return p.broken && len(p.domains) > 0 }

// KnowsAuthor reports whether From is authenticated, and is a known sender's.
func (p Proof) KnowsAuthor() bool { return p.known }

// Unreported returns what p would be if nobody had reported the author.
func (p Proof) Unreported() Proof {
	p.known = p.known || p.demoted
	return p
}

// Forfeit returns f with all its points as leeway, if a message has it only because its author was reported.
func Forfeit(f policy.Finding, byReport bool) policy.Finding {
	if byReport {
		f.Leeway = f.Score
	}
	return f
}

// BelievesList reports whether the fields of a list count: somebody answers for the message, or nothing
// is checked. A freemail provider alone does not, as it runs no list.
func (p Proof) BelievesList() bool {
	if !p.checked || p.known {
		return true
	}
	return slices.ContainsFunc(p.domains, func(d string) bool { return !p.shared || d != p.domains[0] })
}

// Authenticates reports whether a registered domain authenticates the message.
func (p Proof) Authenticates(domain string) bool { return slices.Contains(p.domains, domain) }

// WhenChecked calls f when the message has been authenticated, or at once if no module does that.
// Nobody waits for it: if that module fails, f is never called. f may run on another goroutine, and
// must not use a scanner.
func (s *Sum) WhenChecked(f func(Proof)) { s.await(&s.waiting, f) }

// WhenPlaced is WhenChecked, but comes before the models read the message. So they learn from the findings of f.
func (s *Sum) WhenPlaced(f func(Proof)) { s.await(&s.early, f) }

func (s *Sum) await(queue *[]func(Proof), f func(Proof)) {
	s.mu.Lock()
	proof, later := s.proof, s.expected && !s.proof.checked
	if later {
		*queue = append(*queue, f)
	}
	s.mu.Unlock()
	if !later {
		f(proof)
	}
}

// limit returns as many points as are left, in tenths: differences of floats are inexact.
func limit(points, left float64) float64 { return min(points, math.Round(10*left)/10) }

// A budget has the points that were given, and those that would have been without leeway.
type budget struct{ all, firm float64 }

// take limits f to what is left of most, and returns the budget after it.
func (b budget) take(f *policy.Finding, most float64) budget {
	firm := limit(f.Score-f.Leeway, most-b.firm)
	f.Score = limit(f.Score, most-b.all)
	f.Leeway = f.Score - firm
	return budget{b.all + f.Score, b.firm + firm}
}

// Publish publishes a trait, with as many of its points as are left.
func (s *Sum) Publish(ch *filter.Channel, f policy.Finding) {
	whole := f.Score
	s.mu.Lock()
	s.all = s.all.take(&f, Most)
	s.mu.Unlock()
	f.Withheld = whole - f.Score
	ch.Publish(f)
}

// PublishTemplate is Publish for a trait that ordinary templates have.
func (s *Sum) PublishTemplate(ch *filter.Channel, f policy.Finding, p Proof) {
	if p.BelievesAuthor() || p.isRelayed() && s.HasOwnLink(p) {
		s.mu.Lock()
		s.template = s.template.take(&f, MostForTemplate)
		s.mu.Unlock()
	}
	s.Publish(ch, f)
}

// PublishFor is Publish for a trait about some recipients: see filter.Channel.PublishFor.
func (s *Sum) PublishFor(ch *filter.Channel, e *filter.Envelope, to string, f policy.Finding, fits func(address string) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	after := s.all.take(&f, Most)
	if ch.PublishFor(e, to, f, fits) {
		s.all = after
	}
}
