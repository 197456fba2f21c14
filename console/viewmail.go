package console

import (
	"html/template"
	"strings"
	"time"

	"sluice/console/internal/web"
	"sluice/internal/ui/language"
	"sluice/tracking"
)

// MailDays, HeldDays and ChangeDays divide lists by day.
func (v *mailView) MailDays(m []message) []web.Day[message] {
	return web.ByDay(v.View, m, func(m message) time.Time { return m.Time })
}

// Whom is message.Whom in the page's language.
func (v *mailView) Whom(m message) string {
	if len(m.To) == 1 {
		return m.Whom()
	}
	return v.Language().Text(m.Whom())
}

// Recipients lists addresses, each with its own outcome if it has one. Staff get the verdict of the log.
func (v *mailView) Recipients(all []recipient) string {
	var named []string
	for _, to := range all {
		switch {
		case to.Verdict == "":
			named = append(named, to.Address)
		case v.Staff() || v.Language() == language.English:
			named = append(named, to.Address+" ("+to.Verdict+")")
		default:
			ending := (&tracking.Outcome{Verdict: to.Verdict}).Ending()
			named = append(named, to.Address+" ("+v.Language().Text(language.Capitalise(string(ending)))+")")
		}
	}
	return strings.Join(named, ", ")
}

// Client returns the name that a mail server has given itself, in bold, or words for one without a name.
func (v *mailView) Client(helo string) any {
	if helo == "" {
		return v.Language().Text("A mail server")
	}
	return template.HTML("<b>" + template.HTMLEscapeString(web.Plain(helo)) + "</b>")
}

// HasModel reports whether a language model is configured.
func (v *mailView) HasModel() bool { return v.pages.site.HasModel() }

// Seconds returns the time of day with seconds.
func (v *mailView) Seconds(t time.Time) string { return t.In(v.Now.Location()).Format("15:04:05") }

// IsDomain reports whether an owner is a domain.
func (v *mailView) IsDomain(owner string) bool { return !strings.ContainsAny(owner, "@:") }

// Paragraphs splits a text into paragraphs, and these into lines.
func (v *mailView) Paragraphs(text string) (all [][]string) {
	for _, p := range strings.Split(text, "\n\n") {
		all = append(all, strings.Split(p, "\n"))
	}
	return all
}

// Gone returns the names of pods that did not answer.
func (v *mailView) Gone(pods []tracking.Pod) []string { return web.NameSilentPods(pods) }

func (v *mailView) Plain(text string) string { return web.Plain(text) }

// WhenWithZone is When for a reader who may be anywhere. It has a date, as his today may be another day.
func (v *mailView) WhenWithZone(t time.Time) string {
	return web.DateWithZone(v.Language(), t.In(v.Now.Location()))
}
