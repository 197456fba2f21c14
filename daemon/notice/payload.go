package notice

import (
	"cmp"
	"regexp"
	"strings"
	"time"

	"sluice/policy/problem"
)

// maxQuoted is how much of a notice's text a chat gets: 3,500 bytes. At 4,000 characters it may cut a message in two,
// and the second part would be outside the block of code.
const maxQuoted = 3500

// A payload is what a webhook gets. Slack and Mattermost show Text, and ignore the fields for programs.
type payload struct {
	Text        string `json:"text"`
	UnfurlLinks bool   `json:"unfurl_links"`
	UnfurlMedia bool   `json:"unfurl_media"`

	Version  int               `json:"version"`
	Event    string            `json:"event"`
	ID       string            `json:"id,omitempty"`
	Host     string            `json:"host"`
	Time     time.Time         `json:"time"`
	Open     []problem.Problem `json:"open"`
	Resolved []endedProblem    `json:"resolved"`

	words chatText // of Text
}

type endedProblem struct {
	problem.Problem
	Until time.Time `json:"until"`
}

func newPayload(event, host string, now time.Time, words chatText) payload {
	return payload{
		Text: words.format(fence, maxQuoted), words: words,
		Version: 1, Event: event, Host: host, Time: now, Open: []problem.Problem{}, Resolved: []endedProblem{},
	}
}

// payload returns the notice for a webhook. console is the console's URL, or "".
func (m Notice) payload(host, console string) payload {
	event, word, _ := m.topic()
	if console != "" {
		console += "/status"
	}
	p := newPayload(event, host, m.now, chatText{head: word + ": Sluice on " + host, body: m.Text(""), link: console}) // quote would break links in the body
	p.ID, p.Open, p.Resolved = m.id(), m.listOpen(), m.listEnded()
	return p
}

// A chatText is a notice for people. Only body has words of servers and tenants.
type chatText struct{ head, body, link string }

// fence is the line before and after a block of code.
const fence = "```\n"

// format returns the text with at most limit bytes of its body, between two fences.
func (w chatText) format(fence string, limit int) string {
	if w.body == "" {
		return w.head
	}
	return w.head + "\n" + fence + quote(w.body, limit) + fence + cmp.Or(w.link, `"sluice status"`) + " shows the present state."
}

// formatShort is format with maxShort bytes in all.
func (w chatText) formatShort(fence string) string {
	return w.format(fence, max(0, maxShort-len(w.format(fence, 0))))
}

// What would end a block of code, or is read even in one, gets a look-alike or a space of no width. Entities are no
// help, as Mattermost shows them there as they are written.
var (
	markup  = strings.NewReplacer("`", "'", "<", "\u2039", ">", "\u203a", "](", "]\u200b(", "://", ":\u200b//")
	mention = regexp.MustCompile(`\B@`)
)

// quote returns the content for a block of code, in which a chat takes no word of a server or a tenant for markup.
func quote(text string, limit int) string {
	text = mention.ReplaceAllString(markup.Replace(strings.ToValidUTF8(text, "\ufffd")), "@\u200b")
	if len(text) > limit {
		text = strings.ToValidUTF8(text[:limit], "") + "...\n"
	}
	return text
}
