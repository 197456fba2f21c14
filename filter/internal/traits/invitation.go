package traits

import (
	"regexp"
	"slices"
	"strings"
)

// googleForm matches the path of a form at docs.google.com.
var googleForm = regexp.MustCompile(`^(/a/[^/]+)?/forms/`)

// meetings has, for each brand, where its invitations lead: to the meeting, and to help. Its other hosts prove nothing, as
// anybody can put a page, a file or a redirection on many of them. It is model-written.
var meetings = map[string]struct{ join, help *regexp.Regexp }{
	"microsoft": {regexp.MustCompile(`^((\w+\.)?teams\.(microsoft\.(com|us)|live\.com|cloud\.microsoft)|join\.skype\.com)$`),
		regexp.MustCompile(`^(aka\.ms|((www|go|support|privacy)\.)?microsoft\.com|mysettings\.lync\.com)$`)},
	"google": {regexp.MustCompile(`^(meet|calendar|classroom)\.google\.com$`), regexp.MustCompile(`^(tel\.meet|(support|policies)\.google\.com)$`)},
}

// IsForm reports whether a link leads to one of the forms that clubs and schools ask people to fill in.
// The services are model-written.
func IsForm(host, rest string) bool {
	switch host {
	case "forms.gle", "forms.office.com", "forms.microsoft.com", "forms.cloud.microsoft", "tally.so", "framaforms.org":
		return true
	case "docs.google.com":
		return googleForm.MatchString(rest)
	case "goo.gl":
		return strings.HasPrefix(rest, "/forms/")
	}
	return slices.ContainsFunc([]string{".jotform.com", ".typeform.com", ".formstack.com", ".surveymonkey.com"}, func(end string) bool {
		return host == end[1:] || strings.HasSuffix(host, end)
	})
}

// HasMeetings reports whether Invites can be true of a message in a brand's name.
func HasMeetings(brand string) bool { return meetings[brand].join != nil }

// Invites reports whether an authenticated firm goes by a brand's name in order to invite to a meeting there, and no link leads
// anywhere else. Its own domain is no exception: a phisher has one too.
func (s *Sum) Invites(p Proof) bool {
	return s.joins && !s.strays && !s.Concealed && !s.Urges && p.IsFirm()
}
