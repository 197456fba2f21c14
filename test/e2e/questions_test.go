//go:build integration

package e2e

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sluice/filter/literal"
	"sluice/test/hostile"
	"sluice/test/smtptest"
)

// A recipe says how an answer of questions.md is tried.
type recipe struct {
	prepare func(*setUpSite)                  // what the question presumes
	follow  func(s *setUpSite, answer string) // nil: followAnswer
	// The fates of hit must match want after the reload, and not before it. Those of spared must not change.
	hit, spared []trialMail
	want        string
}

const (
	sales      = "sales@example.test" // "the mailbox" of an answer
	virus      = "\r\n" + smtptest.VirusMark + "-bad\r\n"
	newsletter = "List-Unsubscribe: <mailto:leave@partner.test>\r\n\r\nThe meeting is on Monday.\r\n"
)

func presume(settings string) func(*setUpSite) { return func(s *setUpSite) { s.merge(settings) } }

func addClamd(s *setUpSite) {
	s.merge(fmt.Sprintf("antivirus: {engines: [{name: clamav, address: %q}]}", smtptest.StartClamd(s.t, literal.EICAR(), "").Addr))
}

// listRecipes returns the recipes by the beginning of their question.
func listRecipes() map[string]recipe {
	type mails = []trialMail
	ordinary := mails{{}}
	program := takeContent(hostile.Attach("prices.js", []byte("var a = 1;")))
	large := "\r\n" + strings.Repeat("The meeting is on Monday, in the large room.\r\n", 110_000)
	return map[string]recipe{
		"block a top-level":         {hit: mails{{from: "a@shop.xyz"}}, want: `^550 .*list.block`, spared: ordinary},
		"block by subject":          {follow: followExample, hit: mails{{subject: "Your Lottery"}}, want: `^550 .*lottery`, spared: ordinary},
		"block senders by wildcard": {hit: mails{{from: "promo7@partner.test"}}, want: `^550 .*promo`, spared: mails{{from: "nopromo@partner.test"}}},
		"tag all newsletters": {
			prepare: presume("allow: [news@other.test]"),
			hit:     mails{{content: newsletter}}, want: `^junk`, spared: mails{{}, {from: "news@other.test", content: newsletter}},
		},
		"reject encrypted": {
			hit: mails{{content: findEncrypted("zip")}, {content: findEncrypted("PDF")}}, want: `^550 .*encrypted`,
			spared: mails{{content: takeContent(hostile.Attach("notes.txt", []byte("Monday")))}},
		},
		"reject mail that fails SPF":  {hit: mails{{client: "192.0.2.200"}}, want: `^550 .*spf_fail`, spared: ordinary},
		"reject senders whose domain": {hit: mails{{from: "a@nowhere.test"}}, want: `^550 .*no_domain`, spared: ordinary},
		"reject mail that spoofs": {
			hit: mails{{from: "it@example.test"}, {author: "it@example.test"}}, want: `^550 .*auth.own_`,
			spared: mails{{}, {from: "it@example.test", client: "192.0.2.80"}, {author: "it@example.test", content: "List-Id: <talk.partner.test>\r\n" + newsletter}},
		},
		"reject all mail to one": {hit: mails{{to: sales}}, want: `^550 .*closed`, spared: ordinary},
		"let only whitelisted": {
			prepare: presume("mailboxes: {" + sales + ": {allow: [kim@other.test]}}"),
			hit:     mails{{to: sales}}, want: `^550 .*only`, spared: mails{{}, {from: "kim@other.test", to: sales}},
		},
		"silently discard": {prepare: presume("block: [other.test]"), hit: mails{{from: "a@other.test"}}, want: `^discarded`, spared: ordinary},
		"change the text":  {prepare: presume("block: [other.test]"), hit: mails{{from: "a@other.test"}}, want: `^550 .*Please call us; see`, spared: ordinary},

		"exempt one recipient":      {follow: followExample, hit: mails{{client: "192.0.2.77", to: sales}}, want: `^inbox`, spared: mails{{client: "192.0.2.77"}}},
		"exempt one sending server": {hit: mails{{client: "192.0.2.77"}}, want: `^inbox`, spared: mails{{client: "192.0.2.78"}}},
		"stop using one DNS": {
			follow: func(s *setUpSite, answer string) { delete(s.settings, listSpans(answer)[0]) },
			hit:    mails{{client: "192.0.2.77"}}, want: `^inbox`, spared: mails{{subject: "bargain"}},
		},
		"turn off one rule": {
			prepare: presume("rules: {headers.no_date: {action: reject}}"),
			hit:     mails{{from: "form@example.test", client: "192.0.2.80", isUndated: true}}, want: `^inbox`,
			spared: mails{{isUndated: true}, {from: "form@example.test", isUndated: true}},
		},
		"let good mail through that ClamAV": {
			prepare: addClamd,
			hit:     mails{{content: virus}}, want: `^inbox`, spared: mails{{from: "kim@partner.test", content: virus}, {content: program}},
		},
		"let one sender address skip": {
			prepare: presume("greylist: {delay: 30m}"),
			hit:     mails{{subject: "bargain", triesOnce: true}}, want: `^junk`, spared: mails{{from: "kim@partner.test", subject: "bargain", triesOnce: true}},
		},
		"turn off spam filtering": {
			hit: mails{{to: sales, subject: "jackpot", triesOnce: true}}, want: `^inbox`, spared: mails{{subject: "jackpot"}, {to: sales, content: program}},
		},
		"turn off all filtering": {hit: mails{{to: sales, subject: "jackpot"}, {to: sales, content: program}}, want: `^inbox`, spared: mails{{subject: "jackpot"}}},
		"lower the score":        {hit: mails{{subject: "Ticket 7: bargain"}}, want: `^inbox`, spared: mails{{subject: "bargain"}}},

		"only tag spam":           {hit: mails{{subject: "jackpot"}}, want: `^junk`, spared: ordinary},
		"quarantine high-scoring": {hit: mails{{subject: "jackpot"}}, want: `^quarantined`, spared: mails{{}, {subject: "bargain"}}},
		"quarantine viruses": {
			prepare: addClamd,
			follow:  func(s *setUpSite, _ string) { s.merge(guideBlocks(s.t, "scanners.md", "## Quarantine viruses")[0]) },
			hit:     mails{{content: virus}}, want: `^quarantined`, spared: mails{{}, {content: program}},
		},
		"quarantine banned": {hit: mails{{content: program}}, want: `^quarantined`, spared: ordinary},

		"deliver each domain": {hit: mails{{to: "a@shop.test"}}, want: `^inbox .* other server`, spared: ordinary},
		"accept mail for all subdomains": {
			follow: func(s *setUpSite, answer string) { s.mergeIntoRoute("domains: [" + listSpans(answer)[0] + "]") },
			hit:    mails{{to: "a@lab.example.test"}}, want: `^inbox`, spared: mails{{}, {to: "a@myexample.test"}},
		},
		"fail over":                {follow: followFailover, hit: ordinary, want: `^inbox .* other server`, spared: mails{{subject: "jackpot"}}},
		"redirect certain mail":    {hit: mails{{subject: "Your invoice"}}, want: `^inbox of bills@`, spared: ordinary},
		"change the maximum":       {hit: mails{{size: 90 << 20}}, want: `^inbox`, spared: mails{{size: 110 << 20}}},
		"limit the message size":   {hit: mails{{to: sales, content: large}}, want: `^550 .*big`, spared: mails{{to: sales}, {content: large}}},
		"require TLS for incoming": {hit: mails{{isPlain: true}}, want: `^550 .*tls`, spared: ordinary},
	}
}

