package console

import (
	"cmp"
	"fmt"
	"html/template"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"sluice/internal/mail/mailaddr"
	"sluice/internal/ui/language"
	"sluice/policy"
	"sluice/quarantine"
	"sluice/settings"
	"sluice/stream/wire"
	"sluice/tracking"
)

// A view is the data of a page's template. Its methods turn facts into text for people.
type view struct {
	Data  any          // from the handler
	Offer *issuerOffer // nil: the reader has all his rights

	call    *call
	console *Console
	now     time.Time // in the reader's time zone

	reader     string             // the owner whose language, brand and time zone the page has
	lang, menu *language.Language // of the content, and of header and footer
	look       *look              // nil: not yet looked up
	hasTimes   bool               // a time of day was written
}

func (c *Console) newView(q *call, page string, data any) *view {
	v := &view{Data: data, Offer: c.offerIssuer(q), call: q, console: c, reader: c.readerOf(q, data)}
	v.speak(page)
	v.now = c.Now().In(cmp.Or(v.tenant().Zone, time.UTC))
	return v
}

// tenant returns the tenant whose name and time zone the page uses.
func (v *view) tenant() Tenant {
	name, _ := v.console.tenantOf(v.reader)
	return v.console.tenant(name)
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
	held := heldShelf.Name
	if v.menu == language.Staff {
		held = "Quarantine" // "Held" is also an outcome, which is "Quarantined"
	}
	for _, p := range []struct {
		path, name string
		least      role
		on         bool
	}{
		{"/mail", "Mail", user, true}, {heldShelf.Path, held, user, true},
		{waitingShelf.Path, waitingShelf.Name, user, v.uses(waitingShelf)}, {copyShelf.Path, copyShelf.Name, user, v.uses(copyShelf)},
		{"/lists", "Lists", user, true}, {reportsPath, "Reports", user, v.console.Report != nil}, {"/settings", "Settings", user, true},
		{mailboxesPath, "Mailboxes", helpdesk, v.Staff() && v.showsMailboxes()},
		{"/changes", "Changes", user, v.Staff() || v.HasVault()}, // users see there who has read their mail
		{overviewPath, "Overview", admin, v.console.site.Counter() != nil},
		{learningPath, "Learning", admin, v.console.site.Learns()},
		{suspensionsPath, "Suspended", admin, v.showsSuspensions()}, {tenantsPath, "Tenants", operator, v.showsTenants()},
		{"/status", "Status", operator, true},
	} {
		if v.call.who.highest() >= p.least && p.on {
			all = append(all, navItem{p.path, p.name, v.call.URL.Path == p.path || strings.HasPrefix(v.call.URL.Path, p.path+"/")})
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

// WhenWithZone is When for a reader who may be anywhere. It has a date, as his today may be another day.
func (v *view) WhenWithZone(t time.Time) string { return dateWithZone(v.lang, t.In(v.now.Location())) }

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

// MailDays, HeldDays and ChangeDays divide lists by day.
func (v *view) MailDays(m []message) []day[message] {
	return byDay(v, m, func(m message) time.Time { return m.Time })
}
func (v *view) HeldDays(h []quarantine.Held) []day[quarantine.Held] {
	return byDay(v, h, func(h quarantine.Held) time.Time { return h.Time })
}
func (v *view) ChangeDays(c []change) []day[change] {
	return byDay(v, c, func(c change) time.Time { return c.Time })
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

// Gone returns the names of pods that did not answer.
func (v *view) Gone(pods []tracking.Pod) []string { return nameSilentPods(pods) }

func nameSilentPods(pods []tracking.Pod) (names []string) {
	for _, p := range pods {
		if !p.OK {
			names = append(names, p.Name)
		}
	}
	return names
}

// Asks reports whether the reader can only ask for a held message, not release it.
func (v *view) Asks(h quarantine.Held) bool {
	if page, is := v.Data.(*releasePage); is {
		return v.console.asks(holderOf(page.Link), h)
	}
	return v.console.asks(v.call.who, h)
}

// CanAllow and CanBlock report whether a list entry would work for a message's sender.
func (v *view) CanAllow(h quarantine.Held) bool {
	entry, _ := v.console.heldFor(v.call.who).entries(h)
	return entry != ""
}
func (v *view) CanBlock(h quarantine.Held) bool {
	_, entry := v.console.heldFor(v.call.who).entries(h)
	return entry != ""
}

// MayDelete reports whether the reader may delete a mailbox's held mail.
func (v *view) MayDelete(rcpt string) bool {
	return v.call.who.all || v.console.mayDelete(v.call.who, rcpt)
}

// MayDeleteAny reports whether the reader may delete at least one message of a list.
func (v *view) MayDeleteAny(held []quarantine.Held) bool {
	return slices.ContainsFunc(held, func(h quarantine.Held) bool { return v.MayDelete(h.Rcpt) })
}

// HeldOf returns the path of the held message that a story is about. If it is held for several
// people, the path is that of a list.
func (v *view) HeldOf(s *story) string {
	if s.Verdict == "held" && s.Outcome.Hold != "" && len(s.To) == 1 {
		return heldShelf.Link(quarantine.Held{ID: s.Outcome.Hold, Rcpt: s.To[0].Address})
	}
	if v.HasVault() && s.Outcome.Hold == "" {
		return storedPath(heldShelf, s, "")
	}
	return "/quarantine?from=" + url.QueryEscape(s.Sender())
}

// Page returns the first part of the request's path: "/lists".
func (v *view) Page() string {
	page, _, _ := strings.Cut(v.call.URL.Path[1:], "/")
	return "/" + page
}

// Path returns the path of an owner's lists or settings.
func (o choice) Path(page string) string { return ownerPath(page, o.Owner) }

// Path returns the path of the lists to restore.
func (u *undoing) Path() string { return ownerPath("/lists", u.Owner) }

// Path returns the path of a message's story.
func (m message) Path() string { return "/mail/" + url.PathEscape(m.ID) }

// Whom returns the recipient, or the number of recipients if there are several.
func (m message) Whom() string {
	if len(m.To) == 1 {
		return m.To[0].Address
	}
	return strconv.Itoa(len(m.To)) + " people"
}

// Whom is message.Whom in the page's language.
func (v *view) Whom(m message) string {
	if len(m.To) == 1 {
		return m.Whom()
	}
	return v.lang.Text(m.Whom())
}

// Message returns the part of a story that lists show.
func (s *story) Message() message { return s.message }

// Recipients lists addresses, each with its own outcome if it has one. Staff get the verdict of the log.
func (v *view) Recipients(all []recipient) string {
	var named []string
	for _, to := range all {
		switch {
		case to.Verdict == "":
			named = append(named, to.Address)
		case v.Staff() || v.lang == language.English:
			named = append(named, to.Address+" ("+to.Verdict+")")
		default:
			ending := (&tracking.Outcome{Verdict: to.Verdict}).Ending()
			named = append(named, to.Address+" ("+v.lang.Text(language.Capitalise(string(ending)))+")")
		}
	}
	return strings.Join(named, ", ")
}

// Client returns the name that a mail server has given itself, in bold, or words for one without a name.
func (v *view) Client(helo string) any {
	if helo == "" {
		return v.lang.Text("A mail server")
	}
	return template.HTML("<b>" + template.HTMLEscapeString(plain(helo)) + "</b>")
}

// ValueOf returns the value of a change for people.
func (v *view) ValueOf(kind, value string) string {
	if l := language.Named(value); kind == settings.Language && l != nil {
		return l.Name
	}
	if kind == settings.Sensitivity && v.lang.Code != language.English.Code {
		return v.lang.Text(language.Capitalise(value))
	}
	return value
}

// AnyAtSender reports whether any of these messages waits on its sender's server, which will send a bounce.
func (v *view) AnyAtSender(held []quarantine.Held) bool {
	return slices.ContainsFunc(held, func(h quarantine.Held) bool { return h.Where == quarantine.AtSender })
}

// Date returns a day without its year.
func (v *view) Date(t time.Time) string { return v.lang.Date(t.In(v.now.Location())) }

// Seconds returns the time of day with seconds.
func (v *view) Seconds(t time.Time) string { return t.In(v.now.Location()).Format("15:04:05") }

// IsAddress reports whether an owner or a contact is a mail address.
func (v *view) IsAddress(text string) bool {
	_, err := mailaddr.Normal(text)
	return err == nil
}

// IsDomain reports whether an owner is a domain.
func (v *view) IsDomain(owner string) bool { return !strings.ContainsAny(owner, "@:") }

// maxText is how much of a text from outside is shown: 200 characters. Some texts have a megabyte.
const maxText = 200

// plain makes one short line of a text from outside. html/template escapes markup.
func plain(text string) string { return wire.OneLine(text, maxText) }

func (v *view) Plain(text string) string { return plain(text) }

// Paragraphs splits a text into paragraphs, and these into lines.
func (v *view) Paragraphs(text string) (all [][]string) {
	for _, p := range strings.Split(text, "\n\n") {
		all = append(all, strings.Split(p, "\n"))
	}
	return all
}

// Author returns the sender's name, or else the address, or "".
func (p *releasePage) Author() string { return cmp.Or(p.Held.Name, p.Held.From) }

// Path returns the path to which the page sends a decision.
func (m *heldMessage) Path(act string) string {
	return "/quarantine/" + url.PathEscape(m.ID) + "/" + act
}
