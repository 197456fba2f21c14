package remedy

import (
	"cmp"
	"context"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"sluice/config/settings"
	"sluice/internal/pace"
	"sluice/policy"
)

// A Block is an entry that is on an owner's block list.
type Block struct {
	Owner string `json:"owner"` // as in package policy, or Commands
	Entry string `json:"entry"`
	// Seen are messages of the sender. They show allow entries that name it otherwise, such as by its mailing service.
	Seen []Seen `json:"seen,omitempty"`
}

// Commands stands for the owner of the entries that "sluice list" makes. They hold for everybody.
const Commands = "sluice list"

// A Gap is somebody who can still get the mail of a blocked sender.
type Gap struct {
	Owner string `json:"owner"`
	Why   Cause  `json:"why"`
	// Allow is the entry that wins, and Source says where that is kept.
	Allow  string `json:"allow,omitempty"`
	Source Source `json:"source,omitempty"`
	// Conditional means that one of the entries is a sender and the other a network, and no mail is known that matches both.
	Conditional bool `json:"conditional,omitempty"`
}

// A Cause says why there is a Gap.
type Cause string

const (
	ByAllow      Cause = "allow"
	ByShadow     Cause = "shadow"
	ByRule       Cause = "rule" // policy.RuleBlock is off, or has another action
	ByPostmaster Cause = "postmaster"
	ByAlias      Cause = "alias" // of a mailbox to which the list does not apply, or of a domain
)

// A Source says who keeps a list.
type Source string

const (
	InConsole Source = "console"
	InFile    Source = "file"
	InCommand Source = "command"
)

// Gaps are all that some blocks leave. Below a block, postmasters are one too, and are not listed.
type Gaps struct {
	Listed []Gap // at most MostGaps, the conditional ones last
	More   int
	// Incomplete means that there may be others: there was too much to compare, or people's changes are missing.
	Incomplete bool
	// Closings has those of the gaps by allow entries that are not conditional.
	Closings map[Gap]Closing
}

// A Closing says how to close a Gap and affect no other sender. The zero Closing means that there is no way.
type Closing struct {
	Remove bool     // the allow entry, as it matches only blocked mail
	Blocks []string // or else add these to the owner's list, where they win
}

const (
	// MostGaps is how many are listed, and MostBlocks for how many entries they are sought: 1,000 each.
	MostGaps, MostBlocks = 1000, 1000
	// gapsTime is how long the search may take: 3 s.
	gapsTime = 3 * time.Second
)

// FindGaps returns who still gets mail that these blocks match, and why. It tells only of owners that sees accepts.
// aliases returns addresses of an owner that may stand for other mailboxes; it may be nil.
func (a Adviser) FindGaps(ctx context.Context, blocks []Block, sees func(owner string) bool, aliases func(owner string) []string) Gaps {
	ctx, cancel := context.WithTimeout(ctx, pace.Limit(gapsTime))
	defer cancel()
	s := &gapSearch{Adviser: a, ctx: ctx, found: map[Gap]bool{}, closings: map[Gap]Closing{}}
	byOwner := map[string][]parsedBlock{}
	for _, b := range blocks[:min(len(blocks), MostBlocks)] {
		byOwner[b.Owner] = append(byOwner[b.Owner], parseBlock(b))
	}
	for owner, own := range byOwner {
		settled := s.listSettled(owner)
		s.findInactive(owner, settled)
		s.findAllowed(owner, settled, own)
		if isDomain(owner) && s.Policy.MainDomain(owner) != "" {
			s.found[Gap{Owner: owner, Why: ByAlias}] = true
		}
		if aliases != nil {
			s.findLeaving(owner, aliases(owner))
		}
	}
	all := slices.DeleteFunc(slices.Collect(maps.Keys(s.found)), func(g Gap) bool {
		sure := g
		sure.Conditional = false
		return !sees(g.Owner) || g.Conditional && s.found[sure]
	})
	slices.SortFunc(all, compareGaps)
	n := min(len(all), MostGaps)
	return Gaps{all[:n], len(all) - n, ctx.Err() != nil || len(blocks) > MostBlocks || s.conditional >= MostGaps || a.Policy.Incomplete(), s.closings}
}

// OwnersBelow yields an owner, those below it that the policy has settings or a route for, and the mailboxes below it
// among some others. It may repeat one.
func (a Adviser) OwnersBelow(ctx context.Context, above string, others iter.Seq[string]) iter.Seq[string] {
	s := &gapSearch{Adviser: a, ctx: ctx}
	return s.withMailboxes(above, s.listSettled(above), others)
}

