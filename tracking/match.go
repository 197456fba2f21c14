package tracking

import (
	"cmp"
	"encoding/binary"
	"net/netip"
	"slices"
	"strings"

	"sluice/internal/casefold"
	"sluice/policy/tenure"
	"sluice/tracking/mailquery"
)

// A matcher is a Query prepared for matching.
type matcher struct {
	limit        int
	before       *position // Query.Next; nil: begin with the newest
	since, until int64
	all          bool                     // the owners include everybody
	tenants      map[string][]tenure.Span // by name
	owners       []ownerFilter
	keys         []tenantKey // of the groups to read in the stores; nil: all
	ids          []id
	idSet        map[id]bool
	idHashes     []messageIDHash // of Query.MessageID, with each key
	to, from     []party         // all must match
	any          []party
	words        []string           // by casefold.String
	subject      *mailquery.Subject // matches in place of any, words and peers; may be nil
	notSubject   *mailquery.Subject
	peers        []netip.Prefix
	ending       Ending
	verdicts     []string
	hold, shadow bool
	would        Ending
	shown        []Ending
	kind         string
	depth        int
	least, most  *float64 // scores
	series       series   // where to search
	count        bool
	judged       bool
	stepper      *stepper // nil unless Query.Attempts is set
	envelopes    map[uint64]bool
	broad        bool // only the owners, and perhaps a verdict, are given
	// needles make it unnecessary to decode most entries: an entry can match only if it contains
	// at least one of each group.
	needles        [][][]byte
	subjectNeedles [][]byte   // in lower case; an entry with subject has one
	ownerNeedles   [][][]byte // those of needles that stand for the owners
}

const tenantOwner = "tenant:"

// noWord is a word that no outcome has.
const noWord = "\x00nosuchword"

func newMatcher(q *Query, h []*hasher) (*matcher, error) {
	m := &matcher{limit: min(cmp.Or(max(q.Limit, 0), defaultLimit), maxLimit), until: 1<<63 - 1, hold: q.Hold, shadow: q.Shadow, count: q.Count}
	m.would, m.shown, m.kind, m.least, m.most = q.Would, q.Shown, q.Kind, q.MinScore, q.MaxScore
	if len(q.IDs) == 0 {
		m.depth = max(q.Depth, 0)
	}
	if q.Hold && q.Brief {
		m.series = heldMail
	}
	if q.Next != "" {
		p, err := parsePosition(q.Next)
		if err != nil {
			return nil, err
		}
		m.before = &p
	}
	if !q.Since.IsZero() {
		m.since = q.Since.UnixMilli()
	}
	if !q.Until.IsZero() {
		m.until = q.Until.UnixMilli()
	}
	m.addOwners(q, h)
	m.idSet = make(map[id]bool, len(q.IDs))
	for _, text := range q.IDs {
		i := parseID(text)
		m.ids, m.idSet[i] = append(m.ids, i), true
	}
	parties := func(texts ...string) (all []party) {
		for _, text := range texts {
			if text != "" {
				all = append(all, newParty(text, q, h))
			}
		}
		return all
	}
	m.to, m.from, m.any = parties(q.Rcpt), parties(q.From), parties(q.Addresses...)
	for _, w := range q.Words {
		if network, ok := parseNetwork(w); ok {
			m.peers = append(m.peers, network)
		} else if w != "" {
			m.words = append(m.words, cmp.Or(casefold.String(w), noWord))
		}
	}
	m.subject, m.notSubject = mailquery.ReadSubject(q.Subject), mailquery.ReadSubject(q.NotSubject)
	if m.subject != nil {
		m.subjectNeedles = m.subject.Needles()
	}
	if len(m.ids) <= mostIDNeedles {
		m.addNeedles(m.ids, nil)
	}
	if !m.all && len(m.tenants) == 0 {
		others := len(m.needles)
		m.addNeedles(nil, m.owners)
		m.ownerNeedles = m.needles[others:]
	}
	for _, p := range slices.Concat(m.to, m.from, m.any) {
		m.addNeedles(nil, p)
	}
	m.broad = len(m.ids)+len(m.to)+len(m.from)+len(m.any)+len(m.words)+len(m.peers)+len(q.NotSubject)+len(q.Kind) == 0 && m.least == nil && m.most == nil
	switch e := Ending(q.Verdict); e {
	case Delivered, Marked, Held, Waiting, Refused:
		m.ending = e
	default:
		m.verdicts = strings.FieldsFunc(q.Verdict, func(c rune) bool { return c == ',' })
	}
	return m, nil
}