// untried has the answers with a setting that does not change what happens to incoming mail.
var untried = []string{
	"move spam to the Junk", "send a mailbox's quarantine notices", "turn digests off", "keep quarantined mail longer",
	"enforce TLS to a partner", "see real addresses", "see subjects", "count messages per mailbox", "change the sender of digests", "send only by IPv4",
}

// The answers of questions.md do what they say in the file that setup writes.
func TestRecipesOfQuestions(t *testing.T) {
	smtptest.Unraced(t, "it tries a document")
	t.Parallel()
	recipes := listRecipes()
	for _, row := range regexp.MustCompile(`(?m)^\| (.*\?) \| (.*) \|$`).FindAllStringSubmatch(page(t, "../../docs/questions.md"), -1) {
		question, answer, names := row[1], row[2], slices.Collect(maps.Keys(recipes))
		begins := func(name string) bool { return strings.HasPrefix(question, name) }
		if i := slices.IndexFunc(names, begins); i >= 0 {
			r := recipes[names[i]]
			delete(recipes, names[i])
			t.Run(names[i], func(t *testing.T) { r.try(t, answer) })
		} else if slices.ContainsFunc(listSpans(answer), isSetting) && !slices.ContainsFunc(untried, begins) {
			t.Errorf("no recipe tries %q", question)
		}
	}
	for name := range recipes {
		t.Errorf("no question begins with %q", name)
	}
}