// compareGaps puts those first that concern the most mail.
func compareGaps(a, b Gap) int {
	rank := func(g Gap) int {
		switch {
		case g.Conditional:
			return 2
		case isMailbox(g.Owner):
			return 1
		}
		return 0
	}
	return cmp.Or(rank(a)-rank(b), cmp.Compare(a.Owner, b.Owner), cmp.Compare(a.Why, b.Why), cmp.Compare(a.Allow, b.Allow), cmp.Compare(a.Source, b.Source))
}

type gapSearch struct {
	Adviser
	ctx      context.Context
	found    map[Gap]bool
	closings map[Gap]Closing
	// conditional counts such gaps. A blocked network has one for nearly each allow entry, so only MostGaps are sought.
	conditional int
}

type parsedBlock struct {
	entry
	seen  []policy.Origin // that it matches
	names []name          // its own, and all in seen
}

func parseBlock(b Block) parsedBlock {
	p := parsedBlock{entry: parseEntry(b.Entry)}
	senders := []string{p.sender}
	for _, m := range b.Seen {
		if from := m.origin(); Compare(from, "", b.Entry) == policy.Blocked {
			path := cmp.Or(m.From, "<>")
			p.seen, senders = append(p.seen, from), append(senders, path, cmp.Or(m.Author, path), cmp.Or(m.List, path))
		}
	}
	for _, sender := range slices.Compact(slices.Sorted(slices.Values(senders))) {
		p.names = append(p.names, makeName(sender))
	}
	return p
}

func isTenant(owner string) bool { return strings.HasPrefix(owner, policy.TenantOwner) }

func isMailbox(owner string) bool {
	return strings.Contains(owner, "@") && !isTenant(owner) && !policy.IsGroupOwner(owner)
}

func isDomain(owner string) bool {
	return owner != Commands && !isMailbox(owner) && !isTenant(owner) && !policy.IsGroupOwner(owner)
}

// isBelow reports whether an owner's lists come before those of another, for some mailboxes.
func (s *gapSearch) isBelow(owner, above string) bool {
	switch tenant, _, isGroup := policy.ParseGroupOwner(owner); {
	case owner == above, owner == policy.Everybody:
		return false
	case above == policy.Everybody, above == Commands:
		return true
	case isGroup && isDomain(above): // it may have members there
		return tenant == s.Policy.TenantOf(above)
	case isDomain(owner):
		owner = makeAddress(owner).Domain
	}
	return slices.Contains(s.Policy.LevelsOf(owner), above)
}

// listSettled returns an owner, and those below it that the policy has settings or a route for.
func (s *gapSearch) listSettled(above string) []string {
	all := []string{above}
	if isMailbox(above) {
		return all
	}
	add := func(owner string) {
		if s.ctx.Err() == nil && s.isBelow(owner, above) {
			all = append(all, owner)
		}
	}
	for owner := range s.Policy.Owners() {
		add(owner)
	}
	for _, route := range s.Policy.Routes() {
		for _, domain := range route.Domains {
			add(domain)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(all)))
}

// findInactive adds the owners for whom no block entry rejects. Where that is so for all, it names only the widest.
func (s *gapSearch) findInactive(above string, settled []string) {
	causes, counts := map[string]Cause{}, map[Cause]int{}
	for _, owner := range settled {
		if (isMailbox(owner) || isDomain(owner)) && s.ctx.Err() == nil {
			causes[owner] = s.tryBlock(makeAddress(owner))
			if causes[owner] == ByPostmaster && owner != above {
				delete(causes, owner)
			} else {
				counts[causes[owner]]++
			}
		}
	}
	for owner, cause := range causes {
		switch {
		case cause == "":
		case len(counts) == 1:
			s.found[Gap{Owner: above, Why: cause}] = true
		case !isMailbox(owner) || causes[policy.DomainOf(owner)] != cause:
			s.found[Gap{Owner: owner, Why: cause}] = true
		}
	}
	for _, owner := range settled { // no address stands for a group
		if policy.IsGroupOwner(owner) {
			if cause := s.tryGroup(owner, owner == above); cause != "" && !s.found[Gap{Owner: above, Why: cause}] {
				s.found[Gap{Owner: owner, Why: cause}] = true
			}
		}
	}
}

