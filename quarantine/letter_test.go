package quarantine

import (
	"fmt"
	"io"
	stdmime "mime"
	"mime/multipart"
	"mime/quotedprintable"
	"net/mail"
	"regexp"
	"strings"
	"testing"
	"time"

	"sluice/policy"
	"sluice/tracking"
)

// parts returns the texts of a message by type, read by the standard library alone.
func parts(t *testing.T, message string) (mail.Header, map[string]string) {
	t.Helper()
	m, err := mail.ReadMessage(strings.NewReader(message))
	if err != nil {
		t.Fatal(err)
	}
	kind, params, err := stdmime.ParseMediaType(m.Header.Get("Content-Type"))
	if err != nil || kind != "multipart/alternative" {
		t.Fatalf("%s, %v", kind, err)
	}
	found := map[string]string{}
	r := multipart.NewReader(m.Body, params["boundary"])
	for {
		p, err := r.NextRawPart()
		if err == io.EOF {
			return m.Header, found
		}
		if err != nil {
			t.Fatal(err)
		}
		if coding := p.Header.Get("Content-Transfer-Encoding"); !strings.EqualFold(coding, "quoted-printable") {
			t.Errorf("a part is %q", coding)
		}
		body, err := io.ReadAll(quotedprintable.NewReader(p))
		if err != nil {
			t.Fatal(err)
		}
		kind, params, _ := stdmime.ParseMediaType(p.Header.Get("Content-Type"))
		if params["charset"] != "utf-8" {
			t.Errorf("%s in %q", kind, params["charset"])
		}
		found[kind] = strings.ReplaceAll(string(body), "\r\n", "\n")
	}
}

func plainText(t *testing.T, message string) string {
	_, found := parts(t, message)
	return found["text/plain"]
}

