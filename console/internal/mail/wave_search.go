package mail

import (
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"sluice/console/internal/web"
	"sluice/internal/language"
	"sluice/mail/dnsname"
	"sluice/mail/wire"
	"sluice/tracking"
	"sluice/tracking/indicator"
)

// The history has no links and no hashes of files, and sketches have only some. An empty result is taken for an
// all-clear, so each says what was searched.

var errNoTarget = web.BadInput(containsField, fmt.Sprintf("Name at most %d links, domains or SHA-256 hashes. A bare domain cannot stand beside other words.", indicator.Most))

// readTarget returns the wave of the mail with the links or files that a text names, without its rows.
func (c *Pages) readTarget(text string) (*wave, error) {
	named, ok := indicator.Read(text)
	if !ok {
		return nil, errNoTarget
	}
	t, err := c.backend.ReportDesk().NewTarget(named.Hosts, named.Hashes)
	return &wave{Of: text, Target: &t, Comparable: len(t.Links)+len(t.Files) > 0, time: c.setup.Now()}, err
}

// moveToContains returns the fields of a search with its text taken as links and hashes.
func moveToContains(fields url.Values) url.Values {
	moved := maps.Clone(fields)
	moved.Set(containsField, fields.Get("q"))
	moved.Del("q")
	return moved
}

// searchSketches completes the result of a search in the history. If that has no such mail, and the text is a link or a
// hash, it returns the mail that contains it. For a program, a bare domain is no link: it may block all that it is given.
func (c *Pages) searchSketches(q *web.Call, s *search, page *MailPage) (*MailPage, error) {
	named, isNamed := indicator.Read(s.typed)
	isNamed = isNamed && !s.isAboutMessage(named, page)
	page.mayBeContent = isNamed || len(s.text.Words) > 0 && !page.reading.namesIDs()
	page.lacksSubjects = !c.backend.KeepsSubjects()
	if !isNamed || q.Who.Highest() < web.Helpdesk || c.backend.ReportDesk() == nil {
		return page, nil
	}
	fields := moveToContains(page.Query)
	page.ContainsPath = pathWith("/mail", fields, "next", "", "skip", "", "open", "")
	isTab := s.base.Verdict != "" || s.base.Shown != nil || s.base.Would != "" || s.base.Shadow
	switch {
	case named.IsPlain && q.JSON, s.mayBeAboutMessage(named):
		return page, nil
	case len(page.Mail) > 0 && !page.reading.guessed, s.base.Next != "", q.Header.Get(refreshField) != "":
		return page, nil
	case named.IsPlain && (page.Next != "" || isTab && s.mayFind(q.Context(), page.reading)): // a sender's mail may yet come
		return page, nil
	}
	found, err := c.findWave(q, s.base, wavePlace{}, fields)
	if err != nil || len(found.Copies.All) > 0 || !named.IsPlain && len(page.Mail) == 0 {
		return found, err
	}
	for _, p := range found.Pods {
		if !slices.Contains(page.Pods, p) {
			page.Pods = append(page.Pods, p)
		}
	}
	if len(page.Mail) == 0 && (len(named.Hosts) > 1 || !found.Copies.Comparable) { // the history's "Nothing found" would claim too much
		found.Pods = page.Pods
		return found, nil
	}
	page.searched = found.Copies
	return page, nil
}

var (
	// bounceSign matches what a bounce has and a warning lacks.
	bounceSign = regexp.MustCompile(`(?i)mailer-daemon|(final|failed)-recipients?:|address\(es\) failed|:\s+5[0-5]\d[ -]|\b[45]\d\d[ -]#?[45]\.\d\.\d`)
	// warningWord matches what a warning has whose links are not masked.
	warningWord = regexp.MustCompile(`(?i)\b(urls?\s*:|iocs?\b|indicator|malicious|malware|phishing[\s:])`)
)

// isAboutMessage reports whether a text with links is a bounce, or a question about the mail that page has, and so has
// them only by the way.
func (s *search) isAboutMessage(named indicator.List, page *MailPage) bool {
	switch {
	case named.LeftOut == nil:
		return false
	case page.reading.namesIDs():
		return len(page.Mail) > 0 || !named.IsWarning
	}
	isAnswered := len(page.Mail) > 0 && (s.text.Failed > 0 || !named.IsWarning)
	return len(s.text.Addresses) > 0 && (isAnswered || bounceSign.MatchString(s.typed))
}