// newSearch is newMatcher for a search in the outcomes of a Ring with the configuration c.
func newSearch(q *Query, c *Config) (*matcher, error) {
	m, err := newMatcher(q, c.hashers())
	if err != nil {
		return nil, err
	}
	if q.MessageID != "" {
		for _, key := range append([][]byte{c.Key}, c.MoreKeys...) {
			m.idHashes = append(m.idHashes, hashMessageID(key, q.MessageID))
		}
	}
	if q.Attempts {
		m.stepper, m.envelopes = &stepper{hashes: c.writers()}, map[uint64]bool{}
		for _, e := range q.Envelopes {
			m.envelopes[e] = true
		}
	}
	m.judged, m.broad = q.Judged, m.broad && !q.Judged && len(m.envelopes) == 0
	return m, nil
}

// parseNetwork parses a network, or an IP address as the network that has no other.
func parseNetwork(word string) (netip.Prefix, bool) {
	if a, err := netip.ParseAddr(word); err == nil {
		a = a.Unmap()
		return netip.PrefixFrom(a, a.BitLen()), true
	}
	network, err := netip.ParsePrefix(word)
	return network, err == nil
}

// mostIDNeedles is the number of ids from which it is faster to decode the id of each entry than to look for each: 8.
const mostIDNeedles = 8

// hasID reports whether a transaction, or its session, is among the ids.
func (m *matcher) hasID(i id) bool {
	return m.idSet[i] || i.text == "" && m.idSet[id{session: i.session}]
}

// addNeedles adds a group of needles, for outcomes with one of these ids or addresses.
func (m *matcher) addNeedles(ids []id, parties []ownerFilter) {
	var all [][]byte
	for _, i := range ids {
		if i.text != "" {
			all = append(all, []byte(i.text))
		} else {
			all = append(all, binary.LittleEndian.AppendUint64(nil, i.session))
		}
	}
	for _, p := range parties {
		if p.domain == "" || slices.Contains(p.locals, "") {
			return // a null sender is an empty text, which every entry contains
		}
		if len(p.locals) == 0 {
			all = append(all, []byte(p.domain))
		}
		for _, l := range p.locals {
			all = append(all, []byte(l))
		}
	}
	if len(all) > 0 {
		m.needles = append(m.needles, all)
	}
}

// admit reports whether the owners may see an outcome, and removes from it what they may not see.
func (m *matcher) admit(o *Outcome) bool {
	if m.all {
		return true
	}
	if o.IsOutgoing() {
		return m.admitOutgoing(o)
	}
	isSeen := func(r Recipient) bool {
		tenant := o.tenantOf(&r)
		return m.hasTenant(tenant, o.Time.UnixMilli()) || m.hasOwner(r.Address, tenant, o.Time)
	}
	if !slices.ContainsFunc(o.To, isSeen) {
		return false
	}
	o.Reply = o.replyFor(isSeen)
	if len(o.To) > 1 && slices.ContainsFunc(o.To, func(r Recipient) bool { return !isSeen(r) }) {
		o.hideOthers(isSeen)
	}
	if !slices.ContainsFunc(o.To, func(r Recipient) bool { return r.Tenant == "" }) {
		o.trim()
	}
	return true
}

// trim removes what belongs to the transaction's tenant from an outcome whose visible recipients
// all have another tenant. The sender was told to send to them separately.
func (o *Outcome) trim() {
	o.Tenant, o.Route, o.Server, o.Reply = o.tenantOf(&o.To[0]), "", "", ""
	o.Hold, o.HeaderFrom, o.Subject, o.Author, o.Proof = "", "", "", "", 0
	o.Code, o.Enhanced, o.Size = o.To[0].Code, "", 0
	o.Delayed, o.Stalled, o.Auth, o.List, o.Unvouched = false, false, Auth{}, "", false
	o.Content, o.Duplicate, o.ReleaseOf, o.Given, o.idHash = 0, false, "", "", messageIDHash{}
	o.Score, o.Threshold, o.Tagged, o.Findings, o.Excused, o.About = 0, 0, false, o.Findings[:0], nil, nil
}

// match reports whether an outcome matches, apart from its verdict.
func (m *matcher) match(o *Outcome) bool {
	if !m.hasScore(o) || !m.hasKind(o) {
		return false
	}
	for i := range m.from {
		if !m.from[i].hasSender(o) {
			return false
		}
	}
	for i := range m.to {
		if !m.to[i].hasRecipient(o) {
			return false
		}
	}
	return (m.hasTerms(o) || slices.Contains(m.idHashes, o.idHash) || m.subject.Matches(o.Subject, o.Tagged)) && !m.notSubject.Matches(o.Subject, o.Tagged)
}

