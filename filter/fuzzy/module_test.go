package fuzzy

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/filter/links"
	"sluice/fingerprint"
	"sluice/mail/wire"
	"sluice/policy"
)

// sentBy replaces the module that authenticates senders. It publishes its result at the end.
type sentBy struct{ domain string }

func (*sentBy) Name() string { return "auth" }

func (m *sentBy) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	return &verifier{m, ch}
}

type verifier struct {
	*sentBy
	ch *filter.Channel
}

func (verifier) Write([]byte) {}
func (verifier) Close()       {}
func (v verifier) Finish(context.Context) error {
	if v.domain != "" {
		filter.Identities.Publish(v.ch, filter.Identity{Method: "dkim", Result: "pass", Domain: v.domain, Authenticates: true})
	}
	filter.SignaturesVerified.Publish(v.ch, struct{}{})
	return nil
}

// A chain has the module, after those that it needs.
type chain struct {
	t      *testing.T
	module *Module
	sender *sentBy
	*filter.Chain
	last *fingerprint.Sketch
}

func newChain(t *testing.T) *chain {
	catalogue, err := fingerprint.New(fingerprint.Config{Memory: fingerprint.LeastMemory})
	if err != nil {
		t.Fatal(err)
	}
	c := &chain{t: t, sender: new(sentBy)}
	c.module = &Module{Catalogue: catalogue, Authenticates: true}
	c.module.Sketched = func(_ *filter.Session, _ *filter.Envelope, s *fingerprint.Sketch) { c.last = s }
	if c.Chain, err = filter.New(filter.Entry{Module: filter.Content{}}, filter.Entry{Module: links.Module{}}, c.module.Entry(),
		filter.Entry{Module: c.sender}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Wait(context.Background()); err != nil {
			t.Error(err)
		}
		_ = catalogue.Close()
	})
	return c
}

// send sends a message in pieces of the given size, and returns the module's findings. The message
// is then delivered.
func (c *chain) send(domain, message string, size int) []string {
	c.t.Helper()
	c.sender.domain = domain
	visit := c.Visit()
	defer visit.Close()
	visit.Connect(c.t.Context(), filter.Session{})
	from, err := wire.ParsePath("ann@" + domain)
	if domain != "" && err != nil {
		c.t.Fatal(err)
	}
	run := visit.Begin(c.t.Context(), filter.Envelope{From: from, Size: -1})
	defer run.Close()
	run.Open(nil)
	for b := []byte(message); len(b) > 0; {
		n := min(size, len(b))
		run.Write(slices.Clone(b[:n]))
		b = b[n:]
	}
	findings := slices.DeleteFunc(run.Finish(c.t.Context()), func(f policy.Finding) bool { return f.Module != module })
	run.Ended(filter.Outcome{Verdict: "delivered", Findings: findings})
	var rules []string
	for _, f := range findings {
		rules = append(rules, strings.TrimPrefix(f.Rule, module+"."))
		if want := c.last.ID().String(); f.Rule == ruleCampaign && (len(f.Detail) != len(want) || f.Force != policy.Reject) {
			c.t.Errorf("finding %+v", f)
		}
	}
	return rules
}

const text = "Dear customer, we have noticed that somebody else tried to use your account from another country last night. " +
	"For your own safety it has been limited, and you have to confirm who you are within one day. Please follow the address below " +
	"and enter all that is asked for there, or the account will be closed for good and whatever lies in it is lost."

func plain(text string) string {
	return "From: a@x.test\r\nContent-Type: text/plain\r\n\r\n" + text + "\r\n"
}

func (c *chain) report(message string, state fingerprint.State, facts fingerprint.Facts) {
	c.send("", message, len(message))
	c.module.Catalogue.Set(c.last.ID(), c.last, state, facts)
}

