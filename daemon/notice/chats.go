package notice

import (
	"encoding/json"
	"net/url"
	"regexp"
	"strings"
)

// maxShort is the longest message that Discord takes: 2,000 characters, counted here as bytes. It also keeps a card
// below the 28 KB of Teams, and a text below the 4,096 bytes beyond which ntfy makes it a file.
const maxShort = 2000

// maxBlocks is how many lines of a card get a block of their own, at 100 bytes each: 80.
const maxBlocks = 80

// A chat is known by its path, as hosts differ by region and have changed more than once.
var (
	discordPath = regexp.MustCompile(`/api(/v\d+)?/webhooks/\d+/[^/]+(/slack)?/?$`)
	googlePath  = regexp.MustCompile(`/v1/spaces/[^/]+/messages/?$`)
	teamsPath   = regexp.MustCompile(`/workflows/[^/]+/triggers/[^/]+/paths/invoke/?$`)
)

type object = map[string]any

// encode returns the payload as the receiver at u wants it. Discord and Teams get their fields beside ours, since
// somebody's own program or workflow can have such a path, too.
func (p payload) encode(u *url.URL) (contentType string, body []byte) {
	var value any = p
	switch {
	case wantsPlainText(u):
		return "text/plain; charset=utf-8", []byte(p.words.formatShort(""))
	case googlePath.MatchString(u.Path): // it refuses a field that it does not know
		value = object{"text": p.Text}
	case discordPath.MatchString(u.Path):
		const suppressEmbeds = 1 << 2
		p.Text = p.words.formatShort(fence) // which it reads at /slack
		value = struct {
			payload
			Content  string `json:"content"`
			Mentions object `json:"allowed_mentions"`
			Flags    int    `json:"flags"`
		}{p, p.Text, object{"parse": []string{}}, suppressEmbeds}
	case teamsPath.MatchString(u.Path):
		value = struct {
			payload
			Type        string   `json:"type"`
			Attachments []object `json:"attachments"`
		}{p, "message", []object{{"contentType": "application/vnd.microsoft.card.adaptive", "content": p.words.makeCard()}}}
	}
	body, _ = json.Marshal(value) // texts and times
	return "application/json", body
}

// wantsPlainText reports whether u is a topic of ntfy, without a template that reads the JSON.
func wantsPlainText(u *url.URL) bool {
	query := u.Query()
	hasTemplate := query.Has("tpl") || query.Has("template") || query.Has("x-template")
	return (strings.EqualFold(u.Hostname(), "ntfy.sh") || u.Fragment == "ntfy") && !hasTemplate
}

// makeCard returns an Adaptive Card. A TextRun knows no Markdown, but does know functions such as {{DATE()}}.
func (w chatText) makeCard() object {
	var blocks []object
	spacing := "none"
	for _, line := range strings.SplitN(strings.ReplaceAll(w.formatShort(""), "{", "{\u200b"), "\n", maxBlocks) {
		if line == "" {
			spacing = "medium"
			continue
		}
		blocks = append(blocks, object{"type": "RichTextBlock", "spacing": spacing, "inlines": []object{{"type": "TextRun", "text": line}}})
		spacing = "none"
	}
	card := object{"$schema": "http://adaptivecards.io/schemas/adaptive-card.json", "type": "AdaptiveCard", "version": "1.2", "body": blocks}
	if w.link != "" {
		card["actions"] = []object{{"type": "Action.OpenUrl", "title": "Status", "url": w.link}}
	}
	return card
}