// tryBlock returns why policy does not reject a blocked sender's mail to an address, or "".
func (s *gapSearch) tryBlock(to policy.Mailbox) Cause {
	c := &policy.Case{Route: s.Policy.Route(s.Policy.Person(to).Domain), Scope: s.Policy.Scope(to), Sender: makeAddress(""), Personal: policy.Personal{Listing: policy.Blocked}}
	switch d := s.Policy.Decide(c); {
	case d.Action == policy.Reject:
		return ""
	case c.Scope.Postmaster():
		return ByPostmaster
	case d.Shadow:
		return ByShadow
	}
	return ByRule
}

// tryGroup is tryBlock for the settings of a group. With inherited, it also asks about the domains of its tenant.
func (s *gapSearch) tryGroup(owner string, inherited bool) Cause {
	if own, _ := s.Policy.Own(owner); own != nil {
		switch rule := own.Rules[policy.RuleBlock]; {
		case own.Shadow || rule.Shadow:
			return ByShadow
		case rule.Off != nil && *rule.Off, rule.Action != nil && *rule.Action != policy.Reject:
			return ByRule
		}
	}
	if !inherited {
		return ""
	}
	tenant, _, _ := policy.ParseGroupOwner(owner)
	for _, domain := range s.listSettled(policy.TenantOwner + tenant) {
		if isDomain(domain) && s.isBelow(owner, domain) {
			if cause := s.tryBlock(makeAddress(domain)); cause != "" {
				return cause
			}
		}
	}
	return ""
}

// findLeaving adds the aliases of an owner for which its lists do not decide: those whose mailbox is elsewhere, and
// those that are postmasters by their own name.
func (s *gapSearch) findLeaving(owner string, aliases []string) {
	for _, alias := range aliases {
		to := makeAddress(alias)
		if isMailbox(owner) && s.tryBlock(to) == ByPostmaster {
			s.found[Gap{Owner: alias, Why: ByPostmaster}] = true
		} else if !isMailbox(owner) && !s.isBelow(string(s.Policy.Person(to).AppendAddress(nil)), owner) {
			s.found[Gap{Owner: alias, Why: ByAlias}] = true
		}
	}
}

// findAllowed adds the allow entries that beat an owner's blocks: its own that are narrower, and all below it.
func (s *gapSearch) findAllowed(above string, settled []string, blocks []parsedBlock) {
	s.compareLevel(above, blocks, true)
	for owner := range s.withMailboxes(above, settled, s.listNear(above)) {
		if s.ctx.Err() != nil {
			return
		}
		if owner != above {
			s.compareLevel(owner, blocks, false)
		}
	}
}

// listNear yields at least those owners with records that are below another.
func (s *gapSearch) listNear(above string) iter.Seq[string] {
	if isMailbox(above) {
		return slices.Values([]string{})
	}
	if tenant, _, isGroup := policy.ParseGroupOwner(above); isGroup || above == Commands {
		above = policy.TenantOwner + tenant
	}
	return s.People.OwnersNear(above)
}

// withMailboxes yields some owners, and then those of the others that are mailboxes in use below an owner. It may repeat one.
func (s *gapSearch) withMailboxes(above string, owners []string, others iter.Seq[string]) iter.Seq[string] {
	return func(yield func(string) bool) {
		if above == policy.Everybody && !yield(Commands) {
			return
		}
		for _, owner := range owners {
			if !yield(owner) {
				return
			}
		}
		isDomainBelow := map[string]bool{}
		for owner := range others {
			if !isMailbox(owner) {
				continue
			}
			domain := policy.DomainOf(owner)
			if _, isKnown := isDomainBelow[domain]; !isKnown {
				isDomainBelow[domain] = domain == above || s.isBelow(domain, above)
			}
			isBelow := isDomainBelow[domain] || policy.IsGroupOwner(above) && s.isBelow(owner, above)
			// The records of an address that has become an alias do not count.
			if to := makeAddress(owner); isBelow && s.Policy.Person(to) == to && !yield(owner) {
				return
			}
		}
	}
}

// A listPair is an allow and a block list. An owner has people's, which come first, and the file's.
type listPair struct {
	source  Source
	allowed iter.Seq[string]
	fill    func() (allow, block *policy.List) // only few owners have an entry for which it is worth it
	alone   *policy.Snapshot                   // has only these lists
}

