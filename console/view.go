package console

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"sluice/internal/mail/mailaddr"
	"sluice/internal/ui/language"
	"sluice/policy"
	"sluice/stream/wire"
	"sluice/tracking"
)

// A view is the data of a page's template. Its methods turn facts into text for people.
type view struct {
	Data  any          // from the handler
	Offer *issuerOffer // nil: the reader has all his rights

	call   *call
	server *server
	now    time.Time // in the reader's time zone

	reader     string             // the owner whose language, brand and time zone the page has
	lang, menu *language.Language // of the content, and of header and footer
	look       *look              // nil: not yet looked up
	hasTimes   bool               // a time of day was written
}

func (c *server) newView(q *call, page string, data any) *view {
	v := &view{Data: data, Offer: c.sessions.offerIssuer(q), call: q, server: c, reader: readerOf(q, data)}
	v.speak(page)
	v.now = c.conf.Now().In(cmp.Or(v.tenant().Zone, time.UTC))
	return v
}

// tenant returns the tenant whose name and time zone the page uses.
func (v *view) tenant() Tenant {
	name, _ := v.server.setup.tenantOf(v.reader)
	return v.server.setup.tenant(name)
}

// Who returns the name of the person who is signed in, or "".
func (v *view) Who() string {
	if v.call.who == nil {
		return ""
	}
	return v.call.who.name
}

// Author returns the name of a person as pages show it.
func (v *view) Author(name string) string { return nameAuthor(name) }

func nameAuthor(name string) string {
	if name == linkAuthor {
		return "sluice console"
	}
	return name
}

// Staff reports whether the reader looks after others' mail. Only staff see rules and codes.
func (v *view) Staff() bool { return v.call.who.highest() >= helpdesk }

// A navItem is a page in the navigation.
type navItem struct {
	Path, Name string
	Here       bool
}

// Places returns the pages that the reader can open.
func (v *view) Places() (all []navItem) {
	var places []place
	for _, s := range v.server.subjects {
		if s.Places != nil {
			places = append(places, s.Places(v)...)
		}
	}
	slices.SortStableFunc(places, func(a, b place) int { return cmp.Compare(a.Rank, b.Rank) })
	for _, p := range places {
		if v.call.who.highest() >= p.Least && p.On {
			all = append(all, navItem{p.Path, p.Name, v.call.URL.Path == p.Path || strings.HasPrefix(v.call.URL.Path, p.Path+"/")})
		}
	}
	return all
}

func (v *view) Static(name string) string { return Static(name) }

// Clock returns the time of day.
func (v *view) Clock(t time.Time) string {
	v.hasTimes = true
	return t.In(v.now.Location()).Format("15:04")
}

// Day returns "today", "yesterday", a day of the week, or a date.
func (v *view) Day(t time.Time) string {
	t = t.In(v.now.Location())
	midnight := func(t time.Time) time.Time { return time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, time.UTC) }
	switch days := int(midnight(v.now).Sub(midnight(t)).Hours() / 24); {
	case days == 0:
		return v.lang.Text("today")
	case days == 1:
		return v.lang.Text("yesterday")
	case days > 1 && days < 7:
		return v.lang.Weekday(t)
	case t.Year() == v.now.Year() || days < 0 && days > -180:
		return v.lang.Date(t)
	}
	return v.lang.DateWithYear(t)
}

// When returns the day and the time.
func (v *view) When(t time.Time) string { return v.lang.Text("{1}, {2}", v.Day(t), v.Clock(t)) }

func dateWithZone(l *language.Language, t time.Time) string {
	return l.Text("{1}, {2}", l.Date(t), language.ClockWithZone(t))
}

// ISO returns a time in the form of RFC 3339, for programs.
func (v *view) ISO(t time.Time) string { return t.Format(time.RFC3339Nano) }

// A day has the rows of a list that belong to one day.
type day[T any] struct {
	Name string
	Rows []T
}

func byDay[T any](v *view, rows []T, at func(T) time.Time) (days []day[T]) {
	for _, row := range rows {
		name := language.Capitalise(v.Day(at(row)))
		if len(days) == 0 || days[len(days)-1].Name != name {
			days = append(days, day[T]{Name: name})
		}
		last := &days[len(days)-1]
		last.Rows = append(last.Rows, row)
	}
	return days
}

// Points returns a score for people: "11.2".
func (v *view) Points(score float64) string {
	return strconv.FormatFloat(math.Round(score*10)/10, 'f', -1, 64)
}

// Threshold returns a threshold for people, or "" if it is not set.
func (v *view) Threshold(t *float64) string {
	if t == nil {
		return ""
	}
	return v.Points(*t)
}

