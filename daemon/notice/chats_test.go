package notice

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"sluice/policy/problem"
)

// Each of these returns what a service shows of a post by its documents, or "".

func showAsDiscord(body []byte) string {
	var m struct {
		Content  string
		Mentions struct{ Parse []string } `json:"allowed_mentions"`
	}
	if json.Unmarshal(body, &m) != nil || m.Mentions.Parse == nil || len(m.Mentions.Parse) > 0 {
		return ""
	}
	return m.Content
}

func showAsSlack(body []byte) string {
	var m struct{ Text string }
	_ = json.Unmarshal(body, &m)
	return m.Text
}

func showAsGoogle(body []byte) string {
	var m map[string]string
	if json.Unmarshal(body, &m) != nil || len(m) != 1 {
		return ""
	}
	return m["text"]
}

func showAsTeams(body []byte) (text string) {
	var m struct {
		Type        string
		Attachments [1]struct {
			ContentType string
			Content     json.RawMessage
		}
	}
	var card struct {
		Type string
		Body []struct {
			Type    string
			Inlines [1]struct{ Type, Text string }
		}
	}
	if a := &m.Attachments[0]; json.Unmarshal(body, &m) != nil || m.Type != "message" || a.ContentType != "application/vnd.microsoft.card.adaptive" ||
		len(a.Content) > 28000 || json.Unmarshal(a.Content, &card) != nil || card.Type != "AdaptiveCard" {
		return ""
	}
	for _, block := range card.Body {
		run := block.Inlines[0]
		if block.Type != "RichTextBlock" || run.Type != "TextRun" || run.Text == "" || strings.Contains(run.Text, "{{") {
			return ""
		}
		text += run.Text + "\n"
	}
	return text
}

func TestChatsShowNotices(t *testing.T) {
	posts := make(chan []byte, 1)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		posts <- body
	}))
	defer server.Close()
	for path, chat := range map[string]struct {
		show         func([]byte) string
		most, fences int
		hasOurFields bool
	}{
		"/services/T1/B1/x":                     {showAsSlack, 4000, 2, true},
		"/api/webhooks/1/x":                     {showAsDiscord, 2000, 2, true},
		"/api/v10/webhooks/1/x?thread_id=2":     {showAsDiscord, 2000, 2, true},
		"/api/webhooks/1/x/slack":               {showAsSlack, 2000, 2, true},
		"/v1/spaces/A/messages?key=k&token=%3D": {showAsGoogle, 4096, 2, false},
		"/topic#ntfy":                           {func(b []byte) string { return string(b) }, 4095, 0, false},

		"/workflows/1/triggers/manual/paths/invoke?sp=%2Ftriggers":                         {showAsTeams, 28000, 0, true},
		"/powerautomate/automations/direct/cu/2/workflows/1/triggers/manual/paths/invoke/": {showAsTeams, 28000, 0, true},
	} {
		if r := new(Webhook).Try(t.Context(), server.URL+path, "mx.test"); !r.Works || !strings.HasPrefix(chat.show(<-posts), "Test: Sluice on mx.test") {
			t.Errorf("%s shows no test message: %v", path, r)
		}
		for _, words := range []string{"", "@everyone <users/all> <at>Ann</at> ``` [x](https://x.test) {{{DATE(x)}}", "😀ü", "&", "a\n"} {
			n := Notice{now: time.Now()}
			for i := range min(1+20*len(words), 21) {
				n.open = append(n.open, entry{Problem: problem.Problem{Code: problem.ServerDown, Subject: fmt.Sprint(i), What: "firm is down: " + strings.Repeat(words, 400/(1+len(words)))}})
			}
			if err := new(Webhook).Post(t.Context(), server.URL+path, n, "mx.test", "https://mx.test"); err != nil {
				t.Fatal(err)
			}
			body := <-posts
			shown := chat.show(body)
			foreign, _, hasLink := strings.Cut(strings.Replace(shown, "```", "", chat.fences), "https://mx.test/status shows")
			if !hasLink || !strings.Contains(shown, "firm is down") || len(shown) > chat.most || !utf8.ValidString(shown) ||
				strings.Count(shown, "```") != chat.fences || chatMarkup.MatchString(foreign) {
				t.Errorf("%s shows %d bytes of %q: %.200q", path, len(shown), words, shown)
			}
			if p := new(payload); chat.hasOurFields && (json.Unmarshal(body, p) != nil || p.Version != 1 || len(p.Open) == 0) {
				t.Errorf("a program at %s lacks its fields", path)
			}
		}
	}
}

func TestOthersGetTheReleasedJSON(t *testing.T) {
	p := newPayload("test", "mx.test", time.Now(), chatText{head: "Test"})
	plain, _ := json.Marshal(p)
	for target, want := range map[string]string{
		"https://x.test/api/webhooks/mail/in": string(plain), "https://x.test/?next=/v1/spaces/A/messages": string(plain), "https://ntfy.sh.x.test/a": string(plain),
		"https://ntfy.sh/a?tpl=yes&m={{.text}}": string(plain), "https://:token@ntfy.sh:443/a?priority=4": "Test",
	} {
		u, _ := url.Parse(target)
		if _, got := p.encode(u); string(got) != want {
			t.Errorf("%s gets %s", target, got)
		}
	}
}
