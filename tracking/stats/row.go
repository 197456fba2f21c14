package stats

import (
	"encoding/binary"
	"errors"
	"maps"
	"slices"
)

// A Kind is one thing that is counted. docs/reference/api.md#counts defines each.
type Kind int

// Their order is that of stored rows. The format has a place for those up to SentRefused; others are in ruleOfKind.
const (
	Delivered Kind = iota
	Marked
	Held
	Refused
	Recipients // of Delivered, Marked and Held, as Bytes are
	Bytes
	Deferred // attempts, not messages
	Released
	ReportedSpam
	ReportedHam
	WouldMark
	WouldDivert
	WouldHold
	WouldDefer
	WouldRefuse
	Sent
	SentRecipients
	SentBytes
	SentRefused
	FromNew        // of Delivered, Marked and Held, those with sender.first
	FromUnproven   // and with sender.unproven
	WouldDelay     // before the end that the other Would kinds count, or before a delivery
	ModelRequests  // attempts that were sent to a language model
	ModelTags      // messages that its answer has tagged or stopped
	ModelWouldTag  // or would have without shadow mode
	ModelHam       // messages of these two kinds that were reported as not spam
	ModelHamUndone // and that no longer are; a count cannot fall
	Greylisted     // of Deferred

	// A message that was stopped, or would have been, counts under one of these four.
	Spam
	Phishing
	Malware
	OwnRules

	// These are the messages of WouldMark, WouldHold and WouldRefuse that are also in Marked or Held.
	StoppedWouldMark
	StoppedWouldHold
	StoppedWouldRefuse

	// These are the parts of ReportedSpam and ReportedHam that staff have reported. Releases up to 0.8.0 do not count them.
	StaffSpam
	StaffHam
	kinds
)

// placed is the number of kinds that have a place in a stored row.
const placed = SentRefused + 1

// ruleOfKind has the names under which a stored row has the other kinds, as the Would of a rule. Pods that do not know
// them keep them in the sums of days, and show them among the rules in shadow mode, so the names explain themselves.
var ruleOfKind = [kinds - placed]string{
	"sender.first (only a warning)", "sender.unproven (only a warning)", "greylist.new (only a delay)",
	"llm requests (only a count)", "llm tags (only a count)", "llm tags in shadow mode (only a count)",
	"llm not spam (only a count)", "llm not spam, undone (only a count)", "greylisted attempts (only a count)",
	"spam (only a count)", "phishing (only a count)", "malware (only a count)", "own rules (only a count)",
	"stopped, would be tagged (only a count)", "stopped, would be quarantined (only a count)", "stopped, would be rejected (only a count)",
	"reported as spam by staff (only a count)", "reported as not spam by staff (only a count)",
}

// Counts has a number for each Kind.
type Counts [kinds]int64

// Stops are the messages that one rule has stopped, or would have without shadow mode.
type Stops struct{ Refused, Held, Would int64 }

// A Row has the counts of one tenant for a day or a month.
type Row struct {
	Counts
	Rules map[string]Stops // the stored sum of a month has only those that Effect needs
}

// All is the name of the row that has the sum of all tenants.
const All = "\x00"

// Add adds other to r.
func (r *Row) Add(other *Row) {
	r.addCounts(&other.Counts)
	for rule, s := range other.Rules {
		r.addStops(rule, s)
	}
}

func (r *Row) addCounts(c *Counts) {
	for k, n := range c {
		r.Counts[k] += n
	}
}

func (r *Row) addStops(rule string, s Stops) {
	if r.Rules == nil {
		r.Rules = map[string]Stops{}
	}
	old := r.Rules[rule]
	r.Rules[rule] = Stops{old.Refused + s.Refused, old.Held + s.Held, old.Would + s.Would}
}

// A Table has rows by the tenant's name.
type Table map[string]*Row

// rowOf returns the row of a tenant, which it adds if there is none.
func (t Table) rowOf(tenant string) *Row {
	r := t[tenant]
	if r == nil {
		r = new(Row)
		t[tenant] = r
	}
	return r
}

// packed is a Table without pointers. Its rows are sorted by name, and all numbers are uvarints:
//
//	row   length and name, length and body
//	body  a number for each placed Kind, then for each rule: length and name, refused, held, would
type packed []byte