func TestCampaign(t *testing.T) {
	c := newChain(t)
	c.report(plain(text+" http://www.bad.test/login"), fingerprint.Refuse, fingerprint.Facts{Operator: true})
	html := "From: a@x.test\r\nContent-Type: text/html\r\nContent-Transfer-Encoding: base64\r\n\r\n" +
		base64.StdEncoding.EncodeToString([]byte("<p>"+strings.ReplaceAll(text, " ", " <b></b>")+"</p><a href='http://y.test/'>here</a>")) + "\r\n"
	quoted := "> " + strings.ReplaceAll(text, ". ", ".\r\n> ")
	forwarded := "From: a@x.test\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\n\r\nIs this true?\r\n--b\r\n" +
		"Content-Type: message/rfc822\r\n\r\n" + plain(text) + "--b--\r\n"
	for _, m := range []struct {
		name, message string
		want          []string
	}{
		{"the same", plain(text), []string{"campaign"}},
		{"as HTML", html, []string{"campaign"}},
		{"in part", plain(text[:len(text)/3]), []string{"similar"}},
		{"the same link", plain("Look at http://www.bad.test/login"), []string{"link"}},
		{"a reply", plain("Is this true?\r\n" + quoted), nil},
		{"forwarded as it came", forwarded, nil},
		{"another", plain("Shall we have lunch together on Monday, or rather on Tuesday?"), nil},
	} {
		for _, size := range []int{len(m.message), 1, 7} {
			if got := c.send("", m.message, size); !slices.Equal(got, m.want) {
				t.Errorf("%s, in pieces of %d: %v, want %v", m.name, size, got, m.want)
			}
		}
	}
}

// TestPictures checks that a company's own mail is not refused because reported phishing has its
// logo. A message that only consists of a picture is recognised by that.
func TestPictures(t *testing.T) {
	with := func(text, kind, octets string) string {
		return "From: a@x.test\r\nContent-Type: multipart/related; boundary=b\r\n\r\n--b\r\n\r\n" + text + "\r\n--b\r\nContent-Type: " + kind +
			"\r\nContent-Transfer-Encoding: base64\r\n\r\n" + base64.StdEncoding.EncodeToString([]byte(octets+strings.Repeat("x", 100))) + "\r\n--b--\r\n"
	}
	const png, pdf, svg = "\x89PNG\r\n\x1a\n", "%PDF-1.4\n", "<svg xmlns='http://www.w3.org/2000/svg'>"
	const other = "Hello Bob, here is what we have talked about on the phone yesterday. Have a nice evening."
	for _, m := range []struct {
		name, reported, message string
		want                    []string
	}{
		{"a logo", with(text, "image/png", png), with(other, "image/png", png), nil},
		{"a file", with(text, "application/pdf", pdf), with(other, "application/pdf", pdf), []string{"campaign"}},
		{"a file called a picture", with(text, "image/png", pdf), with(other, "image/png", pdf), []string{"campaign"}},
		{"a page", with(text, "image/svg+xml\r\nContent-Disposition: attachment", svg), with(other, "image/svg+xml\r\nContent-Disposition: attachment", svg), []string{"campaign"}},
		{"a picture alone", with("", "image/png", png), with("Hi!", "image/png", png), []string{"campaign"}},
	} {
		c := newChain(t)
		c.report(m.reported, fingerprint.Refuse, fingerprint.Facts{Operator: true})
		if got := c.send("", m.message, 100); !slices.Equal(got, m.want) {
			t.Errorf("%s: %v, want %v", m.name, got, m.want)
		}
	}
}

func TestStates(t *testing.T) {
	for _, s := range []struct {
		state fingerprint.State
		want  []string
	}{
		{fingerprint.None, nil}, {fingerprint.Score, []string{"similar"}}, {fingerprint.Disputed, []string{"similar"}}, {fingerprint.Refuse, []string{"campaign"}},
	} {
		c := newChain(t)
		c.report(plain(text), s.state, fingerprint.Facts{Operator: true})
		if got := c.send("x.test", plain(text), 100); !slices.Equal(got, s.want) {
			t.Errorf("%v: %v, want %v", s.state, got, s.want)
		}
	}
}

// The owner of a text may send it. Copies from other senders are found.
func TestOwner(t *testing.T) {
	c := newChain(t)
	seed := fingerprint.Seed{} // that of the catalogue
	c.report(plain(text), fingerprint.Refuse, fingerprint.Facts{Owner: seed.Owner("shop.test")})
	for domain, want := range map[string][]string{"news.shop.test": nil, "other.test": {"similar"}, "": {"similar"}} {
		if got := c.send(domain, plain(text), 100); !slices.Equal(got, want) {
			t.Errorf("from %q: %v, want %v", domain, got, want)
		}
	}
	c.report(plain(text), fingerprint.Refuse, fingerprint.Facts{Owner: seed.Owner("shop.test"), Operator: true})
	if got := c.send("shop.test", plain(text), 100); !slices.Equal(got, []string{"campaign"}) {
		t.Errorf("an operator wants none of it: %v", got)
	}
}

