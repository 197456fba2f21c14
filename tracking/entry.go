package tracking

import (
	"encoding/binary"
	"math"
	"net/netip"
	"slices"
	"strings"
	"time"

	"sluice/policy"
)

// An entry has its time, and then these fields. Numbers are varints, a text is preceded by its
// length, and a word is stored as its number in the segment's dictionary.
//
//	flags
//	session, 8 bytes; serial        or, with entryNamed, the text of the id
//	words: pod, tenant, route, verdict, rule, TLS, enhanced code, server
//	peer (length, bytes), HELO, reverse-path, size, score, threshold, code
//	number of recipients; of each: address, tenant, code, verdict, rule, score, weight
//	reply
//	number of findings; of each: module, rule, score, detail, file; the last may stand for more (attempt.go, withheld.go, about.go, subject.go, outgoing.go, author.go)
//	with entryHeld: hold, author, subject
const (
	entryNamed = 1 << iota // the id does not have our format
	entryTagged
	entryHeld
	entryShared // a recipient has another tenant than the transaction
	// Versions before 0.4.0 ignore these two, and drop them when they rewrite an entry.
	entryDelayed
	entryStalled
	// Versions before 0.13.0 do the same with these.
	entryOwn
	entryRestored
)

const (
	// maxText is the length to which texts are cut: 512 bytes, the length of a reply line (RFC 5321
	// section 4.5.3.1.5) and more than any address.
	maxText = 512
	// An entry has at most maxRecipients recipients and maxFindings findings, 50. More than 1,000
	// recipients might not fit into a segment. Findings are sorted by importance.
	maxRecipients = 1000
	maxFindings   = 50
	// scoreScale: scores are stored in thousandths of a point, the precision of policy.
	scoreScale = 1000
)

func (p *encoder) number(n uint64) { p.entry = binary.AppendUvarint(p.entry, n) }

func (p *encoder) text(s string) {
	s = s[:min(len(s), maxText)]
	p.number(uint64(len(s)))
	p.entry = append(p.entry, s...)
}

func (p *encoder) score(f float64) {
	p.entry = binary.AppendVarint(p.entry, int64(math.Round(f*scoreScale)))
}

// address writes an address, or its hash if addresses are hashed and the message is not held.
func (p *encoder) address(a string, held bool) {
	p.clear = appendAddress(p.clear[:0], a[:min(len(a), maxText)])
	if len(p.hashes) == 0 || held {
		p.text(textOf(p.clear))
		return
	}
	p.hashed = appendHashed(p.hashed[:0], textOf(p.clear), p.hashes)
	p.text(textOf(p.hashed))
}

func (p *encoder) write(o *Outcome) {
	i := parseID(o.ID)
	flags, held := uint64(0), o.Hold != ""
	if i.serial == 0 {
		flags |= entryNamed
	}
	if o.Tagged {
		flags |= entryTagged
	}
	if held {
		flags |= entryHeld
	}
	if o.Delayed {
		flags |= entryDelayed
	}
	if o.Stalled {
		flags |= entryStalled
	}
	if o.Own {
		flags |= entryOwn
	}
	if o.Restored {
		flags |= entryRestored
	}
	if slices.ContainsFunc(o.To, func(r Recipient) bool { return r.Tenant != "" }) {
		flags |= entryShared
	}
	p.number(flags)
	if flags&entryNamed == 0 {
		p.entry = binary.LittleEndian.AppendUint64(p.entry, i.session)
		p.number(uint64(i.serial))
	} else {
		p.text(o.ID)
	}
	for _, w := range [...]string{o.Pod, o.Tenant, o.Route, o.Verdict, o.Rule, o.TLS, o.Enhanced, o.Server} {
		p.number(p.word(w))
	}
	p.peer(o.Peer)
	p.text(o.Helo)
	p.address(o.From, held)
	p.number(uint64(max(0, o.Size)))
	p.score(o.Score)
	p.score(o.Threshold)
	p.number(uint64(max(0, o.Code)))
	to := o.To[:min(len(o.To), maxRecipients)]
	p.number(uint64(len(to)))
	for i := range to {
		p.recipient(&to[i], held)
	}
	p.text(o.Reply)
	findings := o.Findings[:min(len(o.Findings), maxFindings)]
	withheld := listWithheld(to, held)
	n := len(findings) + countNotes(findings) + countNotes(o.Excused) + len(withheld) + countAbout(o, len(findings)) + relayFindings(o, to)
	if hasAuthor(o) {
		n++
	}
	if needsSubject(o) {
		n++
	}
	if needsAttempt(o) {
		n++
	}
	if o.List != "" {
		n++
	}
	if o.idHash != (messageIDHash{}) {
		n++
	}
	p.number(uint64(n))
	for i := range findings {
		p.finding(&findings[i])
	}
	p.notes(findings, false)
	p.notes(o.Excused, true)
	if o.idHash != (messageIDHash{}) {
		p.finding(&Finding{Module: messageIDModule, Rule: messageIDRule, Detail: textOf(o.idHash[:])})
	}
	if o.List != "" {
		p.list(o, held)
	}
	if needsAttempt(o) {
		p.attempt(o)
	}
	p.withheld(withheld, len(to))
	p.about(o, len(findings), len(to))
	if needsSubject(o) {
		p.subject(o)
	}
	p.relay(o, to)
	if hasAuthor(o) {
		p.author(o, held)
	}
	if held {
		p.text(o.Hold)
		p.text(o.HeaderFrom)
		p.text(o.Subject)
	}
}