func (s *gapSearch) listPairs(owner string) []*listPair {
	source, read := InConsole, func(list string) (entries []string) {
		for _, r := range s.Records(owner, list) {
			entries = append(entries, r.Name)
		}
		return entries
	}
	if owner == Commands {
		source, read = InCommand, s.Commanded
		if read == nil {
			return nil
		}
	}
	allowed := read(settings.Allow)
	pairs := []*listPair{{source: source, allowed: slices.Values(allowed), fill: func() (allow, block *policy.List) {
		return makeList(allowed), makeList(read(settings.Block))
	}}}
	if own, _ := s.Policy.Own(owner); own != nil && own.Allow != nil && owner != Commands {
		pairs = append(pairs, &listPair{source: InFile, allowed: own.Allow.Entries, fill: func() (allow, block *policy.List) { return own.Allow, own.Block }})
	}
	return pairs
}

func makeList(entries []string) *policy.List {
	l := &policy.List{}
	for _, entry := range entries {
		_ = l.Add(entry) // an error means that a newer version made the entry
	}
	return l
}

// ask returns what policy makes of the two lists for some mail.
func (p *listPair) ask(from policy.Origin) policy.Listing {
	if p.alone == nil {
		var only policy.Settings
		only.Allow, only.Block = p.fill()
		p.alone, _ = policy.New(only) // lists cannot be wrong
	}
	return p.alone.ListedFor(makeAddress(""), from)
}

// compareLevel adds an owner's allow entries that win. isOwn means that the blocks are on its first list. An entry of
// the file counts also behind one of people's, as it wins once that is removed.
func (s *gapSearch) compareLevel(owner string, blocks []parsedBlock, isOwn bool) {
	pairs := s.listPairs(owner)
	if isOwn {
		pairs = pairs[:min(len(pairs), 1)]
	}
	for _, pair := range pairs {
		for text := range pair.allowed {
			if s.ctx.Err() != nil {
				return
			}
			allow := parseEntry(text)
			sender := makeName(allow.sender)
			for i := range blocks {
				if b := &blocks[i]; slices.ContainsFunc(b.names, sender.mayOverlap) {
					s.comparePair(Gap{Owner: owner, Why: ByAllow, Allow: text, Source: pair.source}, allow, b, func(from policy.Origin) bool {
						return (!isOwn || Compare(from, text, b.text) == policy.Allowed) && pair.ask(from) == policy.Allowed && pairs[0].ask(from) != policy.Blocked
					})
				}
			}
		}
	}
}

// comparePair adds a gap if its allow entry wins for some mail that a block matches.
func (s *gapSearch) comparePair(gap Gap, allow entry, b *parsedBlock, wins func(policy.Origin) bool) {
	passing := slices.DeleteFunc(slices.Clone(b.seen), func(from policy.Origin) bool { return Compare(from, allow.text, "") != policy.Allowed || !wins(from) })
	if len(passing) == 0 {
		gap.Conditional = allow.sender == "" && b.networks == nil || b.sender == "" && allow.networks == nil
		if gap.Conditional && (s.found[gap] || s.conditional >= MostGaps) {
			return
		}
		passing = slices.DeleteFunc(makeSamples(allow, b.entry), func(from policy.Origin) bool { return !wins(from) })
	}
	if len(passing) == 0 {
		return
	}
	s.found[gap] = true
	if gap.Conditional {
		s.conditional++
		return
	}
	closing := s.closings[gap]
	closing.Remove = closing.Remove || b.covers(allow)
	if slices.ContainsFunc(passing, func(from policy.Origin) bool {
		return Compare(from, allow.text, b.text) == policy.Blocked
	}) {
		closing.Blocks = append(closing.Blocks, b.text)
	}
	s.closings[gap] = closing
}

// ListOutranking returns an owner's allow entries that are the same sender with networks, and would keep a block from
// stopping this message. Allow writes such entries, so Block has to take them back.
func (a Adviser) ListOutranking(owner, block string, m Seen) (entries []string) {
	for _, r := range a.Records(owner, settings.Allow) {
		if sender, networks := Split(r.Name); sender == block && networks != "" && Compare(m.origin(), r.Name, block) == policy.Allowed {
			entries = append(entries, r.Name)
		}
	}
	return entries
}

// ListBlocking returns the owners below another in whose lists people have blocked one of these entries.
func (a Adviser) ListBlocking(ctx context.Context, above string, entries []string) (owners []string) {
	s, sorted := &gapSearch{Adviser: a, ctx: ctx}, slices.Sorted(slices.Values(entries))
	for owner := range s.withMailboxes(above, s.listSettled(above), s.listNear(above)) {
		for _, r := range a.Records(owner, settings.Block) {
			if _, found := slices.BinarySearch(sorted, r.Name); found {
				owners = append(owners, owner)
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(owners)))
}
