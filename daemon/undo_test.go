package daemon

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sluice/filter/reports/reported"
	"sluice/test/smtptest"
)

// A podPair is two programs that gossip. While it probes, their servers defer all mail, so that nothing is learned from it.
type podPair struct {
	t       *testing.T
	pods    [2]*smartHost
	probing atomic.Bool
	sent    int
}

func startPodPair(t *testing.T) *podPair {
	p, server := &podPair{t: t}, &smtptest.Server{}
	server.Hook = func(c smtptest.Command) (a smtptest.Answer) {
		if c.Verb == "." && p.probing.Load() {
			a.Reply = "451 4.3.0 Not now"
		}
		return a
	}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	free := smtptest.FreeAddrs(t, 4) // a pod also uses the port after its own
	for i := range p.pods {
		p.pods[i] = startHostWith(t, func(dns, _ string) string {
			return fmt.Sprintf(`hostname: mx.school.test
admin: {address: "127.0.0.1:0"}
listeners: [{name: in, address: "127.0.0.1:0"}]
dns: {servers: [%q], timeout: 1m}
shutdown: {delay: 0s}
auth: {exempt: [127.0.2.9/32]}
greylist: off
learned: {known_after: 0s, online: false}
rules: {learned.starter: {off: true}}
thresholds: {tag: 30, reject: 90}
routes: [{domains: [school.test, firm.test], servers: [{address: %q}], tls: none}]
cluster: {secret: 0123456789abcdef0123456789abcdef, address: %q, peers: [%q, %q]}
`, dns, server.Addr(), free[2*i], free[0], free[2])
		})
		const spf = ` IN TXT "v=spf1 ip4:127.3.0.0/16 -all"`
		p.pods[i].remote = server
		p.pods[i].dns.Set(t, "bank.test."+spf, "shop.test."+spf, "pest.test."+spf)
	}
	smtptest.Await(t, smtptest.Patience, "two pods", func() bool { return len(p.pods[0].pod.Members())+len(p.pods[1].pod.Members()) == 4 })
	return p
}

// A pairLetter is the text with a number, from news@ at a domain, as it arrives at one of the pods.
type pairLetter struct {
	pod      int
	from, to string
	text     uint64
}

// send returns how badly a letter fares, and the rules that it has met. Both leave out reputation, which pods count late.
func (p *podPair) send(l pairLetter) (weight float64, rules []string) {
	p.sent++
	h, message := p.pods[l.pod], fmt.Sprintf("From: news@%s\r\nTo: %s\r\nDate: %s\r\nSubject: Notice\r\nMessage-ID: <%d@far.test>\r\n\r\n", l.from, l.to, consultDate, p.sent)
	for i, random := 0, rand.New(rand.NewPCG(l.text, 0)); i < 60; i++ {
		message += fmt.Sprintf("w%c%c%c\r\n", 'a'+random.IntN(26), 'a'+random.IntN(26), 'a'+random.IntN(26))
	}
	logged, line := len(h.output.String()), ""
	h.sendFrom(fmt.Sprintf("127.3.%d.1", p.sent%200), "in", "news@"+l.from, l.to, message) // one address would look like a balancer
	smtptest.Await(p.t, smtptest.Patience, "its line", func() (found bool) {
		_, line, found = strings.Cut(h.output.String()[logged:], `"msg":"message"`)
		return found
	})
	var got struct {
		Rules []struct {
			Rule  string
			Score float64
		}
	}
	if err := json.NewDecoder(strings.NewReader(`{"":0` + line)).Decode(&got); err != nil {
		p.t.Fatal(err)
	}
	for _, f := range got.Rules {
		if !strings.HasPrefix(f.Rule, "reputation.") {
			rules = append(rules, f.Rule)
			weight += f.Score
		}
	}
	slices.Sort(rules)
	switch {
	case slices.Contains(rules, "fuzzy.campaign"):
		return 200, rules
	case slices.ContainsFunc(rules, func(r string) bool { return slices.Contains(pairTags, r) }):
		return 100, rules
	}
	return weight, rules
}

