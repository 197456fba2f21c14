package mail

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"time"

	"sluice/console/internal/web"
	"sluice/filter/reports/origin"
	"sluice/filter/reports/reported"
	"sluice/policy"
	"sluice/policy/catalog"
	"sluice/tracking"
)

// Copies are listed generously, and ticked carefully: what is ticked is reported, blocked and moved to Junk.

// A likeness says why a message is listed as a copy.
type likeness struct {
	Same   []string `json:"same"` // text, file, link
	Ticked bool     `json:"ticked"`
	Doubt  string   `json:"doubt,omitempty"` // why it is not ticked
	// Arrival is the id in its Received field, if the vault has delivered it under another.
	Arrival string `json:"arrival,omitempty"`
	// Earlier are the ids of other attempts in its row that have reached somebody.
	Earlier []string `json:"earlier,omitempty"`
}

// A suspect is what decides whether a copy is ticked.
type suspect struct {
	origin.Likeness
	isSource   bool
	isExcepted bool
	isChosen   bool             // the person has ticked it, or has searched for its file
	verdict    *reported.Record // of staff; nil: none
	isKnown    bool             // its sender was, when the source came
	sameSender bool             // as the source's, and proven in both
	hasOthers  bool             // its domain has sent other mail with much the same text or a file of it, such as a footer
	isImitated bool             // it proves the domain that the source only claims
}

// These doubts say by themselves what a message shares.
const (
	similarText = "Similar text."
	onlyLink    = "Same link domain."
)

// doubt returns why a copy is not ticked, or "".
func (s suspect) doubt() string {
	switch isJudged := s.verdict != nil && !s.verdict.Neutral; {
	case s.isExcepted:
		return "You have unticked it."
	case isJudged && s.verdict.Ham:
		return "Staff have reported it as not spam."
	case isJudged, s.isSource, s.isChosen:
		return ""
	case !s.IsCopy() && s.Link:
		return onlyLink
	case !s.IsCopy():
		return "Same sender."
	case !s.Text:
		return "It may be other mail with the same file."
	case s.Change == origin.Passage:
		return similarText
	case s.isImitated:
		return "It may be the original that was imitated."
	case s.isKnown && (!s.sameSender || s.Change != origin.Greeting || !s.SameParts): // a stolen account's template is its owner's
		return "Its sender is known, so it may be genuine."
	case s.hasOthers && s.Change != origin.Greeting:
		return similarText
	}
	return ""
}

func (w *wave) copyOf(m *Message) origin.Copy {
	return w.copies[cmp.Or(m.outcome.Arrival(), m.outcome.ID)]
}

// tickCopies sets Copy in the rows of a wave.
func (c *Pages) tickCopies(w *wave) {
	desk, source := c.backend.ReportDesk(), &w.origin
	ago := c.setup.Now().Sub(w.time).Truncate(time.Hour) // by now the wave's own senders may be known
	known, hasOthers := map[[2]string]bool{}, map[string]bool{}
	for _, m := range w.All {
		if one := w.copyOf(&m); one.IsCopy() && one.Change == origin.Passage {
			hasOthers[policy.DomainOf(m.Sender())] = true
		}
	}
	for i := range w.All {
		m := &w.All[i]
		o, one := m.outcome, w.copyOf(m)
		key := [2]string{policy.DomainOf(c.reports.ChooseRecipient(o)), one.Name}
		if _, isAsked := known[key]; !isAsked {
			known[key] = desk.IsKnown(key[0], key[1], ago)
		}
		s := suspect{
			Likeness: one.Likeness, isSource: one.ID == w.id, isExcepted: w.IsExcepted(m.ID),
			isChosen: slices.Contains(w.chosen, m.ID) || w.Target != nil && one.File,
			verdict:  desk.FindReview(one.ID), hasOthers: hasOthers[policy.DomainOf(m.Sender())],
			isKnown:    known[key] || slices.ContainsFunc(o.Findings, func(f tracking.Finding) bool { return catalog.KnowsSender(f.Rule) }),
			sameSender: one.Name != "" && reported.Hide(one.Name) == reported.Hide(source.Name) && reported.Hide(one.Author) == reported.Hide(source.Author),
		}
		if w.Source != nil {
			claimed := w.Source.outcome
			s.isImitated = o.Proof == policy.Proven && claimed.Proof != policy.Proven && policy.DomainOf(o.Author) == policy.DomainOf(claimed.Author)
		}
		m.Copy = &likeness{Same: []string{}, Doubt: s.doubt()}
		m.Copy.Ticked = m.Copy.Doubt == ""
		if one.ID != m.ID {
			m.Copy.Arrival = one.ID
		}
		for n, has := range [...]bool{one.Text, one.File, one.Link} {
			if has {
				m.Copy.Same = append(m.Copy.Same, [...]string{"text", "file", "link"}[n])
			}
		}
	}
}