func TestDigestAsMail(t *testing.T) {
	w := newWorld(t, clockAt(at("15 08:00")))
	w.hold(at("14 09:14"), ann, "Offer for the spring fair")
	w.hold(at("14 14:05"), ann, "Photos", func(o *tracking.Outcome) { o.HeaderFrom, o.Rule = "photos@vogt.test", "links.mixed" })
	token := regexp.MustCompile(`(/q/(?:[a-z-]+/)?)[\w-]+`)
	sendDigest(t, w)
	message := w.sent[0].text
	header, found := parts(t, message)
	for name, want := range map[string]string{
		"From": `"Northfield School" <filter@example.test>`, "To": "<ann@school.test>", "Subject": "2 messages are held for ann@school.test",
		"Auto-Submitted": "auto-generated", "List-Id": "<digest.filter.example.test>", "Mime-Version": "1.0",
		"Date": "Tue, 15 Dec 2026 08:00:00 +0000",
	} {
		if got := header.Get(name); got != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
	if id := header.Get("Message-Id"); !regexp.MustCompile(`^<[0-9a-f]{32}@filter\.example\.test>$`).MatchString(id) {
		t.Errorf("Message-Id: %q", id)
	}
	if got := token.ReplaceAllString(found["text/plain"], "${1}TOKEN"); got != digestText {
		t.Errorf("text:\n%s", got)
	}
	for line := range strings.SplitSeq(strings.TrimSuffix(message, "\r\n"), "\r\n") {
		if len(line) > 78 || strings.ContainsAny(line, "\r\n") {
			t.Errorf("a line of %d octets, or with a bare CR or LF: %.100q", len(line), line)
		}
	}
	if links := token.FindAllString(found["text/html"], -1); len(links) != 6 || strings.Contains(found["text/html"], "ZgotmplZ") {
		t.Errorf("HTML has %d links, or a value where html/template takes none", len(links))
	}
}

const digestText = `2 messages are held for ann@school.test

Mail is held if it looks like spam or could do harm. If you want one of these
messages, open its link. The others will not be delivered. Their senders are
told so after some days.
Allow and Block apply to all future mail from the sender.


Offer for the spring fair
from Partner Ltd <info@partner.test>
Monday, 09:14. It resembles known spam.
Deliver: https://filter.example.test/q/TOKEN
Allow and deliver: https://filter.example.test/q/allow-deliver/TOKEN
Allow: https://filter.example.test/q/allow/TOKEN
Block: https://filter.example.test/q/block/TOKEN


Photos
from <photos@vogt.test>
Monday, 14:05. Its links imitate the names of other sites. This may be phishing.
Block: https://filter.example.test/q/block/TOKEN
Details: https://filter.example.test/q/review/TOKEN


-- 
Northfield School. This mail is for ann@school.test.
It comes at 08:00, and only when something new is held.
Times are in UTC.
Change this: https://filter.example.test/settings/ann@school.test
`

// Text from senders is shown as one line of plain text, and cut off.
func TestDigestOfHostileMail(t *testing.T) {
	w := newWorld(t, clockAt(at("15 08:00")))
	w.plan = func(string) Plan { return Plan{At: []string{"08:00"}, Full: true} }
	for i := range 60 {
		w.hold(at("14 09:00").Add(time.Duration(i)*time.Minute), ann, fmt.Sprint(i), func(o *tracking.Outcome) {
			o.Size = 1 << i // so that none is a copy
			o.Subject = "</td><script>x</script>{{.}}\r\nBcc: tom@school.test\r\n\r\n.\r\n\u202eevil\xff http://evil.test/login?a=b " + strings.Repeat("漢", 1<<10)
			o.HeaderFrom = "\"><img src=x onerror=x>\n\u2067" + strings.Repeat("字", 20) + " <" + strings.Repeat("x", 60) + "@evil.test>"
			o.From = strings.Repeat("x", 60) + "@evil.test" // so that it can be allowed
		})
	}
	tokens := sendDigest(t, w)
	if len(tokens) != maxRows {
		t.Errorf("%d rows, want %d", len(tokens), maxRows)
	}
	if strings.ContainsFunc(w.sent[0].text, func(r rune) bool { return r > 127 }) {
		t.Error("not every server takes what is not ASCII")
	}
	header, found := parts(t, w.sent[0].text)
	if header.Get("Bcc") != "" || header.Get("Subject") != "60 messages are held for ann@school.test" {
		t.Errorf("%q", header)
	}
	for kind, text := range found {
		for _, never := range []string{"<script", "<img", "\u202e", "\u2067", "\xff", "/login", "\nBcc"} {
			if strings.Contains(text, never) && (kind == "text/html" || never[0] != '<') {
				t.Errorf("%s has %q", kind, never)
			}
		}
		if !strings.Contains(text, "…xxxx") || !strings.Contains(text, "x@evil.test") || !strings.Contains(text, "10 more are held") {
			t.Errorf("%s: the domain of an address or the rest is not shown", kind)
		}
	}
	if n := strings.Count(found["text/html"], "/q/"); n != 4*maxRows {
		t.Errorf("%d links, want four in each row", n)
	}
	if n := len(found["text/html"]); n > 102<<10 {
		t.Errorf("HTML of %d octets: Gmail shows 102 kB", n)
	}
}

func TestDigestOfCopiesIsNotCut(t *testing.T) {
	w := newWorld(t, clockAt(at("15 08:00")))
	for i := range 2 * maxRows {
		w.hold(at("14 09:00"), ann, fmt.Sprint(i), func(o *tracking.Outcome) { o.Subject = fmt.Sprint(i/2, strings.Repeat("漢", subjectSize)) })
	}
	sendDigest(t, w)
	if _, found := parts(t, w.sent[0].text); strings.Count(found["text/html"], "like it") != maxRows || len(found["text/html"]) > 102<<10 {
		t.Errorf("HTML of %d octets: Gmail shows 102 kB", len(found["text/html"]))
	}
}

// An address that needs quotes has them once.
func TestDigestToQuotes(t *testing.T) {
	w := newWorld(t, clockAt(at("15 08:00")))
	w.hold(at("14 09:14"), "ann smith@school.test", "Offer")
	sendDigest(t, w)
	if header, _ := parts(t, w.sent[0].text); header.Get("To") != `<"ann smith"@school.test>` {
		t.Errorf("To: %s", header.Get("To"))
	}
}

// A listlessSite lets no user change a list.
type listlessSite struct{ Site }

func (listlessSite) MayList(string) bool { return false }

func TestDigestSaysWhichLinkMeansAMailingList(t *testing.T) {
	w := newWorld(t, clockAt(at("15 08:00")))
	w.hold(at("14 09:14"), ann, "Offer", func(o *tracking.Outcome) {
		o.Author, o.Proof, o.List = "bo@member.test", policy.Unproven, "talk@lists.test"
	})
	if err := w.desk("pod-1").SendNow(t.Context(), ann); err != nil {
		t.Fatal(err)
	}
	_, all := parts(t, w.sent[0].text)
	for kind, text := range all {
		if !strings.Contains(text, "Allow applies to the whole mailing list talk@lists.test.") || strings.Contains(text, "Block applies to") {
			t.Errorf("%s: %s", kind, text)
		}
	}
}

func TestDigestHasOnlyLinksThatWork(t *testing.T) {
	for want, c := range map[string]struct {
		change   func(*tracking.Outcome)
		listless bool
	}{
		"Ask for this message Block": {change: func(o *tracking.Outcome) { o.To[0].Weight.Least = policy.Quarantine }},
		"Deliver":                    {change: func(*tracking.Outcome) {}, listless: true},
	} {
		w := newWorld(t, clockAt(at("15 08:00")))
		w.hold(at("14 09:14"), ann, "Offer", c.change)
		conf := w.desk("pod-1").Config
		if c.listless {
			conf.Site = listlessSite{w}
		}
		if err := New(conf).SendNow(t.Context(), ann); err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, link := range regexp.MustCompile(`(.+): \S+/q/`).FindAllStringSubmatch(plainText(t, w.sent[0].text), -1) {
			got = append(got, link[1])
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q, want %s", got, want)
		}
	}
}
