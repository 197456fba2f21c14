package notice

import (
	"cmp"
	"regexp"
	"strings"
	"time"

	"sluice/internal/problem"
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
}

type endedProblem struct {
	problem.Problem
	Until time.Time `json:"until"`
}

func newPayload(event, host string, now time.Time) payload {
	return payload{Version: 1, Event: event, Host: host, Time: now, Open: []problem.Problem{}, Resolved: []endedProblem{}}
}

// payload returns the notice for a webhook. console is the console's URL, or "".
func (m Notice) payload(host, console string) payload {
	event, word, _ := m.topic()
	p := newPayload(event, host, m.now)
	p.ID, p.Open, p.Resolved = m.id(), m.listOpen(), m.listEnded()
	p.Text = word + ": Sluice on " + host + "\n" + quote(m.Text()) + "\n"
	if console != "" {
		console += "/status"
	}
	p.Text += cmp.Or(console, `"sluice status"`) + " shows the present state."
	return p
}

// What would end a block of code, or is read even in one, gets a look-alike or a space of no width. Entities are no
// help, as Mattermost shows them there as they are written.
var (
	markup  = strings.NewReplacer("`", "'", "<", "\u2039", ">", "\u203a", "](", "]\u200b(", "://", ":\u200b//")
	mention = regexp.MustCompile(`\B@`)
)

// quote returns a block of code, in which a chat takes no word of a server or a tenant for markup.
func quote(text string) string {
	text = mention.ReplaceAllString(markup.Replace(text), "@\u200b")
	if len(text) > maxQuoted {
		text = strings.ToValidUTF8(text[:maxQuoted], "") + "...\n"
	}
	return "```\n" + text + "```"
}