func appendField[T string | []byte](b []byte, field T) []byte {
	return append(binary.AppendUvarint(b, uint64(len(field))), field...)
}

func appendStops(b []byte, rule string, s Stops) []byte {
	b = appendField(b, rule)
	for _, n := range [...]int64{s.Refused, s.Held, s.Would} {
		b = binary.AppendUvarint(b, uint64(n))
	}
	return b
}

func (t Table) pack() (p packed) {
	var body []byte
	for _, name := range slices.Sorted(maps.Keys(t)) {
		body = body[:0]
		row := t[name]
		for _, n := range row.Counts[:placed] {
			body = binary.AppendUvarint(body, uint64(n))
		}
		for i, n := range row.Counts[placed:] {
			if n > 0 {
				body = appendStops(body, ruleOfKind[i], Stops{Would: n})
			}
		}
		for rule, s := range row.Rules {
			body = appendStops(body, rule, s)
		}
		p = appendField(appendField(p, name), body)
	}
	return p
}

// A reader takes numbers and fields from the front of its data. After an error nothing is left.
type reader struct {
	data []byte
	err  error
}

var errFormat = errors.New("it is damaged, sealed with another secret, or of a later version")

func (r *reader) number() int64 {
	n, size := binary.Uvarint(r.data)
	if size <= 0 || int64(n) < 0 {
		r.data, r.err = nil, errFormat
		return 0
	}
	r.data = r.data[size:]
	return int64(n)
}

func (r *reader) field() (field []byte) {
	n := r.number()
	if n > int64(len(r.data)) {
		r.data, r.err = nil, errFormat
		return nil
	}
	field, r.data = r.data[:n], r.data[n:]
	return field
}

// A Selection chooses rows: that of Tenant, or with a Limit that of All and the first Limit others whose
// names are not before From.
type Selection struct {
	Tenant string
	From   string
	Limit  int

	last string // if set, Limit rows up to this name are known, so later ones are not among the first
}

// everyRow selects a whole table.
var everyRow = Selection{Limit: 1 << 30}

// addPacked adds the selected rows of p to t. The first Limit rows of t are then exact; more may follow.
func (t Table) addPacked(p packed, s Selection) error {
	rows := reader{data: p}
	for left := s.Limit; len(rows.data) > 0; {
		name, body := rows.field(), reader{data: rows.field()}
		switch {
		case s.Limit == 0 && string(name) > s.Tenant:
			return rows.err
		case s.Limit == 0 && string(name) != s.Tenant:
			continue
		case s.Limit == 0, string(name) == All:
		case string(name) < s.From:
			continue
		case left == 0, s.last != "" && string(name) > s.last:
			return rows.err
		default:
			left--
		}
		row := t.rowOf(string(name))
		for k := range placed {
			row.Counts[k] += body.number()
		}
		for len(body.data) > 0 {
			rule, stops := string(body.field()), Stops{body.number(), body.number(), body.number()}
			if i := slices.Index(ruleOfKind[:], rule); i >= 0 {
				row.Counts[placed+Kind(i)] += stops.Would
			} else {
				row.addStops(rule, stops)
			}
		}
		if body.err != nil {
			return body.err
		}
	}
	return rows.err
}

// trim drops the rows of t that cannot be selected any more, if they are many, and narrows s to the others.
func (t Table) trim(s *Selection) {
	if s.Limit == 0 || len(t)-1 < s.Limit+s.Limit/2 {
		return
	}
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(t)), func(name string) bool { return name == All })
	s.last = names[s.Limit-1]
	for _, name := range names[s.Limit:] {
		delete(t, name)
	}
}

// choose returns the selected rows, without copying them.
func (t Table) choose(s Selection) Table {
	names := []string{s.Tenant}
	if s.Limit > 0 {
		names = slices.DeleteFunc(slices.Collect(maps.Keys(t)), func(name string) bool { return name == All || name < s.From })
		slices.Sort(names)
		names = append(names[:min(len(names), s.Limit)], All)
	}
	chosen := Table{}
	for _, name := range names {
		if row := t[name]; row != nil {
			chosen[name] = row
		}
	}
	return chosen
}