// A link that spam had first stops counting once good mail of eight domains has had it.
func TestPopularLink(t *testing.T) {
	c := newChain(t)
	spam := plain(text + " https://www.bad.test/login https://maps.popular.test/us")
	c.report(spam, fingerprint.Refuse, fingerprint.Facts{Operator: true})
	letters := 0
	want := func(author, link string, want ...string) {
		t.Helper()
		letters++
		letter := strings.Replace(plain(fmt.Sprintf("Look at https://%s/%s", link, strings.Repeat("x", letters))), "a@x.test", author, 1)
		if got := c.send(policy.DomainOf(author), letter, 100); !slices.Equal(got, want) {
			t.Errorf("letter %d, from %s with %s: %v, want %v", letters, author, link, got, want)
		}
	}
	for n := range 9 { // these count as two domains
		want(fmt.Sprintf("user%d@gmail.com", n), "popular.test", "link")
		want(fmt.Sprintf("a@host%d.firm.test", n), "popular.test", "link")
	}
	for n := range 6 {
		want(fmt.Sprintf("a@firm%d.test", n), "popular.test", "link")
	}
	want("a@ninth.test", "popular.test")
	want("a@ninth.test", "bad.test", "link")
	c.report(spam, fingerprint.Refuse, fingerprint.Facts{Operator: true})
	want("a@tenth.test", "popular.test")
}

// Delivered mail is learned if its sender is authenticated.
func TestLearning(t *testing.T) {
	c := newChain(t)
	for _, domain := range []string{"", "a.test", "b.a.test", "gmail.com"} {
		c.send(domain, strings.Replace(plain(text), "x.test", cmp.Or(domain, "x.test"), 1), 100)
	}
	if n := c.module.Catalogue.Good.Messages(); n != 3 {
		t.Errorf("%d messages learned, want 3", n)
	}
	c.report(plain(text), fingerprint.Refuse, fingerprint.Facts{Operator: true})
	for _, domain := range []string{"d.test", "e.test"} { // a copy teaches nothing, even if it is delivered
		if got := c.send(domain, plain(text+" Thank you."), 100); !slices.Equal(got, []string{"campaign"}) {
			t.Errorf("two senders have it: %v", got)
		}
	}
	c.module.Catalogue.Good.Add(c.last, "e.test")
	if got := c.send("f.test", plain(text+" Thank you."), 100); got != nil {
		t.Errorf("everybody has it: %v", got)
	}
	if got := c.send("f.test", plain(text), 100); !slices.Equal(got, []string{"campaign"}) {
		t.Errorf("an operator has reported this very text: %v", got)
	}
	n := 0
	c.module.sketches.Range(func(any, any) bool { n++; return true })
	if n > 0 {
		t.Errorf("%d sketches are kept for nothing", n)
	}
}

// An allow entry lifts the tag for a sender's own text, unless it might match a reverse-path that the sender has made up.
func TestReportedTextOfAnAllowedSender(t *testing.T) {
	c := newChain(t)
	c.module.Refuses = func(fingerprint.ID, string) bool { return true }
	c.module.Objects = func(fingerprint.ID, string, string) bool { return true }
	for _, m := range []struct {
		owner, from, path string
		want              policy.Class
	}{
		{"shop.test", "news@shop.test", "bounce@mail.shop.test", policy.Sender},
		{"shop.test", "news@shop.test", "news@bank.test", policy.Plain},
		{"eve@gmail.com", "eve@gmail.com", "eve@gmail.com", policy.Sender},
		{"eve@gmail.com", "eve@gmail.com", "friend@gmail.com", policy.Plain},
		{"shop.test", "news@copier.test", "news@copier.test", policy.Plain},
	} {
		c.report(plain(text), fingerprint.Refuse, fingerprint.Facts{Owner: new(fingerprint.Seed).Owner(m.owner)})
		c.sender.domain = policy.DomainOf(m.from)
		path, _ := wire.ParsePath(m.path)
		visit := c.Visit()
		visit.Connect(t.Context(), filter.Session{})
		run := visit.Begin(t.Context(), filter.Envelope{From: path, Size: -1})
		run.Open([]filter.Recipient{{To: wire.PathOf("ann", "y.test")}})
		run.Write([]byte("From: " + m.from + "\r\n\r\n" + text + "\r\n"))
		run.Finish(t.Context())
		if got := run.AboutRecipients()[0]; len(got) != 1 || got[0].Rule != ruleReported || got[0].Class != m.want {
			t.Errorf("%+v: %+v", m, got)
		}
		run.Close()
		visit.Close()
	}
}