// fateKind matches the part of a fate that has no id and no score.
var fateKind = regexp.MustCompile(`^\d+ \S+( \[.*?\])?|^[^;]*`)

func (r recipe) try(t *testing.T, answer string) {
	t.Parallel()
	s, want := newSetUpSite(t), regexp.MustCompile(r.want)
	if r.prepare != nil {
		r.prepare(s)
	}
	s.start()
	for i, m := range r.hit {
		if got := s.send(m); want.MatchString(got) {
			t.Errorf("hit %d needs no recipe: %s", i, got)
		}
	}
	var before []string
	for _, m := range r.spared {
		before = append(before, s.send(m))
	}
	usual := s.reload()
	if r.follow == nil {
		r.follow = followAnswer
	}
	r.follow(s, answer)
	said := s.reload()
	if hasRemark := strings.Count(said, "\n") > strings.Count(usual, "\n"); hasRemark != strings.Contains(answer, "reload warns") {
		t.Errorf("the answer does not say what the reload does:\n%s", said)
	}
	for i, m := range r.hit {
		if got := s.send(m); !want.MatchString(got) {
			t.Errorf("hit %d: %s; want %s", i, got, want)
		}
	}
	for i, m := range r.spared {
		if got := s.send(m); fateKind.FindString(got) != fateKind.FindString(before[i]) {
			t.Errorf("spared %d: %s; without the recipe: %s", i, got, before[i])
		}
	}
}

// followAnswer puts each setting of an answer where the page's introduction says.
func followAnswer(s *setUpSite, answer string) {
	for _, setting := range listSettings(s, answer) {
		switch {
		case strings.HasPrefix(answer, "For the mailbox"):
			s.merge("mailboxes: {" + sales + ": {" + setting + "}}")
		case strings.HasPrefix(answer, "Replace"):
			maps.Copy(s.settings, s.parse(setting).(map[string]any))
		case strings.Contains(setting, "servers:"):
			s.merge("routes: [" + setting + "]")
		case strings.Contains(setting, "when:"):
			s.merge("user_rules: [" + setting + "]")
		default:
			s.merge(setting)
		}
	}
}

func followExample(s *setUpSite, _ string) {
	s.merge(guideBlocks(s.t, "questions.md", "# Common questions")[0])
}

// followFailover adds the second server, which must get no mail until the first one stops.
func followFailover(s *setUpSite, answer string) {
	for _, setting := range listSettings(s, answer) {
		s.mergeIntoRoute("servers: [" + setting + "]")
	}
	s.reload()
	for range 10 {
		if got := s.send(trialMail{}); !strings.Contains(got, "first server") {
			s.t.Fatalf("while the first server works: %s", got)
		}
	}
	s.stopFirst()
}

func listSpans(answer string) (spans []string) {
	for _, m := range regexp.MustCompile("``(.+?)``|`(.+?)`").FindAllStringSubmatch(answer, -1) {
		spans = append(spans, m[1]+m[2])
	}
	return spans
}

func isSetting(span string) bool { return strings.Contains(span, ": ") }

// listSettings returns the settings in an answer. Any server that they name becomes the site's other one.
func listSettings(s *setUpSite, answer string) []string {
	answer = regexp.MustCompile(`address: ".*?"`).ReplaceAllString(answer, fmt.Sprintf("address: %q", s.other.Addr()))
	return slices.DeleteFunc(listSpans(answer), func(span string) bool { return !isSetting(span) })
}

// takeContent returns a message without the header fields that precede those of MIME.
func takeContent(message []byte) string {
	_, rest, _ := strings.Cut(string(message), "Content-Type:")
	return "MIME-Version: 1.0\r\nContent-Type:" + rest
}

func findEncrypted(name string) string {
	all := hostile.Cases()
	return takeContent(all[slices.IndexFunc(all, func(c hostile.Case) bool {
		return c.Name == name && len(c.Want.Rules) == 1 && strings.HasPrefix(c.Want.Rules[0], "encrypted.")
	})].Message)
}
