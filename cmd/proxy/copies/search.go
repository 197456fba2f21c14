// Package copies asks a running Sluice for the copies of a message, and prints them for a terminal.
//
// The console's API decides what a copy is, and searches a bounded step for each request. This package joins the steps,
// and says how far they got.
package copies

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"sluice/mail/sessionid"
)

var (
	wholeID  = regexp.MustCompile(`^[` + sessionid.Digits + `]{13}\.[1-9][0-9]{0,9}$`)
	reportID = regexp.MustCompile(`^[0-9a-f]{16}$`)
)

// ParseID returns the id of one message, or of a report, as Sluice writes it. A session's id is an error.
func ParseID(text string) (string, error) {
	if id := strings.ToUpper(strings.TrimSpace(text)); wholeID.MatchString(id) {
		return id, nil
	}
	if id := strings.ToLower(strings.TrimSpace(text)); reportID.MatchString(id) {
		return id, nil
	}
	return "", fmt.Errorf(`%q is not the id of a message, such as 4F4HGT0NQ0Y68.1. "sluice trace ADDRESS" finds ids`, text)
}

// A Message is a row of the API's list of copies.
type Message struct {
	ID, From, Author, Subject, Verdict string

	Arrival  string // as Copy.Arrival, but in every list
	Tagged   bool
	Time     time.Time
	To       []Recipient
	Outgoing *struct{}
	Copy     struct {
		Same    []string
		Ticked  bool
		Doubt   string   // why it is not ticked
		Arrival string   // the id under which the vault took it, if it was delivered from there
		Earlier []string // of other attempts in this row
	}

	row json.RawMessage // as it came
}

// ListIDs returns the ids that the message can have in its Received field. The vault delivers it as it arrived, and a
// sender's earlier attempts may have reached some of the recipients.
func (m *Message) ListIDs() []string {
	return append([]string{cmp.Or(m.Copy.Arrival, m.Arrival, m.ID)}, m.Copy.Earlier...)
}

// A Recipient has a Verdict only if that differs from the message's.
type Recipient struct {
	Address, Verdict string
	Code             int // of the reply to RCPT
}

// A Scope says what was searched.
type Scope struct {
	Of         string    `json:"of"`
	Comparable bool      `json:"comparable"` // it has enough text, or a file
	Stored     bool      `json:"stored"`     // false: only the pods' memory was searched
	Since      time.Time `json:"since"`
	Until      time.Time `json:"until"`
}

// A List has the message and its copies, the oldest first.
type List struct {
	Mail []Message
	Scope
	// Silent has the pods and stores that did not answer.
	Silent []string
	// HasMore means that Sluice could search further from the message.
	HasMore bool
	// Broken is why a later step has failed.
	Broken error
	// IsNamed means that the list has the messages of Search.Only, and no Scope. Unknown has the ids that were not found.
	IsNamed bool
	Unknown []string
}

// A Search asks for the copies of one message.
type Search struct {
	ID string
	// Only has, in place of ID, the sorted ids of messages that are wanted without their copies.
	Only []string
	// Tenant is whose mail is searched, as the API names it; "": everybody's.
	Tenant string
	// Within is how far before and after the message it goes at least.
	Within time.Duration
	// Get returns the API's answer to GET /mail with these parameters.
	Get func(url.Values) (body string, err error)
	// Progress gets a line now and then.
	Progress io.Writer
}

// A page is the answer to one step.
type page struct {
	Mail []json.RawMessage
	Pods []struct {
		Name string
		OK   bool
	}
	Next   string
	Copies Scope
}

const (
	// pageRows is how many rows a step asks for: 500, so that a large wave takes few steps.
	pageRows = "500"
	// quietSteps is how many steps pass between two lines of progress: 10, which take up to some seconds each.
	quietSteps = 10
)

