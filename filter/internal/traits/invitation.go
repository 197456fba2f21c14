package traits

import "regexp"

// forms matches host and path of the forms that clubs and schools ask people to fill in. These tables are model-written.
var forms = regexp.MustCompile(`^(forms\.(gle|office\.com|microsoft\.com|cloud\.microsoft)|docs\.google\.com(/a/[^/]+)?/forms|goo\.gl/forms|tally\.so|framaforms\.org|([^/]+\.)?(jotform|typeform|formstack|surveymonkey)\.com)/`)

// meetings has, for each brand, where its invitations lead: to the meeting, and to help. Its other hosts prove nothing, as
// anybody can put a page, a file or a redirection on many of them.
var meetings = map[string]struct{ join, help *regexp.Regexp }{
	"microsoft": {regexp.MustCompile(`^((\w+\.)?teams\.(microsoft\.(com|us)|live\.com|cloud\.microsoft)|join\.skype\.com)$`),
		regexp.MustCompile(`^(aka\.ms|((www|go|support|privacy)\.)?microsoft\.com|mysettings\.lync\.com)$`)},
	"google": {regexp.MustCompile(`^(meet|calendar|classroom)\.google\.com$`), regexp.MustCompile(`^(tel\.meet|(support|policies)\.google\.com)$`)},
}

// IsForm reports whether a link leads to a form at a well-known service.
func IsForm(host, rest string) bool { return forms.MatchString(host + rest) }

// HasMeetings reports whether Invites can be true of a message in a brand's name.
func HasMeetings(brand string) bool { return meetings[brand].join != nil }

// Invites reports whether an authenticated firm goes by a brand's name in order to invite to a meeting there, and no link leads
// anywhere else. Its own domain is no exception: a phisher has one too.
func (s *Sum) Invites(p Proof) bool {
	return s.joins && !s.strays && !s.Concealed && !s.Urges && p.IsFirm()
}
