package traits_test

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/filter/headers"
	"sluice/filter/links"
	"sluice/filter/sender"
	"sluice/mail/wire"
)

// An authenticator is a module for which SPF or DKIM passes for some domains.
type authenticator struct {
	domains []string
	author  string
	channel *filter.Channel
}

func (authenticator) Name() string { return "auth" }
func (authenticator) Write([]byte) {}
func (authenticator) Close()       {}

func (a authenticator) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	a.channel = ch
	return a
}

func (a authenticator) Finish(context.Context) error {
	facts := sender.Facts{From: [][]byte{[]byte(a.author)}}
	for _, domain := range a.domains {
		i := filter.Identity{Method: "dkim", Result: "pass", Domain: domain, Authenticates: true}
		facts.Identities = append(facts.Identities, i)
		filter.Identities.Publish(a.channel, i)
	}
	from := sender.Identify(facts)
	sender.Found.Publish(a.channel, from)
	if from.Name == "known.test" {
		sender.Placed.Publish(a.channel, sender.Placing{Sender: from, Standing: sender.Familiar})
	}
	return nil
}

// score returns the points of each rule for a message. With nil domains nothing authenticates mail.
func score(t *testing.T, message string, domains []string) map[string]float64 {
	points, _ := scoreWithRest(t, message, domains)
	return points
}

// scoreWithRest is score, and also returns the points that the limit has withheld.
func scoreWithRest(t *testing.T, message string, domains []string) (points map[string]float64, withheld float64) {
	checks := domains != nil
	entries := []filter.Entry{{Module: filter.Content{}}, {Module: headers.Module{Authenticates: checks}}, {Module: links.Module{Authenticates: checks}}}
	if checks {
		author, _, _ := strings.Cut(strings.TrimPrefix(message, "From: "), "\n")
		entries = append(entries, filter.Entry{Module: authenticator{domains: domains, author: author}})
	}
	chain, err := filter.New(entries...)
	if err != nil {
		t.Fatal(err)
	}
	visit := chain.Visit()
	defer visit.Close()
	var envelope filter.Envelope
	if _, rest, found := strings.Cut(message, "\nReturn-Path: <"); found {
		path, _, _ := strings.Cut(rest, ">")
		if envelope.From, err = wire.ParsePath(path); err != nil {
			t.Fatal(err)
		}
	}
	run := visit.Begin(t.Context(), envelope)
	defer run.Close()
	run.Open(nil)
	if !strings.Contains(message, "\nMessage-ID:") {
		message = "Message-ID: <1@x.test>\n" + message
	}
	run.Write([]byte(strings.ReplaceAll("MIME-Version: 1.0\n"+message, "\n", "\r\n")))
	points = map[string]float64{}
	for _, f := range run.Finish(t.Context()) {
		withheld += f.Withheld
		if f.Rule != "headers.no_date" {
			points[f.Rule] += f.Score
		}
	}
	return points, withheld
}

