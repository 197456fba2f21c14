package tracking

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"strconv"
	"strings"

	"github.com/zeebo/xxh3"

	"sluice/mail/dedup"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/tracking/retries"
)

// Like the author (author.go), what connects the attempts of a message is stored as a finding without a score. It
// follows the real ones:
//
//	module  attemptModule, which has the version
//	rule    givenRule if there is Outcome.Given, againRule for Outcome.Duplicate, else attemptRule
//	detail  Outcome.Given, hashed like other addresses, or else Outcome.Content in base 36
//	file    Outcome.ReleaseOf
const (
	attemptModule = "attempt.1"
	attemptRule   = "attempt.content"
	againRule     = "attempt.again"
	givenRule     = "attempt.given"
	// waitedRule is stream.RuleWaited.
	waitedRule = "spool.waited"
)

// needsAttempt reports whether an outcome's entry needs the finding.
func needsAttempt(o *Outcome) bool { return o.Content != 0 || o.Given != "" || o.ReleaseOf != "" }

func (p *encoder) attempt(o *Outcome) {
	rule := attemptRule
	if o.Given != "" {
		rule = givenRule
	} else if o.Duplicate {
		rule = againRule
	}
	p.number(p.word(attemptModule))
	p.number(p.word(rule))
	p.score(0)
	if rule == givenRule {
		p.address(o.Given, o.Hold != "")
	} else {
		p.clear = strconv.AppendUint(p.clear[:0], uint64(o.Content), 36)
		p.text(textOf(p.clear))
	}
	p.text(o.ReleaseOf)
}

// takeAttempt moves that from the findings of a decoded entry to its fields.
func (o *Outcome) takeAttempt() {
	o.Content, o.Duplicate, o.ReleaseOf, o.Given = 0, false, "", ""
	if last := len(o.Findings) - 1; last >= 0 && o.Findings[last].Module == attemptModule {
		f := &o.Findings[last]
		if f.Rule == givenRule {
			o.Given = f.Detail
		} else if n, err := strconv.ParseUint(f.Detail, 36, 32); err == nil {
			o.Content = uint32(n)
		}
		o.Duplicate, o.ReleaseOf, o.Findings = f.Rule == againRule, f.File, o.Findings[:last]
	}
}

// HashContent returns Outcome.Content for the sum that all attempts of a message have, or 0 if that is zero. Without the
// key, nobody can compare it with a guess, or make another message that has it.
func (r *Ring) HashContent(sum [32]byte) uint32 {
	if sum == [32]byte{} {
		return 0
	}
	var text [64]byte // of a fixed length, so it needs no HMAC
	copy(text[copy(text[:], r.contentKey[:]):], sum[:])
	hash := sha256.Sum256(text[:])
	return max(1, binary.LittleEndian.Uint32(hash[:]))
}

// Arrival returns the id under which the vault took the message that this attempt was to deliver, or "".
func (o *Outcome) Arrival() string {
	if i := slices.IndexFunc(o.Findings, func(f Finding) bool { return f.Rule == waitedRule }); i >= 0 {
		return o.Findings[i].Detail
	}
	return o.ReleaseOf
}

// A stepper describes outcomes for package retries. It is for one goroutine at a time.
type stepper struct {
	hashes        []*hasher // as the encoder's
	text, address []byte
}

// appendSteps appends a step for each recipient of the outcome with an id.
func (s *stepper) appendSteps(steps []retries.Step, o *Outcome, i id) []retries.Step {
	step := retries.Step{
		At: o.Time.UnixMilli(), ID: i.hash(), Content: o.Content, Again: o.Duplicate, Alone: o.Ending() == Held,
		Ending: uint8(slices.Index(Endings[:], o.Ending())), Shown: uint8(slices.Index(Endings[:], o.shown())),
	}
	if arrival := o.Arrival(); arrival != "" {
		step.Arrival = parseID(arrival).hash()
	}
	if o.Hold != "" {
		step.Hold = max(1, uint32(xxh3.HashString(o.Hold)))
	}
	if peer := o.Peer.As16(); o.Peer.Is4() { // as filter.CustomerNet
		step.Net = binary.BigEndian.Uint64(peer[8:]) >> 8
	} else {
		step.Net = binary.BigEndian.Uint64(peer[:])
	}
	local, domain, _ := splitAddress(o.From)
	switch step.Signed = domain != "" && o.Proof == policy.Proven && mailboxOf(o.Author).Domain == domain; {
	case o.Auth.SPF == "pass" && domain != "": // that of the null sender is about a name which the client chooses
		step.SPF = retries.Named
	case o.Auth.SPF != "" && o.Auth.SPF != "temperror":
		step.SPF = retries.Unnamed
	}
	from := o.From
	if strings.Contains(local, "=") {
		from = dedup.Sender(wire.PathOf(local, domain)).Local() + "@" + domain
	}
	s.text = s.appendAddress(strconv.AppendBool(s.text[:0], o.IsOutgoing()), o, from)
	sender := len(s.text)
	for n := range o.To {
		to := &o.To[n]
		s.text = append(s.appendAddress(s.text[:sender], o, cmp.Or(o.Given, to.Address)), o.tenantOf(to)...)
		hash := sha256.Sum256(s.text)
		step.Envelope, step.State = binary.LittleEndian.Uint64(hash[:]), o.stateOf(to)
		steps = append(steps, step)
	}
	return steps
}