// mayBeAboutMessage reports whether a text may ask for somebody's mail that has not come. Other people's mail with its
// links would be taken for that.
func (s *search) mayBeAboutMessage(named indicator.List) bool {
	warns := named.IsWarning || s.text.Failed == 0 && warningWord.MatchString(s.typed)
	return named.LeftOut != nil && len(s.text.Addresses) > 0 && !warns
}

// ListSenders returns the domains in the text of a search for links. A warning writes those of senders in the same way.
func (w *wave) ListSenders() []string {
	named, _ := indicator.Read(w.Of)
	if named.IsPlain && len(named.Hosts) == 1 { // the search field tries that as a sender first
		return nil
	}
	return slices.DeleteFunc(web.Union(named.Hosts, nil), dnsname.IsIP)
}

// limitToHistory narrows the time that a wave claims to have searched to that of which rows can be found.
func (c *Pages) limitToHistory(q *web.Call, w *wave, asked tracking.Query) error {
	older, err := c.Mail.Search(q.Context(), tracking.Query{Owners: asked.Owners, Since: w.Since, Until: w.Since.Add(time.Second), Attempts: true, Limit: 1})
	w.Since = slices.MaxFunc([]time.Time{w.Since, older.Since, asked.Since}, time.Time.Compare)
	if !asked.Until.IsZero() && asked.Until.Before(w.Until) {
		w.Until = asked.Until
	}
	return err
}

// KeepsSubjects reports whether the search field can offer subjects.
func (v *view) KeepsSubjects() bool { return v.pages.backend.KeepsSubjects() }

// describe says in sentences what was searched, and what not.
func (p *MailPage) describe(l *language.Language, zone *time.Location) string {
	if p.Copies != nil && len(p.Copies.ListSenders()) > 0 {
		return l.Join(p.Copies.describeTarget(l, zone), l.Text("To find mail from a domain, search by sender."))
	}
	if p.Copies != nil {
		return p.Copies.describeTarget(l, zone)
	}
	all := []string{p.reading.describe(l, p.base, zone)}
	if p.searched != nil {
		all = append(all, p.searched.describeTarget(l, zone), l.Text("Texts and most file names were not searched."))
	} else if p.mayBeContent {
		all = append(all, l.Text("Texts, links, attachments and most file names were not searched."))
	}
	if p.mayBeContent && p.lacksSubjects {
		all = append(all, l.Text("Subjects and senders’ names are not stored here, except in the quarantine."))
	}
	return l.Join(all...)
}

// longestLeftOut is how much of the words that were not searched for is quoted: 120 characters.
const longestLeftOut = 120

func (w *wave) describeTarget(l *language.Language, zone *time.Location) string {
	if w.Target == nil {
		return ""
	}
	var all []string
	if names := w.Target.Unsearched; names != nil {
		all = append(all, l.Text("{1} cannot be searched.", strings.Join(names, ", ")))
	}
	if names := w.Target.Domains; names != nil {
		all = append(all, l.Text("Searched for links to {1}.", strings.Join(names, ", ")))
	}
	if names := w.Target.SHA256; names != nil {
		all = append(all, l.Text("Searched for files with the SHA-256 {1}.", strings.Join(names, ", ")))
	}
	named, _ := indicator.Read(w.Of)
	if named.LeftOut != nil {
		all = append(all, l.Text("These words were left out: “{1}”.", wire.OneLine(strings.Join(named.LeftOut, " "), longestLeftOut)))
	}
	if named.Hosts != nil {
		all = append(all, l.Text("Sluice knows only the domains of about the first four links of a message, and not those of shorteners or hosting sites."),
			l.Text("Remote pictures count as links."))
	}
	if named.Hashes != nil {
		all = append(all, l.Text("Sluice knows only the SHA-256 of the first four attachments, and not that of files in archives or of most pictures."),
			l.Text("Inline text or HTML, attached messages and files under 64 bytes are left out too."))
	}
	if w.Comparable {
		period := describePeriod(l, w.Since.In(zone), w.Until.In(zone)) + " (" + zone.String() + ")"
		all = append(all, l.Text("Only incoming mail {1} was searched.", period), l.Text("Mail that was deferred, or refused before its content, is left out."))
	}
	return l.Join(all...)
}
