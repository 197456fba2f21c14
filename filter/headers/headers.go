// Package headers finds signs of spam in a message's header: fields that are missing, doubled or
// malformed, impossible dates, senders whose name does not match their address.
//
//	Field --> message: counts, and the values some rules need
//	   end of the header --> headerRules, traitRules --> findings
//	   end of the message --> bodyRules, templateRules --> findings
//
// Each rule is one row of a table in rules.go or traits.go, with a function that checks the
// message. No rule refuses mail by itself, as honest programs break some of them too. Package
// stream/mime reports ambiguous structure.
package headers

import (
	"bytes"
	"context"
	"strings"
	"sync"
	"time"

	"sluice/filter"
	"sluice/filter/internal/traits"
	"sluice/filter/sites"
	"sluice/policy"
	"sluice/stream/mime"
)

// A Module checks headers. The zero Module is ready for use.
type Module struct {
	// Hostname is this installation's name in its Received fields, which others may forge. Empty:
	// they are not checked.
	Hostname string
	// Now is the clock for dates. Nil: time.Now.
	Now func() time.Time
	// Sites are the known companies and hosts. Nil: sites.Default.
	Sites *sites.List
	// Authenticates reports that the chain has the module of package auth. Then the traits of
	// templates are published when that has finished, and count in full unless From is authenticated.
	Authenticates bool
}

func (Module) Name() string { return "headers" }

func (m Module) Open(session *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	s := scanners.Get().(*scanner)
	s.message.envelope, s.traits = e, traits.Of(ch, e, m.Authenticates)
	s.channel, s.hostname, s.now, s.message.sites = ch, m.Hostname, m.Now, m.Sites
	if session != nil && session.Provenance.IsHandedOver() { // the Received field on top is really ours
		s.hostname = ""
	}
	if m.Sites == nil {
		s.message.sites = sites.Default()
	}
	filter.Links.Subscribe(ch, func(filter.Link) { s.message.linked = true })
	return s
}

var (
	_ filter.ContentModule = Module{}
	_ filter.FieldScanner  = (*scanner)(nil)
	_ filter.Ready         = (*scanner)(nil)
)

var scanners = sync.Pool{New: func() any { return new(scanner) }}

// A scanner checks one message.
type scanner struct {
	channel  *filter.Channel
	hostname string
	now      func() time.Time
	message  message
	judged   bool // the header was checked
	traits   *traits.Sum
	named    string           // see findNamedAuthor
	alias    string           // see findAlias
	held     []policy.Finding // see holdBack
}

func (s *scanner) Write([]byte) {}

// Field adds a field of the message's own header.
func (s *scanner) Field(p *filter.Part, f mime.Field) {
	if p.Parent == nil && !s.judged {
		s.message.add(f, s.hostname)
	}
}

// OpenPart checks the header when the first part inside the message begins.
func (s *scanner) OpenPart(p *filter.Part) {
	if p.Parent == nil && p.Kind == mime.Message {
		return
	}
	s.judgeHeader()
	s.message.addPart(p)
}

// PartData checks whether there is anything but blanks.
func (s *scanner) PartData(_ *filter.Part, b []byte) {
	s.judgeHeader()
	if s.message.blank && len(bytes.TrimSpace(b)) > 0 {
		s.message.blank = false
	}
}

func (s *scanner) ClosePart(*filter.Part) {}

// judgeHeader publishes the findings about the header, once.
func (s *scanner) judgeHeader() {
	if s.judged {
		return
	}
	s.judged = true
	now := time.Now
	if s.now != nil {
		now = s.now
	}
	s.message.read(now())
	s.named, s.alias = s.message.findNamedAuthor(), s.message.findAlias()
	for i := range headerRules {
		if f, hit := headerRules[i].judge(&s.message); hit && s.message.excused {
			s.putOff(f)
		} else if hit && !s.holdBack(f) {
			s.channel.Publish(f)
		}
	}
	s.judgeTraits(traitRules)
	m := &s.message
	s.traits.Concealed = m.isBlind() || !m.isPosted() && m.leadsAway()
	// QUIRK: a helpdesk answers a web form with "Re:" and the ticket's number.
	s.traits.ClaimsReply = m.claimsReply() && !m.isPosted() && !bytes.ContainsAny(m.subject, "[#")
	s.traits.Unrelated = m.hasUnrelatedName()
	s.traits.Personal = s.traits.Unrelated && m.isPersonal()
	s.traits.Brand, s.traits.ClaimsOwn = m.findBrand(), m.namesRecipientsDomain()
	if !m.mayInvite() {
		s.judgeRecipients()
	}
}

