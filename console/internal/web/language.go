package web

import (
	"cmp"
	"fmt"
	"html/template"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"sluice/internal/language"
	"sluice/policy"
	"sluice/tracking"
)

// Templates are written in English, and translate with these functions (see package language):
//
//	{{t "Deliver"}}  {{t "Copies for {1}" .Mailbox}}  {{t .Wrong.Text}}   text, also what a handler has worded
//	{{n "{n} more are held for you" (len .)}}                            with a number
//	{{h "From {1}" (bdi .Name)}}                                         with arguments that have markup
//	{{link "/mail" "See [Mail]."}}                                       with a link
func funcsFor(l *language.Language) template.FuncMap {
	markup := func(english string, args ...any) template.HTML {
		for i, arg := range args {
			if _, safe := arg.(template.HTML); !safe {
				args[i] = template.HTMLEscapeString(fmt.Sprint(arg))
			}
		}
		return template.HTML(language.English.Text(template.HTMLEscapeString(l.Text(english)), args...))
	}
	return template.FuncMap{
		"t": l.Text, "n": l.Count, "h": markup, "anchor": anchor,
		"bdi": func(text string) template.HTML {
			return template.HTML("<bdi>" + template.HTMLEscapeString(text) + "</bdi>")
		},
		"link": func(path, english string) template.HTML {
			return template.HTML(linkWords.ReplaceAllStringFunc(string(markup(english)), func(words string) string {
				return string(anchor(path, template.HTML(words[1:len(words)-1])))
			}))
		},
		"join":    func(names []string) string { return strings.Join(names, ", ") },
		"capital": func(e tracking.Ending) string { return l.Text(language.Capitalise(string(e))) },
	}
}

// anchorHTML leaves it to html/template to escape a link, and to refuse a scheme that runs a script.
var anchorHTML = template.Must(template.New("").Parse(`<a href="{{index . 0}}">{{index . 1}}</a>`))

func anchor(href string, words any) template.HTML {
	var out strings.Builder
	_ = anchorHTML.Execute(&out, []any{href, words}) // it cannot fail: a Builder takes everything
	return template.HTML(out.String())
}

var linkWords = regexp.MustCompile(`\[[^]]*]`)

// isTranslated reports whether a page has translations.
func (s *Subject) isTranslated(name string, data any) bool {
	if page, is := data.(partlyTranslated); is {
		return page.IsTranslated()
	}
	return slices.Contains(s.Translated, name)
}

// languageLife is how long a browser remembers the language that was chosen in it: a year.
const languageLife = 365 * 24 * time.Hour

func browserLanguage(r *http.Request) *language.Language {
	return language.Accepted(r.Header.Get("Accept-Language"))
}

// setLanguage returns the setting in force for an owner, or nil if no level has one.
func (c *Setup) setLanguage(owner string) *language.Language {
	return language.Named(c.Resolver.InForce(owner).Language)
}

// ReaderOf returns the owner whose language, brand and time zone a page has.
func ReaderOf(q *Call, data any) string {
	if page, is := data.(ownReader); is {
		return page.Reader()
	}
	switch p := q.Who; {
	case p == nil:
	case p.Mailbox != "":
		return p.Mailbox
	case len(p.Tenants) == 1:
		for name := range p.Tenants {
			return policy.TenantOwner + name
		}
	}
	return policy.Everybody
}

// speak chooses the languages of a page, and says so in the answer's header.
func (v *View) speak(page string) {
	c, q := v.server, v.Call
	v.menu = c.sessions.LanguageFor(q.Request, v.reader)
	if page == "sender" { // a stranger need not speak the recipient's language
		v.menu = cmp.Or(c.sessions.chosenLanguage(q.Request), browserLanguage(q.Request), v.menu)
	}
	v.lang = v.menu
	if !c.subjectOf[page].isTranslated(page, v.Data) {
		v.lang = language.English
	}
	if v.Staff() && page != "release" && page != "sender" { // links are for users and senders, whoever is signed in
		v.lang, v.menu = forStaff(v.lang), forStaff(v.menu)
	}
	if language.Named(q.URL.Query().Get("language")) != nil {
		c.sessions.SetCookie(q.Writer, "language", v.menu.Code, languageLife)
	}
	q.Writer.Header().Set("Content-Language", v.lang.Code)
	q.Writer.Header().Set("Vary", "Accept-Language, Cookie")
}

// LanguageOf returns the language in which a visitor who is signed in gets a translated page.
func (c *Sessions) LanguageOf(q *Call) *language.Language {
	l := c.LanguageFor(q.Request, ReaderOf(q, nil))
	if q.Who.Highest() >= Helpdesk {
		return forStaff(l)
	}
	return l
}

// forStaff returns a language as operators, admins and the helpdesk get it.
func forStaff(l *language.Language) *language.Language {
	if l == language.English {
		return language.Staff
	}
	return l
}

// NameEnding returns the word for an ending within a sentence for staff.
func NameEnding(e tracking.Ending) string {
	return strings.ToLower(language.Staff.Text(language.Capitalise(string(e))))
}

// Language returns the language of the page's content, and Menu that of its header and footer.
func (v *View) Language() *language.Language { return v.lang }
func (v *View) Menu() *language.Language     { return v.menu }

// A LanguageLink leads to the same page in another language.
type LanguageLink struct {
	*language.Language
	Path string
	Here bool
}

// Languages returns the links for the foot of the page. The answer to a form has none, unless its path is a page too.
func (v *View) Languages() []LanguageLink {
	if v.Call.Method == http.MethodPost && v.Page() != "/login" && v.Page() != "/q" {
		return nil
	}
	if len(v.Call.URL.RawQuery) > MaxURL { // each link would repeat it, and be refused too
		return nil
	}
	return v.LinkLanguages("language", v.menu)
}

func (v *View) LinkLanguages(parameter string, here *language.Language) (all []LanguageLink) {
	fields := v.Call.URL.Query()
	for _, l := range language.All {
		fields.Set(parameter, l.Code)
		all = append(all, LanguageLink{l, "?" + fields.Encode(), l.Code == here.Code})
	}
	return all
}

// ShowsTimes reports whether the foot of the page names its time zone.
func (v *View) ShowsTimes() bool { return *v.hasTimes }