// listSteps returns Outcome.Steps. Only these can be Apart: it changes no count, and pods of 0.8.0 do not know it.
func (s *stepper) listSteps(o *Outcome, i id) []retries.Step {
	steps := s.appendSteps(nil, o, i)
	for n, to := range o.To {
		if steps[n].State == retries.Beside && endings[cmp.Or(to.Verdict, o.Verdict)] == Waiting {
			steps[n].State = retries.Apart
		}
	}
	return steps
}

// appendAddress appends an address in a form that is the same for held mail, which is never hashed, and other mail.
func (s *stepper) appendAddress(b []byte, o *Outcome, address string) []byte {
	if len(s.hashes) > 0 {
		if o.Hold != "" {
			s.address = appendHashed(s.address[:0], address, s.hashes)
			address = textOf(s.address)
		}
		address = address[strings.LastIndexByte(address, '+')+1:] // the last key outlasts a restart
	}
	return append(append(b, address...), 0)
}

// stateOf returns what an attempt has left for one of its recipients.
func (o *Outcome) stateOf(to *Recipient) retries.State {
	verdict := cmp.Or(to.Verdict, o.Verdict)
	switch e, passed := endingOf(verdict, o.Tagged), endings[verdict] == Delivered; {
	case o.ReleaseOf != "" && !passed:
		return retries.Futile
	case o.Arrival() != "" && !passed:
		return retries.Stored
	case o.tenantOf(to) != o.Tenant: // a row has one tenant
		return retries.Beside
	case o.Code/100 == 4 && to.Code/100 == 2: // it may have got the message, but the sender does not know
		return retries.Retried
	case verdict == "spooled", verdict == "quarantined":
		return retries.Stored
	case e == Waiting, e == Held:
		return retries.Retried
	case e != o.Ending():
		return retries.Beside
	}
	return retries.Final
}

// hash returns a number that stands for an id.
func (i id) hash() uint64 {
	return i.session ^ xxh3.HashStringSeed(i.text, uint64(i.serial))
}

// hasEnvelope reports whether an outcome with these steps matches Query.Envelopes.
func (m *matcher) hasEnvelope(steps []retries.Step) bool {
	return len(m.envelopes) == 0 || slices.ContainsFunc(steps, func(s retries.Step) bool { return m.envelopes[s.Envelope] })
}

// maxSteps is the largest number of steps in an answer: 20,000, or 1 MiB. Older attempts count as messages.
const maxSteps = 20_000

// countOnce takes those attempts out of the counts that have no row. answers has answer.Steps of all pods and the stores,
// as only together they know what has followed an attempt.
func (r *Result) countOnce(answers [][]byte) {
	var all [][]retries.Step
	seen := map[uint64]bool{} // two pods may have the same segment
	for _, text := range answers {
		steps := make([]retries.Step, len(text)/binary.Size(retries.Step{}))
		_, _ = binary.Decode(text, binary.LittleEndian, steps) // text is long enough
		for len(steps) > 0 {
			n, first := 1, steps[0]
			for n < len(steps) && steps[n].ID == first.ID {
				n++
			}
			if !seen[first.ID] && int(max(first.Ending, first.Shown)) < len(Endings) {
				seen[first.ID], all = true, append(all, steps[:n])
			}
			steps = steps[n:]
		}
	}
	for i, p := range retries.Fold(all, len(all), nil) {
		if ending, shown := Endings[all[i][0].Ending], Endings[all[i][0].Shown]; p.Row != i {
			r.Counts[ending], r.Shown[shown] = max(0, r.Counts[ending]-1), max(0, r.Shown[shown]-1)
		}
	}
}