// putOff publishes a trait that lists have for good reasons, if nobody answers for the fields of the list.
func (s *scanner) putOff(f policy.Finding) {
	ch, sum := s.channel, s.traits
	sum.WhenChecked(func(p traits.Proof) {
		if !p.BelievesList() {
			sum.Publish(ch, traits.Forfeit(f, p.Unreported().BelievesList()))
		}
	})
}

// publishUnless publishes a trait that a firm's mail may have, as when a shop names its carrier.
func (s *scanner) publishUnless(f policy.Finding, isHonest func(traits.Proof) bool) {
	ch, sum := s.channel, s.traits
	sum.WhenPlaced(func(p traits.Proof) {
		if !isHonest(p) {
			sum.Publish(ch, f)
		}
	})
}

// judgeTraits publishes the findings of some rules. They count towards the limit for traits.
func (s *scanner) judgeTraits(rules []rule) {
	for i := range rules {
		if f, hit := rules[i].judge(&s.message); hit && s.message.excused {
			s.putOff(f)
		} else if hit && f.Rule == brandInSubject.Name {
			s.publishUnless(f, s.traits.IsNotice)
		} else if !hit || s.holdBack(f) {
			continue
		} else if f.Rule == brandInName.Name && traits.HasMeetings(f.Detail) && !s.message.fromIs(sites.Hosting|sites.Cheap) {
			s.publishUnless(f, s.traits.Invites)
		} else {
			s.traits.Publish(s.channel, f)
		}
	}
}

// judgeTemplate publishes the findings of templateRules, when it is known whether From is
// authenticated.
func (s *scanner) judgeTemplate() {
	for i := range templateRules {
		if f, hit := templateRules[i].judge(&s.message); hit && s.message.excused {
			s.putOff(f)
		} else if hit {
			ch, sum, f := s.channel, s.traits, f // only this copy is allocated
			sum.WhenChecked(func(p traits.Proof) { sum.PublishTemplate(ch, f, p) })
		}
	}
}

// judgeRecipients publishes a finding for each recipient whose address is in the subject or in the
// sender's name.
func (s *scanner) judgeRecipients() {
	m := &s.message
	if bytes.IndexByte(m.subject, '@') < 0 && bytes.IndexByte(m.author, '@') < 0 {
		return
	}
	f := calledByAddress.Finding(nil)
	sender, subject, author := strings.ToLower(m.from.address()), bytes.ToLower(m.subject), bytes.ToLower(m.author)
	ch, sum, envelope, to := s.channel, s.traits, m.envelope, m.to.address()
	fits := func(address string) bool {
		return address != sender && (bytes.Contains(subject, []byte(address)) || bytes.Contains(author, []byte(address)))
	}
	if !m.listed {
		sum.WhenPlaced(func(p traits.Proof) {
			if sum.Brand != "" || !sum.IsNotice(p) { // a site names the account that it writes about
				sum.PublishFor(ch, envelope, to, f, fits)
			}
		})
		return
	}
	sum.WhenChecked(func(p traits.Proof) {
		if !p.BelievesList() {
			sum.PublishFor(ch, envelope, to, traits.Forfeit(f, p.Unreported().BelievesList()), fits)
		}
	})
}

// IsReady returns true: Finish does not wait.
func (*scanner) IsReady() bool { return true }

// Finish applies the rules that need the whole message.
func (s *scanner) Finish(context.Context) error {
	s.judgeHeader()
	if m := &s.message; m.mayInvite() && !m.calendar {
		s.judgeRecipients()
	}
	s.judgeForwarding()
	s.judgeTraits(bodyRules)
	s.judgeTemplate()
	return nil
}

func (s *scanner) Close() {
	s.channel, s.now, s.judged, s.traits = nil, nil, false, nil
	s.named, s.alias, s.held = "", "", nil
	s.message.reset()
	scanners.Put(s)
}
