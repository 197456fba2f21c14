package web

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"sluice/console/backend"
	"sluice/internal/language"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/mailaddr"
	"sluice/tracking"
)

// A View is the data of a page's template. Its methods turn facts into text for people.
type View struct {
	Data  any          // from the handler
	Offer *issuerOffer // nil: the reader has all his rights

	Call   *Call
	server *server
	Now    time.Time // in the reader's time zone

	reader     string             // the owner whose language, brand and time zone the page has
	lang, menu *language.Language // of the content, and of header and footer
	look       *look              // nil: not yet looked up
	hasTimes   *bool              // a time of day was written, also by a copy of the View for a part of the page
}

func (c *server) newView(q *Call, page string, data any) *View {
	v := &View{Data: data, Offer: c.sessions.offerIssuer(q), Call: q, server: c, reader: ReaderOf(q, data), hasTimes: new(bool)}
	v.speak(page)
	v.Now = c.conf.Now().In(cmp.Or(v.tenant().Zone, time.UTC))
	return v
}

// tenant returns the tenant whose name and time zone the page uses.
func (v *View) tenant() backend.Tenant {
	name, _ := v.server.setup.TenantOf(v.reader)
	return v.server.setup.Tenant(name)
}

// Who returns the name of the person who is signed in, or "".
func (v *View) Who() string {
	if v.Call.Who == nil {
		return ""
	}
	return v.Call.Who.Name
}

// Author returns the name of a person as pages show it.
func (v *View) Author(name string) string { return NameAuthor(name) }

func NameAuthor(name string) string {
	if name == LinkAuthor {
		return "sluice console"
	}
	return name
}

// Staff reports whether the reader looks after others' mail. Only staff see rules and codes.
func (v *View) Staff() bool { return v.Call.Who.Highest() >= Helpdesk }

func (v *View) Static(name string) string { return Static(name) }

// Clock returns the time of day.
func (v *View) Clock(t time.Time) string {
	*v.hasTimes = true
	return t.In(v.Now.Location()).Format("15:04")
}

// Day returns "today", "yesterday", a day of the week, or a date.
func (v *View) Day(t time.Time) string {
	t = t.In(v.Now.Location())
	midnight := func(t time.Time) time.Time { return time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, time.UTC) }
	switch days := int(midnight(v.Now).Sub(midnight(t)).Hours() / 24); {
	case days == 0:
		return v.lang.Text("today")
	case days == 1:
		return v.lang.Text("yesterday")
	case days > 1 && days < 7:
		return v.lang.Weekday(t)
	case t.Year() == v.Now.Year() || days < 0 && days > -180:
		return v.lang.Date(t)
	}
	return v.lang.DateWithYear(t)
}

// When returns the day and the time.
func (v *View) When(t time.Time) string { return v.lang.Text("{1}, {2}", v.Day(t), v.Clock(t)) }

func DateWithZone(l *language.Language, t time.Time) string {
	return l.Text("{1}, {2}", l.Date(t), language.ClockWithZone(t))
}

// ISO returns a time in the form of RFC 3339, for programs.
func (v *View) ISO(t time.Time) string { return t.Format(time.RFC3339Nano) }

// A Day has the rows of a list that belong to one day.
type Day[T any] struct {
	Name string
	Rows []T
}

func ByDay[T any](v *View, rows []T, at func(T) time.Time) (days []Day[T]) {
	for _, row := range rows {
		name := language.Capitalise(v.Day(at(row)))
		if len(days) == 0 || days[len(days)-1].Name != name {
			days = append(days, Day[T]{Name: name})
		}
		last := &days[len(days)-1]
		last.Rows = append(last.Rows, row)
	}
	return days
}

// Points returns a score for people: "11.2".
func (v *View) Points(score float64) string {
	return strconv.FormatFloat(math.Round(score*10)/10, 'f', -1, 64)
}

// Threshold returns a threshold for people, or "" if it is not set.
func (v *View) Threshold(t *float64) string {
	if t == nil {
		return ""
	}
	return v.Points(*t)
}

// Size returns a size for people: "48 kB".
func (v *View) Size(octets int64) string {
	switch {
	case octets < 1000:
		return "1 kB"
	case octets < 1000_000:
		return fmt.Sprintf("%d kB", octets/1000)
	}
	return v.lang.Decimal(float64(octets)/1e6) + " MB"
}

// Count returns a number with commas: "51,904".
func (v *View) Count(n int) string { return v.lang.Number(n) }

// Domain and Local split an address after its "@". A text without one is a domain.
func (v *View) Domain(address string) string { return policy.DomainOf(address) }
func (v *View) Local(address string) string {
	return strings.TrimSuffix(address, policy.DomainOf(address))
}

// Older returns the URL of a list's next page.
func (v *View) Older(next string) string {
	fields := v.Call.URL.Query()
	fields.Set("next", next)
	return v.Call.URL.Path + "?" + fields.Encode()
}

// Finder returns the data of the template "find".
func (v *View) Finder(label, example string) any {
	return struct{ Label, Example, Search string }{label, example, v.Call.Search()}
}

