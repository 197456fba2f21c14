package settings

import (
	"cmp"
	"slices"
	"strings"

	"sluice/console/internal/web"
	"sluice/filter/links/pastedlink"
	"sluice/mail/wire"
	"sluice/policy/banlist"
)

// A linkQuestion asks what a pasted link is to ban.
type linkQuestion struct {
	Link    string       // its beginning, as it was pasted
	Field   string       // of the form, for the answer
	Choices []linkChoice // the narrowest first
	Chosen  string       // an entry; "": nothing
}

// A linkChoice is an entry that would ban a link.
type linkChoice struct {
	Entry  string
	IsPage bool
	Notes  []string
}

// shownLink is how much of a pasted link its question shows: 80 characters.
const shownLink = 80

// sayInside is the note of a link that stands in another one.
const sayInside = "This address stands inside the link, which may or may not lead there."

// sayRedirects is the note of a host whose link has another one inside.
const sayRedirects = "This may be an honest site that only redirects. If so, do not ban all links to it."

// chooseLink returns the entry for a line with a valid link, or "" for none. If it may reject good mail, or if it is not clear
// what is meant, the form gets a question.
func (c *Pages) chooseLink(q *web.Call, owner, line string, f *bannedForm) string {
	link, _ := pastedlink.Read(line)
	tenant, _ := c.setup.TenantOf(owner)
	ask := linkQuestion{Link: wire.OneLine(web.Plain(line), shownLink), Field: "ban " + cmp.Or(link.Page, link.Host)}
	doubt := c.doubtHost(tenant, link)
	if link.Inside != nil {
		ask.addChoices(link, cmp.Or(doubt, sayRedirects))
	} else {
		ask.addChoices(link, doubt)
	}
	if _, isPage := banlist.CutPagePrefix(line); isPage || link.Host != "" && doubt == "" && link.Inside == nil {
		return cmp.Or(link.Host, link.Page)
	}
	if inside := link.Inside; inside != nil {
		ask.addChoices(*inside, c.doubtHost(tenant, *inside), sayInside)
		ask.Field += " " + cmp.Or(inside.Page, inside.Host)
	}
	answer := q.Form(ask.Field)
	isAnswered := q.PostForm.Has(ask.Field) && (answer == "" || ask.offers(answer))
	switch {
	case isAnswered:
		ask.Chosen = answer
	case link.Host != "" && doubt == "": // the sender's own, where each copy can have another page
		ask.Chosen = link.Host
	default: // a careless second press rejects no good mail
		ask.Chosen = link.Page
	}
	if !slices.ContainsFunc(f.questions, func(other linkQuestion) bool { return other.Field == ask.Field }) {
		f.questions = append(f.questions, ask)
	}
	f.isOpen = f.isOpen || !isAnswered
	return ask.Chosen
}

func (ask *linkQuestion) offers(entry string) bool {
	return slices.ContainsFunc(ask.Choices, func(c linkChoice) bool { return c.Entry == entry })
}

// doubtHost returns why banning a link's host may reject good mail, or "".
func (c *Pages) doubtHost(tenant string, link pastedlink.Link) string {
	if link.Host == "" {
		return ""
	}
	doubt := c.backend.DoubtLink(tenant, link.Host)
	if doubt == "" && link.IsShared() {
		return banlist.SharedHost
	}
	return doubt
}

// addChoices offers the page of a link, and its host with a doubt, which may be "".
func (ask *linkQuestion) addChoices(link pastedlink.Link, doubt string, notes ...string) {
	for _, c := range []linkChoice{{link.Page, true, []string{pastedlink.DoubtPage(link.Page)}}, {link.Host, false, []string{doubt}}} {
		if c.Entry != "" && !ask.offers(c.Entry) {
			c.Notes = slices.DeleteFunc(append(c.Notes, notes...), func(note string) bool { return note == "" })
			ask.Choices = append(ask.Choices, c)
		}
	}
}

// Target returns the host or the page that a link entry bans.
func (v *view) Target(entry string) string { return strings.TrimPrefix(entry, banlist.PagePrefix) }
