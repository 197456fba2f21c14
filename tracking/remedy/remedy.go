// Package remedy finds the allow entry that would let a recorded message through, or what stands in its way, and who
// still gets the mail of a blocked sender.
//
// It puts the message's addresses and findings before the policy in force. It changes nothing, and knows no rights.
package remedy

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"sluice/config/settings"
	"sluice/filter/sender"
	"sluice/policy"
	"sluice/policy/catalog"
	"sluice/tracking"
)

// An Adviser answers for one state of the configuration. The first three fields are required.
type Adviser struct {
	Policy   *policy.Snapshot
	Records  func(owner, kind string) []settings.Record // what people have changed
	IsShared func(domain string) bool                   // anybody can get an address there
	// Relays pass on everybody's mail, so that their address says nothing about a sender.
	Relays []netip.Prefix
	// OwnRules has Force and Class for the rules that the catalog lacks.
	OwnRules map[string]policy.Finding
	// People are those of the settings.Book. FindGaps needs them.
	People settings.People
	// Commanded returns the entries of a list that "sluice list" has made. It may be nil.
	Commanded func(list string) []string
}

// Entries returns the allow entries that name a message's sender, the best first. Only staff get the sender with its
// network, as that takes an unproven From at its word.
func (a Adviser) Entries(o *tracking.Outcome, isStaff bool) []string {
	if o.IsHashed() || o.IsOutgoing() {
		return nil
	}
	all := []string{o.Origin().AllowEntry(a.IsShared)}
	switch bound := a.bind(o); {
	case all[0] == "" && o.From == "" && o.Proof != policy.Forged: // anybody can use the null sender, so only from this server
		all[0] = "<> " + o.Peer.String()
	case !isStaff || bound == "":
	case slices.ContainsFunc(o.Split(), needsNetwork):
		all[0] = bound
	default:
		all = append(all, bound)
	}
	return slices.DeleteFunc(all, func(entry string) bool { _, err := policy.NormalEntry(entry); return err != nil })
}

// needsNetwork reports whether the sender's address alone would let forgeries in, or may not match its next message.
func needsNetwork(o *tracking.Outcome) bool {
	would, _ := o.Would()
	switch {
	case o.Size == 0 && (o.Rule == "" || catalog.Find(o.Rule).IsFixed()): // no entry helps these recipients
		return false
	case o.Size == 0: // its From may turn out to be forged
		return o.Ending() == tracking.Refused && o.Rule != policy.RuleBlock
	case o.Auth == tracking.Auth{}:
		return false
	case would == tracking.Refused && o.Auth.SPF != "pass": // without shadow mode, it may end before From is proven
		return true
	}
	return o.Proof != policy.Proven && o.List == ""
}

// The prefix lengths of a sender's network. Services send from neighbouring addresses, and IPv6 hosts change theirs.
const networkBits4, networkBits6 = 24, 64

// bind returns the entry for a message's sender from its network, or "".
func (a Adviser) bind(o *tracking.Outcome) string {
	from, peer, bits := o.Origin(), o.Peer.Unmap().WithZone(""), networkBits6
	if peer.Is4() {
		bits = networkBits4
	}
	// A mailing service's envelope would stand for all its customers.
	sender := policy.Origin{Sender: cmp.Or(from.Author.Address, from.Sender), Author: policy.Author{Address: from.Author.Address}}.AllowEntry(a.IsShared)
	for _, network := range []netip.Prefix{netip.PrefixFrom(peer, bits).Masked(), netip.PrefixFrom(peer, peer.BitLen())} {
		if entry, err := policy.NormalEntry(sender + " " + network.String()); err == nil && sender != "" && !slices.ContainsFunc(a.Relays, network.Overlaps) {
			return entry
		}
	}
	return ""
}

// Split returns the sender of an entry in normal form, and its networks or "".
func Split(entry string) (sender, networks string) {
	_, networks, _ = strings.Cut(policy.DomainOf(entry), " ") // a quoted local part may have blanks
	return strings.TrimSuffix(entry, " "+networks), networks
}

// A Case is a message for one of its recipients.
type Case struct {
	Mailbox string // whose lists apply

	adviser Adviser
	outcome *tracking.Outcome
	place   int // in outcome.To
	from    policy.Origin
	to      policy.Mailbox
}