func NameSilentPods(pods []tracking.Pod) (names []string) {
	for _, p := range pods {
		if !p.OK {
			names = append(names, p.Name)
		}
	}
	return names
}

// Page returns the first part of the request's path: "/lists".
func (v *View) Page() string {
	page, _, _ := strings.Cut(v.Call.URL.Path[1:], "/")
	return "/" + page
}

// Date returns a day without its year.
func (v *View) Date(t time.Time) string { return v.lang.Date(t.In(v.Now.Location())) }

// IsAddress reports whether an owner or a contact is a mail address.
func (v *View) IsAddress(text string) bool {
	_, err := mailaddr.Normal(text)
	return err == nil
}

// maxText is how much of a text from outside is shown: 200 characters. Some texts have a megabyte.
const maxText = 200

// Plain makes one short line of a text from outside. html/template escapes markup.
func Plain(text string) string { return wire.OneLine(text, maxText) }

// LacksCode reports whether to tell the reader that his roles need a second factor.
func (v *View) LacksCode() bool {
	return v.Call.Who != nil && v.Call.Who.LacksCode && v.Call.URL.Path != FactorPath
}

// OpenQuestions returns the path of the first page with open questions that the reader can answer, or "". A tenant's
// own staff are told, so operators are only on its page of mailboxes, and on Status.
func (v *View) OpenQuestions() string {
	c, p := v.server, v.Call.Who
	if p.Highest() < Helpdesk || strings.HasSuffix(v.Call.URL.Path, QuestionsPath) {
		return ""
	}
	seen := map[string]bool{}
	for _, q := range c.conf.Site.ListQuestions(false) {
		if seen[q.Tenant] {
			continue
		}
		seen[q.Tenant] = true
		owner := policy.TenantOwner + q.Tenant
		if v.Call.URL.Path == MailboxesPath+"/"+owner && c.rights.Over(p, owner) != Nobody || (q.Tenant == "" || p.Tenants[q.Tenant] == Admin) && c.rights.Over(p, owner) >= Admin {
			return OwnerPath(MailboxesPath, owner) + QuestionsPath
		}
	}
	return ""
}

// HasVault reports whether messages are stored here.
func (v *View) HasVault() bool { return v.server.setup.HasVault() }

// Asked returns a parameter of the request.
func (v *View) Asked(name string) string { return Plain(v.Call.URL.Query().Get(name)) }

// Zone returns the name of the time zone in which the reader's times are read.
func (v *View) Zone() string { return v.Now.Location().String() }

// ErasePath returns the path of the page that erases a mailbox's stored mail.
func (v *View) ErasePath(mailbox string) string { return OwnerPath("/vault", mailbox) }

// OwnerName returns an owner's name for people.
func (v *View) OwnerName(owner string) string { return v.server.setup.NameOwner(owner) }

// NameOwner is View.OwnerName for handlers.
func (c *Setup) NameOwner(owner string) string {
	if owner == policy.Everybody {
		return "everybody"
	}
	if name, is := strings.CutPrefix(owner, policy.TenantOwner); is {
		return TitleOf(c.Tenant(name))
	}
	if tenant, name, is := policy.ParseGroupOwner(owner); is {
		return strings.TrimPrefix(tenant+"/"+name, "/")
	}
	return owner
}

// Reports returns the data of the template that lists reports.
func (v *View) Reports(rows any) any {
	return struct {
		View *View
		Rows any
	}{v, rows}
}

// Lines returns texts for a field that has one on each line.
func (v *View) Lines(texts []string) string { return strings.Join(texts, "\n") }

// CountMessages returns "1 message" or "2 messages".
func CountMessages(n int) string {
	if n == 1 {
		return "1 message"
	}
	return strconv.Itoa(n) + " messages"
}

// RulesPath returns the path of an owner's page of rules, or "" if the reader may not see it.
func (v *View) RulesPath(owner string) string {
	if v.server.rights.Over(v.Call.Who, owner) < Admin {
		return ""
	}
	return OwnerPath(RulesPath, owner)
}

// A MenuItem is an option of a select element.
type MenuItem struct {
	Value, Words string
	Here         bool
}

// Choose returns a copy of a menu in which the items with some values are selected.
func Choose(menu []MenuItem, values ...string) []MenuItem {
	menu = slices.Clone(menu)
	for i := range menu {
		menu[i].Here = slices.Contains(values, menu[i].Value)
	}
	return menu
}

// WordsFor returns what a menu calls a value, or else the value.
func WordsFor(menu []MenuItem, value string) string {
	if i := slices.IndexFunc(menu, func(m MenuItem) bool { return m.Value == value }); i >= 0 {
		return menu[i].Words
	}
	return value
}

// TLSModes are the choices for TLS to mail servers.
var TLSModes = []MenuItem{
	{Words: "Not set here"}, {Value: "verify", Words: "Required, with a valid certificate"},
	{Value: "may", Words: "If the server offers it"}, {Value: "none", Words: "Never"},
}

// TLSMenu returns the modes. That of the form is selected.
func (v *View) TLSMenu() []MenuItem { return Choose(TLSModes, v.Call.Form("tls")) }

// A Field is the form field of a setting that is one text.
type Field struct{ Name, Word, Hint, Value, Wrong string }