var pairTags = []string{reported.RuleCopy, reported.RuleSender, reported.RuleStaff, "fuzzy.reported"}

func (p *podPair) probe(letters []pairLetter) (weights []float64, rules [][]string) {
	p.probing.Store(true)
	defer p.probing.Store(false)
	for _, l := range letters {
		w, r := p.send(l)
		weights, rules = append(weights, w), append(rules, r)
	}
	return weights, rules
}

// listReports returns the ids of the reports in force, once both pods have the same votes and records.
func (p *podPair) listReports() (ids []string) {
	smtptest.Await(p.t, smtptest.Patience, "the same reports at both pods", func() bool {
		var values [2][]string
		for i, h := range p.pods {
			for _, value := range h.pod.All(17) {
				values[i] = append(values[i], string(value))
			}
			slices.Sort(values[i])
		}
		return slices.Equal(values[0], values[1])
	})
	for _, h := range p.pods {
		h.reports.desk.Renew()
	}
	for _, r := range p.pods[0].pod.reports.List(reported.Scope{All: true}, nil, 100) {
		ids = append(ids, r.ID)
	}
	return ids
}

// Reports and undos at random on two running pods, with good mail before and between them. A twin site gets the same
// good mail, and at the end the reports that have lasted.
func TestUndoneReportsOnTwoPods(t *testing.T) {
	smtptest.Slow(t)
	site, twin := startPodPair(t), startPodPair(t)
	people := []string{annAtSchool, bobAtSchool, evaAtFirm}
	met := map[string]bool{}
	for seed := range uint64(3) {
		random, letter, wave := rand.New(rand.NewPCG(seed, 64)), 100*seed, 100*seed+1
		var letters []pairLetter
		for _, from := range []string{"bank.test", "shop.test"} {
			for i, to := range people {
				letters = append(letters, pairLetter{i % 2, from, to, letter}, pairLetter{(i + 1) % 2, from, to, wave})
			}
		}
		// The bank has sent its letter often, and three senders the wave. Copies of all are kept for reports.
		copies := map[*podPair]map[pairLetter]string{site: {}, twin: {}}
		for p, kept := range copies {
			for pod := range 2 {
				for _, from := range []string{"pest.test", "shop.test", "bank.test"} {
					p.send(pairLetter{pod, "bank.test", annAtSchool, letter})
					p.send(pairLetter{pod, from, evaAtFirm, wave})
				}
			}
			for _, l := range letters {
				p.send(l)
				kept[l] = string(p.pods[0].last())
			}
		}
		report := func(p *podPair, l pairLetter, query string) (done Reported) {
			out := httptest.NewRecorder()
			p.pods[random.IntN(2)].reports.serveReport(out, httptest.NewRequest("POST", "/-/reports?"+query, strings.NewReader(copies[p][l])))
			if json.Unmarshal(out.Body.Bytes(), &done) != nil {
				t.Fatal(out.Body)
			}
			p.listReports()
			return done
		}
		type made struct {
			id, query string
			letter    pairLetter
		}
		var all []made
		before, _ := site.probe(letters)
		for step := range uint64(10) {
			l, as := letters[random.IntN(len(letters))], []string{"spam", "spam", "ham"}[random.IntN(3)]
			query := "as=" + as + []string{"&by=" + l.to, "&by=" + l.to, "&gentle=true", ""}[random.IntN(4)]
			if ids := site.listReports(); len(ids) > 0 && random.IntN(3) == 0 {
				if as = ""; site.pods[l.pod].reports.undoReports(t.Context(), ids[random.IntN(len(ids))]) != nil {
					t.Fatal("not undone")
				}
				site.listReports()
			} else {
				began := time.Now().Truncate(time.Microsecond)
				if id := report(site, l, query).ID; !site.pods[0].pod.reports.Get(id).Time.Before(began) { // else it repeats one
					all = append(slices.DeleteFunc(all, func(m made) bool { return m.id == id }), made{id, query, l})
				}
			}
			now, rules := site.probe(letters)
			for i := range now {
				if met[strings.Join(rules[i], " ")] = true; as == "spam" && now[i] < before[i] || as == "ham" && now[i] > before[i] {
					t.Fatalf("seed %d: %s of %v takes %v from %v to %v %v", seed, query, l, letters[i], before[i], now[i], rules[i])
				}
			}
			before = now
			for _, p := range []*podPair{site, twin} {
				p.send(pairLetter{l.pod, "bank.test", l.to, letter + 10 + step})
			}
		}
		lasting := site.listReports()
		for _, m := range all {
			if slices.Contains(lasting, m.id) {
				report(twin, m.letter, m.query)
			}
		}
		for range 2 {
			_, got := site.probe(letters)
			if _, want := twin.probe(letters); !slices.EqualFunc(got, want, slices.Equal) {
				t.Fatalf("seed %d: %v are left of %v\n got %v\nwant %v", seed, lasting, all, got, want)
			}
			for _, p := range []*podPair{site, twin} { // only this shows whether the bank still owns its letter
				report(p, pairLetter{0, "shop.test", annAtSchool, letter}, "as=spam")
			}
		}
		for _, p := range []*podPair{site, twin} {
			p.pods[0].reports.undoReports(t.Context(), p.listReports()...)
			p.listReports()
		}
	}
	for _, rule := range []string{reported.RuleSender, reported.RuleStaff, "fuzzy.campaign", "fuzzy.similar"} {
		if !strings.Contains(fmt.Sprint(met), rule) {
			t.Errorf("no letter has met %s", rule)
		}
	}
}