// Cases returns one for each recipient. No list applies to outgoing mail, or matches hashed addresses.
func (a Adviser) Cases(o *tracking.Outcome) (all []Case) {
	if o.IsHashed() || o.IsOutgoing() {
		return nil
	}
	for _, part := range o.Split() {
		for i, r := range part.To {
			if to, err := policy.ParseMailbox(tracking.QuoteAddress(r.Address)); err == nil {
				all = append(all, Case{string(a.Policy.Person(to).AppendAddress(nil)), a, part, i, o.Origin(), to})
			}
		}
	}
	return all
}

// Recipient returns the address as the outcome has it.
func (c Case) Recipient() string { return c.outcome.To[c.place].Address }

// ListStopped returns the Cases of the recipients for whom a message IsStopped, except those who only wait for their turn.
func (a Adviser) ListStopped(o *tracking.Outcome) []Case {
	return slices.DeleteFunc(a.Cases(o), func(c Case) bool {
		return !IsStopped(c.outcome) || c.outcome.Rule == "smtp.separate" || c.outcome.Rule == "smtp.split"
	})
}

// Helps reports whether an entry in a mailbox's allow list lets mail through that only its points have stopped.
func (a Adviser) Helps(mailbox string, from policy.Origin, entry string) bool {
	return slices.ContainsFunc(a.Cases(&tracking.Outcome{To: []tracking.Recipient{{Address: mailbox}}}), func(c Case) bool {
		c.from = from
		return c.WouldAllow(c.Mailbox, entry) && len(c.Obstacles()) == 0
	})
}

// IsStopped reports whether a rule has stopped or tagged a message, or would have without shadow mode.
func IsStopped(o *tracking.Outcome) bool {
	would, _ := o.Would()
	return o.Rule != "" && (o.Ending() != tracking.Delivered || would != "")
}

// levels are the names of the lists in findings, the most specific first.
var levels = []string{"mailbox", "group", "domain", "tenant", "run time", "top level"}

// FindEntry is that of policy.Snapshot, for the first level that has one.
func (c Case) FindEntry(rule string) (entry, level string) {
	for _, level := range levels {
		if entry := c.adviser.Policy.FindEntry(c.to, c.from, rule, level); entry != "" {
			return entry, level
		}
	}
	return "", ""
}

// Listing returns what the lists say about the message now.
func (c Case) Listing() policy.Listing { return c.adviser.Policy.ListedFor(c.to, c.from) }

// IsCovered reports whether an allow entry covers the message by now, or an exception with which it would pass.
// Neither helps if the recipient's server has refused it.
func (c Case) IsCovered() bool {
	if c.outcome.Verdict == "refused_by_server" {
		return false
	}
	if c.Listing() == policy.Allowed {
		return true
	}
	var forgiven []string
	replay := c.replay()
	for _, f := range c.outcome.Findings {
		if c.adviser.Policy.Effect(replay, &policy.Finding{Rule: f.Rule}).Forgiven != "" {
			forgiven = append(forgiven, f.Rule)
		}
	}
	return len(forgiven) > 0 && c.WouldPassWithout(forgiven...)
}

// IsUnblocked reports whether a block entry has stopped a message that is not forged, and nothing would stop it now.
func (c Case) IsUnblocked() bool {
	// The history has no author if From had several, and the block may be for any of them.
	lacksAuthor := c.outcome.Size > 0 && c.outcome.Author == ""
	return c.outcome.Rule == policy.RuleBlock && c.outcome.Proof != policy.Forged && !lacksAuthor && c.WouldPassWithout(policy.RuleBlock)
}

// WouldAllow reports whether the lists allow the message once an entry has moved to the allow list of an owner: the
// Mailbox, or a level above it.
func (c Case) WouldAllow(owner, entry string) bool {
	sought := policy.SeekOrigin(c.from, nil)
	sought.Allow([]byte(entry))
	if c.Listing() == policy.Blocked {
		if _, level := c.FindEntry(policy.RuleBlock); owner != c.Mailbox && isBelow(level, owner) {
			return false
		}
		for _, r := range c.adviser.Records(owner, settings.Block) { // the file's lists come after these
			if r.Name != entry {
				sought.Block([]byte(r.Name))
			}
		}
	}
	return sought.Listing() == policy.Allowed
}

// isBelow reports whether a level's lists come before those of a domain, of a tenant or of everybody.
func isBelow(level, owner string) bool {
	switch level {
	case "domain":
		return strings.HasPrefix(owner, policy.TenantOwner)
	case "tenant":
		return owner == policy.Everybody
	}
	return level == "mailbox" || level == "group"
}