func (m *matcher) hasTerms(o *Outcome) bool {
	for i := range m.any {
		if !m.any[i].hasSender(o) && !m.any[i].hasRecipient(o) {
			return false
		}
	}
	for _, network := range m.peers {
		if !network.Contains(o.Peer) {
			return false
		}
	}
	for _, w := range m.words {
		if w == noWord || !mentions(o, w) {
			return false
		}
	}
	return true
}

func (m *matcher) wanted(o *Outcome) bool {
	return (m.ending == "" || o.Ending() == m.ending) && m.hasVerdict(o) && m.hasForecast(o)
}

func isByServer(verdict string) bool { return strings.HasSuffix(verdict, "_by_server") }

// hasVerdict also finds a server's refusal of one recipient, which the verdict of a message hides if another got it.
func (m *matcher) hasVerdict(o *Outcome) bool {
	return len(m.verdicts) == 0 || slices.Contains(m.verdicts, o.Verdict) || slices.ContainsFunc(o.To, func(r Recipient) bool {
		return isByServer(r.Verdict) && slices.Contains(m.verdicts, r.Verdict)
	})
}

func (m *matcher) hasForecast(o *Outcome) bool {
	return (!m.shadow || o.isShadowed()) && (m.would == "" || o.forecast() == m.would) &&
		(len(m.shown) == 0 || slices.Contains(m.shown, o.shown()))
}

// asksForecast reports whether hasForecast can be false.
func (m *matcher) asksForecast() bool { return m.shadow || m.would != "" || len(m.shown) > 0 }

func (m *matcher) hasScore(o *Outcome) bool {
	return (m.least == nil || o.Score >= *m.least) && (m.most == nil || o.Score <= *m.most)
}

// mentions reports whether an outcome contains a word, which must be folded.
func mentions(o *Outcome, word string) bool {
	for _, text := range [...]string{o.Subject, o.HeaderFrom, o.From, o.Author, o.List, o.Rule, o.Verdict, o.Reply, o.Helo, o.Tenant, o.Route, o.Server, o.Relay.Client} {
		if containsFold(text, word) {
			return true
		}
	}
	return slices.ContainsFunc(o.To, func(r Recipient) bool { return containsFold(r.Address, word) || containsFold(r.Rule, word) }) ||
		slices.ContainsFunc(o.Findings, func(f Finding) bool {
			return containsFold(f.Rule, word) || containsFold(f.Detail, word) || containsFold(f.File, word)
		})
}

// containsFold reports whether text, when folded, contains word.
func containsFold(text, word string) bool {
	if !casefold.IsASCII(text) {
		return strings.Contains(casefold.String(text), word)
	}
	first := word[0]
	for i := 0; i+len(word) <= len(text); i++ {
		if c := text[i]; c != first && c|0x20 != first {
			continue
		}
		if strings.EqualFold(text[i:i+len(word)], word) {
			return true
		}
	}
	return false
}

// inEntries returns the words that are not in a segment's dictionary, so that only an entry can
// contain them. For each it returns a part in ASCII, since appendLower changes only ASCII.
func (m *matcher) inEntries(dictionary []string) (words [][]byte) {
	for _, w := range m.words {
		needle := casefold.FindNeedle(w)
		if needle != "" && !slices.ContainsFunc(dictionary, func(known string) bool { return containsFold(known, w) }) {
			words = append(words, []byte(needle))
		}
	}
	return words
}

// appendLower appends text with ASCII capitals in lower case, eight bytes at a time. A loop over
// single bytes would take longer than the rest of a search.
func appendLower(b, octets []byte) []byte {
	const each = 0x0101010101010101
	for ; len(octets) >= 8; octets = octets[8:] {
		x := binary.LittleEndian.Uint64(octets)
		low := x & (0x7f * each)
		capital := (low + (0x80-'A')*each) &^ (low + (0x7f-'Z')*each) &^ x & (0x80 * each)
		b = binary.LittleEndian.AppendUint64(b, x|capital>>2) // 'a' is 'A' + 0x20
	}
	for _, c := range octets {
		if 'A' <= c && c <= 'Z' {
			c |= 0x20
		}
		b = append(b, c)
	}
	return b
}
