package console

import (
	"html/template"
	"strings"
	"time"

	"sluice/internal/ui/language"
	"sluice/tracking"
)

// MailDays, HeldDays and ChangeDays divide lists by day.
func (v *view) MailDays(m []message) []day[message] {
	return byDay(v, m, func(m message) time.Time { return m.Time })
}

// Whom is message.Whom in the page's language.
func (v *view) Whom(m message) string {
	if len(m.To) == 1 {
		return m.Whom()
	}
	return v.lang.Text(m.Whom())
}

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

// HasModel reports whether a language model is configured.
func (v *view) HasModel() bool { return v.console.site.HasModel() }

// Seconds returns the time of day with seconds.
func (v *view) Seconds(t time.Time) string { return t.In(v.now.Location()).Format("15:04:05") }

// IsDomain reports whether an owner is a domain.
func (v *view) IsDomain(owner string) bool { return !strings.ContainsAny(owner, "@:") }

// Paragraphs splits a text into paragraphs, and these into lines.
func (v *view) Paragraphs(text string) (all [][]string) {
	for _, p := range strings.Split(text, "\n\n") {
		all = append(all, strings.Split(p, "\n"))
	}
	return all
}

// Gone returns the names of pods that did not answer.
func (v *view) Gone(pods []tracking.Pod) []string { return nameSilentPods(pods) }

func (v *view) Plain(text string) string { return plain(text) }

// WhenWithZone is When for a reader who may be anywhere. It has a date, as his today may be another day.
func (v *view) WhenWithZone(t time.Time) string { return dateWithZone(v.lang, t.In(v.now.Location())) }