// Run returns an error if the first step fails. After that it returns what it has found; see List.Err.
func (s Search) Run() (*List, error) {
	if s.Only != nil {
		return s.findNamed()
	}
	l, seen := &List{Silent: []string{}}, map[string]bool{}
	values := url.Values{"copies_of": {s.ID}, "limit": {pageRows}}
	var around Scope // the message's time; a report has no row, but its time is within the first step
	for step := 1; ; step++ {
		p, mail, err := s.fetchPage(values)
		if err != nil && step == 1 {
			return nil, err
		}
		if err != nil {
			l.Broken = err
			break
		}
		if step == 1 {
			around = p.Copies
		}
		for _, m := range mail {
			if m.ID == s.ID || slices.Contains(m.ListIDs(), s.ID) {
				around.Since, around.Until = m.Time, m.Time
			}
			if !seen[m.ID] {
				seen[m.ID], l.Mail = true, append(l.Mail, m)
			}
		}
		// A span's rows can take several pages. Only a wider span shows that all of them have come.
		isEnough := p.Next != "" && l.covers(around, s.Within) && (p.Copies.Since.Before(l.Since) || p.Copies.Until.Sub(l.Until) > time.Minute)
		if !isEnough {
			l.Scope = p.Copies
		}
		l.Silent, l.HasMore = p.addSilent(l.Silent), p.Next != ""
		if isEnough || !l.HasMore {
			break
		}
		if p.Next == values.Get("next") {
			l.Broken = errors.New("it makes no progress")
			break
		}
		values.Set("next", p.Next)
		if step%quietSteps == 0 {
			fmt.Fprintf(s.Progress, "Searching: %d found from %s so far.\n", len(l.Mail), l.formatSpan())
		}
	}
	if s.Tenant != "" && len(l.Mail) == 0 && l.Err() == nil { // the API takes any name, as a deleted tenant still has mail
		return nil, fmt.Errorf("--tenant: neither this message nor a copy was found in the mail of %q. Check the name", s.Tenant)
	}
	slices.SortStableFunc(l.Mail, func(a, b Message) int { return a.Time.Compare(b.Time) })
	return l, nil
}

func (s Search) fetchPage(values url.Values) (p page, mail []Message, err error) {
	if s.Tenant != "" {
		values.Set("tenant", s.Tenant)
	}
	body, err := s.Get(values)
	if err != nil {
		return p, nil, err
	}
	if err := json.Unmarshal([]byte(body), &p); err != nil {
		return p, nil, fmt.Errorf("read the answer: %w", err)
	}
	for _, row := range p.Mail {
		m := Message{row: row}
		if err := json.Unmarshal(row, &m); err != nil {
			return p, nil, fmt.Errorf("read the answer: %w", err)
		}
		for _, id := range append(m.ListIDs(), m.ID) {
			if !wholeID.MatchString(id) { // ids go into commands
				return p, nil, fmt.Errorf("the answer has the id %q, which is none of Sluice's", id)
			}
		}
		mail = append(mail, m)
	}
	return p, mail, nil
}

// addSilent returns the sorted names with those that did not answer in this step.
func (p *page) addSilent(names []string) []string {
	for _, pod := range p.Pods {
		if !pod.OK {
			names = append(names, pod.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// covers reports whether the span has all that is within a distance of another. The present is known only to the hour, as
// the search takes time and clocks differ.
func (s *Scope) covers(other Scope, distance time.Duration) bool {
	reachesEnd := !s.Until.Before(other.Until.Add(distance)) || time.Since(s.Until) < time.Hour
	return !s.Since.IsZero() && !s.Since.After(other.Since.Add(-distance)) && reachesEnd
}

// Err returns an error if the list may lack copies from the time that was asked for.
func (l *List) Err() error {
	var errs []error
	if len(l.Silent) > 0 {
		errs = append(errs, fmt.Errorf("the search is incomplete: %s did not answer. There may be more copies, so try again", Plain(strings.Join(l.Silent, ", "))))
	}
	if len(l.Unknown) > 0 {
		errs = append(errs, fmt.Errorf("left alone, as they were not found in the history, or are not this tenant's: %s", strings.Join(l.Unknown, ", ")))
	}
	if l.Broken != nil {
		errs = append(errs, fmt.Errorf("the search broke off, so there may be more copies: %w", l.Broken))
	}
	return errors.Join(errs...)
}

// MarshalJSON returns the rows as the API has them, with the scope of all steps.
func (l *List) MarshalJSON() ([]byte, error) {
	rows := []json.RawMessage{}
	for _, m := range slices.Backward(l.Mail) {
		rows = append(rows, m.row)
	}
	return json.Marshal(map[string]any{"mail": rows, "copies": l.Scope, "silent": l.Silent, "unfinished": l.Err() != nil})
}