func (p *encoder) finding(f *Finding) {
	p.number(p.word(f.Module))
	p.number(p.word(f.Rule))
	p.score(f.Score)
	p.text(f.Detail)
	p.text(f.File)
}

func (p *encoder) peer(a netip.Addr) {
	a = a.Unmap().WithZone("")
	switch {
	case a.Is4():
		b := a.As4()
		p.entry = append(append(p.entry, 4), b[:]...)
	case a.Is6():
		b := a.As16()
		p.entry = append(append(p.entry, 16), b[:]...)
	default:
		p.entry = append(p.entry, 0)
	}
}

// A weight takes one octet: three bits for each of its two actions, and two flags. The
// sensitivity follows as a score if it is set.
const (
	leastShift   = 3
	actionBits   = 1<<leastShift - 1
	_            = uint(actionBits - (policy.Actions - 1)) // does not compile if there are too many
	weightExempt = 1 << 6
	weightFactor = 1 << 7
)

func (p *encoder) recipient(r *Recipient, held bool) {
	p.address(r.Address, held)
	p.number(p.word(r.Tenant))
	if r.Erased {
		p.number(uint64(markErased(max(0, r.Code))))
	} else {
		p.number(uint64(max(0, r.Code)))
	}
	p.number(p.word(r.Verdict))
	p.number(p.word(r.Rule))
	p.score(r.Score)
	w := byte(r.Weight.Action)&actionBits | byte(r.Weight.Least)&actionBits<<leastShift
	if r.Weight.Exempt {
		w |= weightExempt
	}
	if r.Weight.Sensitivity == 0 {
		p.entry = append(p.entry, w)
		return
	}
	p.entry = append(p.entry, w|weightFactor)
	p.score(r.Weight.Sensitivity)
}

// A decoder decodes the entries of one segment, one at a time. Texts of the Outcome point into
// the segment, and the next read reuses its slices.
type decoder struct {
	Outcome       // without ID, Session and Time
	at      int64 // the time, in milliseconds since 1970
	id      id
	flags   uint64

	base  int64
	words []string
	rest  []byte
	bad   bool
}

func newDecoder(s *segment) *decoder { return &decoder{base: s.base, words: s.dictionary()} }

// time decodes only the time, which is enough to skip most entries.
func (r *decoder) time(entry []byte) bool {
	delta, n := binary.Varint(entry)
	if n <= 0 {
		return false
	}
	r.at, r.rest, r.bad = r.base+delta, entry[n:], false
	return true
}

// read decodes an entry. Like time, head and body, it reports false if the entry is damaged.
func (r *decoder) read(entry []byte) bool { return r.time(entry) && r.head() && r.body() }

// head decodes the flags, the id and the words, which follow the time.
func (r *decoder) head() bool {
	o := &r.Outcome
	r.flags, r.id = r.number(), id{}
	if r.flags&entryNamed != 0 {
		r.id.text = r.text()
	} else if b := r.take(8); len(b) == 8 {
		r.id.session, r.id.serial = binary.LittleEndian.Uint64(b), uint32(r.number())
	}
	o.Tagged, o.Delayed, o.Stalled = r.flags&entryTagged != 0, r.flags&entryDelayed != 0, r.flags&entryStalled != 0
	o.Own, o.Restored = r.flags&entryOwn != 0, r.flags&entryRestored != 0
	for _, w := range [...]*string{&o.Pod, &o.Tenant, &o.Route, &o.Verdict, &o.Rule, &o.TLS, &o.Enhanced, &o.Server} {
		*w = r.word()
	}
	return !r.bad
}