// addEarlier sets Earlier in the rows that a folding has made.
func (w *wave) addEarlier(list *folding) {
	earlier := map[string][]string{}
	for i, p := range list.places {
		if m := MessageOf(&list.listed[i]); p.Row != i && p.Row >= 0 && len(m.listReached()) > 0 {
			row := list.listed[p.Row].ID
			earlier[row] = append(earlier[row], cmp.Or(m.outcome.Arrival(), m.ID))
		}
	}
	for _, m := range w.All {
		m.Copy.Earlier = earlier[m.ID]
	}
}

// listReached returns the recipients whose server has taken a message.
func (m *Message) listReached() (addresses []string) {
	for _, to := range m.To {
		if to.Code/100 == 2 && cmp.Or(to.Verdict, m.Verdict) == "delivered" {
			addresses = append(addresses, to.Address)
		}
	}
	return addresses
}

// JoinReached returns them for table.js, one on each line.
func (*view) JoinReached(m Message) string { return strings.Join(m.listReached(), "\n") }

// IsExcepted reports whether the person has unticked the copy with an id.
func (w *wave) IsExcepted(id string) bool { return slices.Contains(w.Except, id) }

// A waveSummary is about the ticked copies of a page.
type waveSummary struct {
	Copies      int
	IDs         []string // with those of their earlier attempts
	Addresses   []string // that they have reached
	IsDelivered bool     // some message has reached somebody, ticked or not
	IsHashed    bool     // their addresses are of no use
	Senders     int
	First, Last time.Time
	Spooled     int      // how many of them wait for the server
	Doubtful    int      // the number of the other copies
	Except      []string // the ids of those that the person has unticked
}

// Summary sums up the copies of all tabs.
func (w *wave) Summary() (s waveSummary) {
	senders := map[string]bool{}
	for _, m := range w.All { // the newest first
		reached := m.listReached()
		if reached != nil {
			s.IsDelivered, s.IsHashed = true, s.IsHashed || m.outcome.IsHashed()
		}
		switch {
		case w.IsExcepted(m.ID):
			s.Except = append(s.Except, m.ID)
			continue
		case !m.Copy.Ticked:
			s.Doubtful++
			continue
		case m.Verdict == spooled:
			s.Spooled++
		}
		senders[m.Sender()], s.First, s.Last = true, m.Time, cmp.Or(s.Last, m.Time)
		s.Copies, s.Addresses = s.Copies+1, append(s.Addresses, reached...)
		s.IDs = append(append(s.IDs, m.ID), m.Copy.Earlier...)
	}
	s.Addresses, s.Senders = slices.Compact(slices.Sorted(slices.Values(s.Addresses))), len(senders)
	return s
}

// Wave returns the wave whose copies a table lists, or nil.
func (t *table) Wave() *wave {
	if t.Mail == nil {
		return nil
	}
	return t.Mail.Copies
}

// IsTicked reports whether a row is a copy whose box is ticked.
func (r *tableRow) IsTicked() bool { return r.Copy != nil && r.Copy.Ticked }

// keepTicks moves into a table's URL which copies a person has unticked. The field ticked has those that the page came with.
func (t *table) keepTicks(form url.Values) {
	if form.Has("ticked") {
		except := web.Union(strings.Fields(t.Field(exceptField)), strings.Fields(form.Get("ticked")))
		t.fields.Set(exceptField, strings.Join(slices.DeleteFunc(except, func(id string) bool { return slices.Contains(form["id"], id) }), " "))
	}
}

// ListReported returns the keys of the rows whose report of spam the reader can undo.
func (t *table) ListReported() (keys []string) {
	for _, r := range t.Rows {
		if r.Judged != nil && r.Judged.MayUndo && r.Judged.Word == "Spam" {
			keys = append(keys, r.Key)
		}
	}
	return keys
}

// DescribeCopy says what a copy has in common with the source.
func (v *view) DescribeCopy(l *likeness) string {
	var words []string
	for _, word := range l.Same {
		words = append(words, v.Language().Text(word))
	}
	if words == nil || l.Doubt == similarText || l.Doubt == onlyLink {
		return ""
	}
	return v.Language().Text("Same: {1}.", strings.Join(words, ", "))
}