// Ann and Bob get mail to info@, which Sluice does not know.
func TestMoveCoversTheAddressToWhichItCame(t *testing.T) {
	s := startCorrectedSite(t, "")
	const info, field = "info@school.test", "\nX-Sluice-Junk-For: ann@school.test\r\n"
	first := s.want("", farNews, info, 1)
	first.delivered = "Received: from mail by imap with LMTP\r\n\tfor <ann@school.test>; today\r\nReceived: from mx by mail\r\n\tfor <" + info + ">; today\r\n" +
		strings.Replace(first.delivered, "To: "+info, "To: all@far.test", 1)
	s.move(first, "spam", "ann")
	s.restart()
	for _, c := range []struct {
		from, to string
		text     uint64
		named    bool
	}{{farNews, info, 2, true}, {"a@other.test", info, 1, true}, {"a@other.test", info, 3, false}, {farNews, bobAtSchool, 2, false}} {
		if got := s.want("", c.from, c.to, c.text).delivered; strings.Contains(got, field) != c.named {
			t.Errorf("%+v:\n%s", c, got)
		}
	}
	s.move(first, "ham", "ann")
	s.move(s.want("", farNews, evaAtFirm, 4), "spam", annAtSchool) // another tenant's address
	for _, to := range []string{info, evaAtFirm} {
		if got := s.want("", farNews, to, 4).delivered; strings.Contains(got, "Junk-For") {
			t.Errorf("to %s:\n%s", to, got)
		}
	}
}