// Size returns a size for people: "48 kB".
func (v *view) Size(octets int64) string {
	switch {
	case octets < 1000:
		return "1 kB"
	case octets < 1000_000:
		return fmt.Sprintf("%d kB", octets/1000)
	}
	return v.lang.Decimal(float64(octets)/1e6) + " MB"
}

// Count returns a number with commas: "51,904".
func (v *view) Count(n int) string { return v.lang.Number(n) }

// Domain and Local split an address after its "@". A text without one is a domain.
func (v *view) Domain(address string) string { return policy.DomainOf(address) }
func (v *view) Local(address string) string {
	return strings.TrimSuffix(address, policy.DomainOf(address))
}

// Older returns the URL of a list's next page.
func (v *view) Older(next string) string {
	fields := v.call.URL.Query()
	fields.Set("next", next)
	return v.call.URL.Path + "?" + fields.Encode()
}

func nameSilentPods(pods []tracking.Pod) (names []string) {
	for _, p := range pods {
		if !p.OK {
			names = append(names, p.Name)
		}
	}
	return names
}

// Page returns the first part of the request's path: "/lists".
func (v *view) Page() string {
	page, _, _ := strings.Cut(v.call.URL.Path[1:], "/")
	return "/" + page
}

// Date returns a day without its year.
func (v *view) Date(t time.Time) string { return v.lang.Date(t.In(v.now.Location())) }

// IsAddress reports whether an owner or a contact is a mail address.
func (v *view) IsAddress(text string) bool {
	_, err := mailaddr.Normal(text)
	return err == nil
}

// maxText is how much of a text from outside is shown: 200 characters. Some texts have a megabyte.
const maxText = 200

// plain makes one short line of a text from outside. html/template escapes markup.
func plain(text string) string { return wire.OneLine(text, maxText) }

// LacksCode reports whether to tell the reader that his roles need a second factor.
func (v *view) LacksCode() bool {
	return v.call.who != nil && v.call.who.lacksCode && v.call.URL.Path != factorPath
}

// OpenQuestions returns the path of the first page with open questions that the reader can answer, or "". A tenant's
// own staff are told, so operators are only on its page of mailboxes, and on Status.
func (v *view) OpenQuestions() string {
	c, p := v.server, v.call.who
	if p.highest() < helpdesk || strings.HasSuffix(v.call.URL.Path, questionsPath) {
		return ""
	}
	seen := map[string]bool{}
	for _, q := range c.site.ListQuestions(false) {
		if seen[q.Tenant] {
			continue
		}
		seen[q.Tenant] = true
		owner := policy.TenantOwner + q.Tenant
		if v.call.URL.Path == mailboxesPath+"/"+owner && c.rights.over(p, owner) != nobody || (q.Tenant == "" || p.tenants[q.Tenant] == admin) && c.rights.over(p, owner) >= admin {
			return ownerPath(mailboxesPath, owner) + questionsPath
		}
	}
	return ""
}

// HasVault reports whether messages are stored here.
func (v *view) HasVault() bool { return v.server.setup.hasVault() }

// Asked returns a parameter of the request.
func (v *view) Asked(name string) string { return plain(v.call.URL.Query().Get(name)) }

// Zone returns the name of the time zone in which the reader's times are read.
func (v *view) Zone() string { return v.now.Location().String() }

// ErasePath returns the path of the page that erases a mailbox's stored mail.
func (v *view) ErasePath(mailbox string) string { return ownerPath("/vault", mailbox) }

// OwnerName returns an owner's name for people.
func (v *view) OwnerName(owner string) string {
	if owner == policy.Everybody {
		return "everybody"
	}
	if name, is := strings.CutPrefix(owner, policy.TenantOwner); is {
		return titleOf(v.server.setup.tenant(name))
	}
	return owner
}

// Reports returns the data of the template that lists reports.
func (v *view) Reports(rows any) any {
	return struct {
		View *view
		Rows any
	}{v, rows}
}

// Lines returns texts for a field that has one on each line.
func (v *view) Lines(texts []string) string { return strings.Join(texts, "\n") }

// countMessages returns "1 message" or "2 messages".
func countMessages(n int) string {
	if n == 1 {
		return "1 message"
	}
	return strconv.Itoa(n) + " messages"
}

// RulesPath returns the path of an owner's page of rules, or "" if the reader may not see it.
func (v *view) RulesPath(owner string) string {
	if v.server.rights.over(v.call.who, owner) < admin {
		return ""
	}
	return ownerPath(rulesPath, owner)
}
