package demo

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"html/template"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/emersion/go-message/mail"

	"sluice/console"
)

// Suspicious mail for Ann is held. /demo/inbox shows her mail, with a digest from which she can have a
// held message delivered.

const (
	Ann      = "ann@example.test"
	demoBait = "\r\nWe were not able to verify your account. Confirm it at http://203.0.113.5/signin before tonight,\r\n" +
		"or it will be closed. http://bit.ly/3xyzabc\r\n"
	// mostDemoText is the largest part of a message that the inbox shows: 16 KiB.
	mostDemoText = 16 << 10
)

// A demoLetter is a message as the inbox shows it.
type demoLetter struct {
	From, Subject string
	Text          template.HTML
	Page          string // the HTML of a digest, which stands in for Text
	Time          time.Time
}

// demoLink matches a link to the console, and the word before it, such as "Deliver: http://…".
var demoLink = regexp.MustCompile(`(?:(\w+(?: \w+){0,2}): )?(http://(?:127\.0\.0\.1|localhost)[!-;=?-~]*)`)

// readDemoLetter returns a new message as the inbox shows it.
func readDemoLetter(message string) demoLetter {
	l := demoLetter{Subject: "?", Time: time.Now()}
	r, err := mail.CreateReader(strings.NewReader(message))
	if err != nil {
		return l
	}
	defer r.Close()
	l.Subject, _ = r.Header.Subject()
	if from, err := r.Header.AddressList("From"); err == nil && len(from) > 0 {
		l.From = from[0].String()
	}
	part, err := r.NextPart() // the first is plain text
	if err != nil {
		return l
	}
	text, _ := io.ReadAll(io.LimitReader(part.Body, mostDemoText))
	plain := demoLink.ReplaceAllStringFunc(template.HTMLEscapeString(strings.TrimSpace(string(text))), func(s string) string {
		m := demoLink.FindStringSubmatch(s)
		return `<a href="` + m[2] + `">` + cmp.Or(m[1], m[2]) + `</a>`
	})
	l.Text = template.HTML(strings.ReplaceAll(plain, "\n", "<br>"))
	if strings.HasPrefix(r.Header.Get("List-Id"), "<digest.") {
		l.Page = readDigestPage(r)
	}
	return l
}

// readDigestPage returns the HTML that follows a digest's text, with links that leave its frame. It returns "" if that is cut off.
func readDigestPage(r *mail.Reader) string {
	part, err := r.NextPart()
	if err != nil {
		return ""
	}
	page, err := io.ReadAll(part.Body)
	if err != nil {
		return ""
	}
	return strings.Replace(string(page), "<head>", `<head><base target="_top">`, 1)
}

// demoInboxPage replaces its letters only when mail has come, as a frame would blink and lose its place. It does not
// reload: after one failed request the browser would show its own error page, which never asks again.
var demoInboxPage = template.Must(template.New("").Parse(`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<noscript><meta http-equiv="refresh" content="3"></noscript>
<script nonce="{{.Nonce}}">
let shown = {{.Version}};
setInterval(async () => {
  const answer = await fetch(location.href, { cache: "no-store" }).catch(() => null);
  const text = answer?.ok && await answer.text().catch(() => null);
  if (!text || answer.headers.get("ETag") === shown) return;
  document.querySelector("main").replaceWith(new DOMParser().parseFromString(text, "text/html").querySelector("main"));
  shown = answer.headers.get("ETag");
}, 1000);
</script>
<title>Ann’s inbox</title>
<link rel="icon" href="{{.Mark}}">
<link rel="stylesheet" href="{{.Style}}">
</head>
<body>
<header class="top narrow"><div>
  <p class="home"><img src="{{.Mark}}" alt="" width="26" height="26">The demo’s mail server</p>
  <p class="who">` + Ann + `</p>
</div></header>
<main class="one">
<h1>Ann’s inbox</h1>
<p class="lead">What the mail server behind Sluice has taken for her, the newest first.</p>
{{range .Letters}}<article class="letter">
<p><b>{{.From}}</b><br>{{.Time.Format "15:04:05"}}</p>
<h2>{{.Subject}}</h2>
{{if .Page}}<iframe title="{{.Subject}}" sandbox="allow-top-navigation-by-user-activation" srcdoc="{{.Page}}"
  style="width: 100%; height: 28rem; border: 0"></iframe>
{{else}}<p>{{.Text}}</p>{{end}}
</article>{{else}}<p>Nothing yet.</p>{{end}}
</main>
</body>
</html>
`))

// ServeInbox shows Ann's mail.
func (s *Server) ServeInbox(w http.ResponseWriter, _ *http.Request) {
	s.mu.Lock()
	letters := slices.Clone(s.forAnn)
	s.mu.Unlock()
	slices.Reverse(letters)
	version, nonce := `"empty"`, rand.Text()
	if len(letters) > 0 {
		version = fmt.Sprintf(`"%d"`, letters[0].Time.UnixNano())
	}
	w.Header().Set("ETag", version)
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	// The frame inherits this policy, and mail has its styles inline.
	w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'self' 'unsafe-inline'; img-src 'self'; "+
		"script-src 'nonce-"+nonce+"'; connect-src 'self'; frame-ancestors 'none'")
	_ = demoInboxPage.Execute(w, map[string]any{
		"Style": console.Static("sluice.css"), "Mark": console.Static("mark.svg"), "Letters": letters, "Version": version, "Nonce": nonce,
	})
}