func TestTemplate(t *testing.T) {
	const message = `From: app@x.test
To: bob@y.test
Subject: Your order
Content-Type: multipart/alternative; boundary=b

--b
Content-Type: text/html

<a href="https://click.service.test/1">Your order</a> <a href="https://social.test/">Follow us</a>
--b--
`
	limited := map[string]float64{"headers.html_only": 1.2, "headers.lone_page": 0.4, "links.elsewhere": 0}
	full := map[string]float64{"headers.html_only": 1.2, "headers.lone_page": 1, "links.elsewhere": 1.6}
	for name, c := range map[string]struct {
		domains []string
		want    map[string]float64
	}{
		"not checked":            {nil, limited},
		"author":                 {[]string{"mail.x.test"}, limited},
		"nobody":                 {[]string{}, full},
		"only the service":       {[]string{"service.test"}, full},
		"author and the service": {[]string{"x.test", "bounce.service.test"}, map[string]float64{"headers.html_only": 1.2, "headers.lone_page": 0.4}},
	} {
		if got := score(t, message, c.domains); !maps.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

// A service that counts clicks without https does not count against an authenticated author.
func TestPlainLinkElsewhere(t *testing.T) {
	const message = "From: app@x.test\nContent-Type: text/html\n\n<a href=\"http://click.service.test/1\">Sign in</a>\n"
	if got := score(t, message, []string{"x.test"}); got["links.plain"] != 0 {
		t.Errorf("authenticated: %v", got)
	}
	if got := score(t, message, []string{}); got["links.plain"] != 2.2 {
		t.Errorf("not authenticated: %v", got)
	}
}

// The traits of both modules have one limit, also those that wait for authentication.
func TestLimit(t *testing.T) {
	message := `From: "Netflix," <a@x7.web.app>
To: bob@y.test
Subject: For bob@y.test
Content-Type: multipart/digest; boundary=b

--b
Content-Type: text/html

<p hidden style="display:none">` + strings.Repeat("word\n", 100) + `</p><a href="http://x8.web.app/#bob@y.test">Open</a>
--b--
`
	for _, domains := range [][]string{nil, {}} {
		points, withheld := scoreWithRest(t, message, domains)
		sum := 0.0
		for _, n := range points {
			sum += n
		}
		if sum != 13 || len(points) < 11 || withheld <= 0 {
			t.Errorf("%v points and %v withheld, want %v: %v", sum, withheld, 13, points)
		}
	}
}

// The texts are invented.
func TestWhoIsSpared(t *testing.T) {
	const (
		to      = "To: bob@y.test\nSubject: News\n"
		leave   = "List-Unsubscribe: <mailto:leave@x.test>\n"
		list    = "List-Id: <all.list.test>\n"
		page    = "Content-Type: text/html\n\n<a href=\"https://z.test/1\">Read on</a>\n"
		heir    = "\nDear friend, the barrister says that you are next of kin to an unclaimed inheritance. Kindly reply.\n"
		offer   = "\nWe offer free samples at the best price.\n"
		invited = "To: bob@y.test\nSubject: Invitation: Lunch (bob@y.test)\nContent-Type: multipart/mixed; boundary=b\n\n" +
			"--b\nContent-Type: text/html\n\n<a href=\"https://calendar.test/yes?bob@y.test\">Yes</a>\n--b\nContent-Type: text/"
		event = "\n\nBEGIN:VEVENT\nSUMMARY:Lunch\nEND:VEVENT\n--b--\n"
	)
	for name, c := range map[string]struct{ from, rest, domains, want string }{
		"a newsletter":               {"app@x.test", to + leave + page, "x.test", ""},
		"nobody answers for it":      {"app@x.test", to + leave + page, "", "headers.html_only links.lone"},
		"its subject":                {"app@x.test", "To: bob@y.test\nSubject: For bob@y.test\n" + leave + "\nText\n", "", "headers.subject_to"},
		"a list":                     {"ann@gmail.com", "Subject: News\nBcc:\n" + list + "\nText\n", "gmail.com list.test", ""},
		"freemail runs no list":      {"ann@gmail.com", "Subject: News\nBcc:\n" + list + "\nText\n", "gmail.com", "headers.free_blind"},
		"a stranger's words":         {"app@x.test", to + heir, "x.test", "text.scam text.stock"},
		"a known sender's words":     {"app@known.test", to + heir, "known.test", "text.scam"},
		"a stranger's reply":         {"app@x.test", to + "References: <1@y.test>\n" + heir, "x.test", "text.scam text.stock"},
		"a known sender's reply":     {"app@known.test", to + "References: <1@y.test>\n" + heir, "known.test", ""},
		"a newsletter's offer":       {"app@x.test", to + leave + offer, "x.test", ""},
		"an offer that nobody signs": {"app@x.test", to + leave + offer, "", "text.sales"},
		"a newsletter's inheritance": {"app@x.test", to + leave + heir, "x.test", "text.scam text.stock"},
		"an opener":                  {"app@x.test", to + "Reply-To: cy@z.test\n\nI have news. Get back to me.\n", "x.test", "headers.reply_only headers.reply_other text.opener"},
		"an everyday letter":         {"ann@gmail.com", "Subject: Party\n\nHow are you today? We meet at six. Get back to me.\n", "gmail.com", "headers.free_blind text.opener"},
		"an invitation":              {"cy@x.test", invited + "calendar" + event, "calendar.test", ""},
		"one that nobody signs":      {"cy@x.test", invited + "calendar" + event, "", "links.lone"},
		"only the same subject":      {"cy@x.test", invited + "plain" + event, "calendar.test", "headers.subject_to links.lone links.recipient"},
	} {
		points := score(t, "From: "+c.from+"\n"+c.rest, append([]string{}, strings.Fields(c.domains)...))
		if got := strings.Join(slices.Sorted(maps.Keys(points)), " "); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}