// isJudged reports whether Query.Judged finds an entry whose time was read. It decodes no more than it must.
func (r *decoder) isJudged() bool {
	if !r.head() {
		return false
	}
	for range 3 { // peer, HELO and reverse-path
		r.take(r.number())
	}
	return r.number() > 0 && r.Ending() != Waiting
}

// body decodes the rest.
func (r *decoder) body() bool {
	o := &r.Outcome
	o.Peer, _ = netip.AddrFromSlice(r.take(r.number()))
	o.Helo, o.From = r.text(), r.text()
	o.Size, o.Score, o.Threshold, o.Code = int64(r.number()), r.score(), r.score(), int(r.number())
	o.To = o.To[:0]
	for n := r.number(); n > 0 && !r.bad; n-- {
		o.To = append(o.To, Recipient{Address: r.text(), Tenant: r.word(), Code: int(r.number()), Verdict: r.word(), Rule: r.word(), Score: r.score(), Weight: r.weight()})
		o.To[len(o.To)-1].takeErased()
	}
	o.Reply = r.text()
	o.Findings = o.Findings[:0]
	for n := r.number(); n > 0 && !r.bad; n-- {
		o.Findings = append(o.Findings, Finding{Module: r.word(), Rule: r.word(), Score: r.score(), Detail: r.text(), File: r.text()})
	}
	o.Time = time.UnixMilli(r.at)
	o.takeAuthor()
	o.takeRelay()
	o.takeSubject()
	o.takeAbout()
	o.takeWithheld()
	o.takeAttempt()
	o.takeList()
	o.takeMessageID()
	o.takeNotes()
	o.Hold = ""
	if r.flags&entryHeld != 0 {
		o.Hold, o.HeaderFrom, o.Subject = r.text(), r.text(), r.text()
	}
	for text := range o.yieldErasable {
		*text = strings.TrimLeft(*text, erased)
	}
	return !r.bad && len(r.rest) == 0
}

func (r *decoder) number() uint64 {
	n, size := binary.Uvarint(r.rest)
	if size <= 0 {
		r.rest, r.bad = nil, true
		return 0
	}
	r.rest = r.rest[size:]
	return n
}

func (r *decoder) take(n uint64) []byte {
	if n > uint64(len(r.rest)) {
		r.rest, r.bad = nil, true
		return nil
	}
	b := r.rest[:n:n]
	r.rest = r.rest[n:]
	return b
}

func (r *decoder) text() string { return textOf(r.take(r.number())) }

func (r *decoder) word() string {
	n := r.number()
	if n >= uint64(len(r.words)) {
		r.bad = true
		return ""
	}
	return r.words[n]
}

func (r *decoder) score() float64 {
	n, size := binary.Varint(r.rest)
	if size <= 0 {
		r.rest, r.bad = nil, true
		return 0
	}
	r.rest = r.rest[size:]
	return float64(n) / scoreScale
}

func (r *decoder) weight() policy.Weight {
	b := r.take(1)
	if len(b) == 0 {
		return policy.Weight{}
	}
	w := policy.Weight{
		Action: policy.Action(b[0] & actionBits),
		Least:  policy.Action(b[0] >> leastShift & actionBits),
		Exempt: b[0]&weightExempt != 0,
	}
	if b[0]&weightFactor != 0 {
		w.Sensitivity = r.score()
	}
	return w
}

// outcome returns a copy that the next read does not change. Its texts still point into the
// segment, and keep it in memory.
func (r *decoder) outcome() Outcome {
	o := r.Outcome
	o.ID, o.Time = r.id.String(), time.UnixMilli(r.at)
	if dot := strings.LastIndexByte(o.ID, '.'); dot > 0 {
		o.Session = o.ID[:dot]
	}
	o.To, o.Findings, o.Excused = slices.Clone(o.To), slices.Clone(o.Findings), append([]Finding(nil), o.Excused...)
	return o
}