// Obstacles returns the rules that stop the message even if its sender is allowed.
func (c Case) Obstacles() []string {
	replay := c.replay()
	if e := c.adviser.Policy.Effect(replay, &policy.Finding{Rule: policy.RuleAllow}); e.Off || e.Shadow {
		return []string{policy.RuleAllow}
	}
	replay.Personal.Listing = policy.Allowed
	return slices.DeleteFunc(c.findStopping(replay), func(rule string) bool { // these are not asked about an allowed sender
		r := catalog.Find(rule)
		return r.IsIn(catalog.Lists, catalog.LLM) || r.Class == policy.NewSender
	})
}

// WouldPassWithout reports whether the message arrives if its sender is exempt from these rules.
func (c Case) WouldPassWithout(rules ...string) bool {
	p, replay, score := c.adviser.Policy, c.replay(), c.outcome.To[c.place].Score
	for _, f := range c.outcome.Findings {
		if slices.Contains(rules, f.Rule) {
			score -= f.Score
		}
	}
	_, quarantine, reject := p.ThresholdsFor(replay)
	weight := policy.Weight{Exempt: c.Listing() == policy.Allowed}
	e := p.Effect(replay, &policy.Finding{Rule: policy.RuleForgiven})
	return !e.Off && !e.Shadow && c.Listing() != policy.Blocked &&
		weight.Under(policy.Thresholds{Quarantine: &quarantine, Reject: &reject}, score) == policy.Deliver &&
		!slices.ContainsFunc(c.findStopping(replay), func(other string) bool { return !slices.Contains(rules, other) })
}

func (c Case) replay() *policy.Case {
	p, from := c.adviser.Policy, c.from
	return &policy.Case{Scope: p.Scope(c.to), Sender: from.Sender, Peer: from.Peer, Author: from.Author, Personal: p.Personal(c.to, from)}
}

// findStopping returns the rules among the message's findings whose own action stops it. A tag counts only if that is
// all that has happened to it.
func (c Case) findStopping(replay *policy.Case) (rules []string) {
	o, to := c.outcome, c.outcome.To[c.place]
	decided := o.Rule
	if o.Threshold > 0 || to.Weight.Action.Over(to.Weight.Least) && !catalog.Find(decided).IsFixed() {
		decided = "" // it only had the most points
	}
	would, _ := o.Would()
	findings := o.Findings
	if !slices.ContainsFunc(findings, func(f tracking.Finding) bool { return f.Rule == decided }) {
		findings = append(slices.Clip(findings), tracking.Finding{Rule: decided})
	}
	for i, found := range findings {
		if places, is := o.About[i]; found.Rule == "" || is && !slices.Contains(places, c.place) || slices.Contains(rules, found.Rule) {
			continue
		}
		f := c.restore(found, found.Rule == decided)
		e := c.adviser.Policy.Effect(replay, &f)
		if (!e.Shadow || found.Rule == decided) && (e.Action.Over(policy.Divert) || e.Action == policy.Tag && cmp.Or(would, o.Ending()) == tracking.Marked) {
			rules = append(rules, found.Rule)
		}
	}
	return rules
}

// restore returns a finding as policy had it. The history has no Force and Class, and some modules depart from their rule's.
func (c Case) restore(found tracking.Finding, hasDecided bool) policy.Finding {
	r, weight := catalog.Find(found.Rule), c.outcome.To[c.place].Weight
	f, isOwn := c.adviser.OwnRules[found.Rule]
	f.Rule = found.Rule
	if !isOwn {
		f.Force, f.Class = r.Force, r.Class
	}
	if (r.Has(catalog.AboutSender) || c.isForOwnText(found)) && !(hasDecided && weight.Exempt) {
		f.Class = policy.Sender
	}
	switch {
	case hasDecided && (found.Score <= 0 || f.Force != policy.Deliver):
		f.Force = cmp.Or(weight.Least, policy.Reject) // there is no weight before the content
	case f.Force.Over(weight.Least) || r.Has(catalog.Failure):
		f.Force = policy.Deliver
	}
	return f
}

// isForOwnText reports whether a finding is the tag that module fuzzy lets an allow entry lift: for a text that users have
// reported from this very sender, who has not made up the reverse-path. A copy of another's text also has points.
func (c Case) isForOwnText(found tracking.Finding) bool {
	isCopy := func(other tracking.Finding) bool {
		return other.Rule == "fuzzy.similar" || other.Rule == "fuzzy.passage"
	}
	o := c.outcome
	return found.Rule == "fuzzy.reported" && !slices.ContainsFunc(o.Findings, isCopy) &&
		(passesSPF(o) || sender.NameOf(o.From, nil) == sender.NameOf(o.Author, nil))
}