func TestByWhichAddressAMessageCame(t *testing.T) {
	s := startCorrectedSite(t, "")
	const info, ours = "info@school.test", "Received: from far by mx (Sluice) with ESMTP id 1"
	const senders = "; today\nX-Original-To: bob@school.test\nReceived: by far (Sluice) for <bob@school.test>; today\nTo: bob@school.test\n\n"
	for _, c := range []struct {
		recipients   []string
		header, want string
	}{
		{[]string{bobAtSchool, annAtSchool}, ours, ""},
		{[]string{info}, ours, info},
		{[]string{bobAtSchool, info}, ours, ""},
		{[]string{bobAtSchool, info}, "X-Original-To: " + info + "\n" + ours, info},
		{[]string{bobAtSchool, info}, "X-Original-To: cleo@school.test\n" + ours, ""},
		{nil, ours, ""},
		{nil, "X-Original-To: head@school.test\n" + ours, ""},
		{nil, "Received: by imap for <ann@school.test>; today\n" + ours + "\n for <" + info + ">", info},
	} {
		if got := findOtherRecipient(s.site, annAtSchool, c.recipients, []byte(c.header+senders)); got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
	blind := s.want("", farNews, annAtSchool, 1)
	blind.delivered = "X-Original-To: bob@school.test\r\n" + strings.Replace(blind.delivered, "To: ann@", "To: bob@", 1)
	s.move(blind, "spam", annAtSchool)
	shared := s.move(s.want("", farNews, info, 2), "spam", annAtSchool)
	for to, want := range map[string]bool{bobAtSchool: false, info: true} {
		if got := s.want("", farNews, to, 3).delivered; strings.Contains(got, annAtSchool) != want {
			t.Errorf("to %s:\n%s", to, got)
		}
	}
	if n := s.pod.reports.CountHits(s.pod.reports.Get(shared.ID)); n != 0 {
		t.Errorf("she can count %d messages to another address", n)
	}
}

func TestReportsFollowARenamedPerson(t *testing.T) {
	s := startCorrectedSite(t, "")
	const sue, susan = "sue@school.test", "susan@school.test"
	admin := signIn(t, s.Proxy, "operator", "")
	list := func(mailboxes string) { admin.want(200, `PUT /mailboxes/tenant:school {"mailboxes": [`+mailboxes+`]}`) }
	list(`{"address": "` + sue + `"}`)
	first := s.want("", farNews, sue, 1)
	id := s.move(first, "spam", sue).ID
	list(`{"address": "` + susan + `", "addresses": ["` + sue + `"]}`)
	s.want("reports.sender", farNews, susan, 2)
	list(`{"address": "` + susan + `"}`)
	s.want("reports.copy", "a@other.test", susan, 1)
	signIn(t, s.Proxy, "user", susan).see("GET /reports", id)
	if done := s.move(first, "spam", susan); done.ID != id {
		t.Errorf("her second move is a new report: %+v", done)
	}

	list(`{"address": "` + susan + `"}, {"address": "` + sue + `"}`)
	s.want("", farNews, sue, 3)
	s.move(first, "ham", sue)
	admin.want(200, "DELETE /vault/"+sue+"?holder=former")
	s.want("reports.sender", farNews, susan, 4)
	admin.want(200, "DELETE /vault/"+susan)
	admin.see("GET /reports", "!"+id)
}

// The reported files have no Return-Path, so only the pod's memory or a receipt tells that they had a sender.
func TestSpamWithSignsOfABounceCanBeReported(t *testing.T) {
	for _, settings := range []string{"", "reports: {spam: spam@report.school.test}\n"} {
		s := startCorrectedSite(t, settings)
		const failed = "X-Failed-Recipients: a@far.test\r\n"
		for i, c := range []struct{ local, field string }{{"postmaster", ""}, {"news", failed}, {"postmaster", failed}} {
			if done := s.move(s.want("", c.local+"@far.test", annAtSchool, uint64(i), c.field), "spam", ""); !done.Traced {
				t.Errorf("%+v: %+v", c, done)
			}
			s.want("fuzzy.campaign", c.local+"@other.test", bobAtSchool, uint64(i), c.field)
		}
	}
}

func TestReportsPageWarnsOfAFullMemory(t *testing.T) {
	s := startCorrectedSite(t, "")
	page, operator := "GET /reports/"+s.move(s.want("", farNews, annAtSchool, 1), "spam", annAtSchool).ID, signIn(t, s.Proxy, "operator", "")
	operator.see(page, "at the latest", "!much sooner")
	room, _ := s.pod.ReportRoom()
	for i := range room * 95 / 100 {
		s.pod.Put(17, [16]byte{byte(i), byte(i >> 8), byte(i >> 16)}, []byte{255}, time.Hour)
	}
	operator.see(page, "much sooner")
}
