package banned

import (
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/filter/filtertest"
	"sluice/filter/links"
	"sluice/policy"
	"sluice/policy/banlist"
)

func newPolicy(t *testing.T) *policy.Snapshot {
	ban := func(word string, links ...string) policy.Level {
		return policy.Level{Banned: banlist.Entries{Words: strings.Split(word, ","), Links: links}}
	}
	p, err := policy.New(policy.Settings{Tenants: []policy.Tenant{
		{
			Name: "school", Domains: []string{"school.test"}, Level: ban("lottery,Gift cards,срочный платёж,机密", "evil.test", "192.0.2.1"),
			Mailboxes: map[string]policy.Level{"bea@school.test": ban("casino")},
		},
		{Name: "shop", Domains: []string{"shop.test"}, DomainLevels: map[string]policy.Level{"shop.test": ban("casino")}},
	}})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func recipients(p *policy.Snapshot, addresses ...string) (to []filter.Recipient) {
	for _, address := range addresses {
		m, _ := policy.ParseMailbox(address)
		to = append(to, filter.Recipient{Scope: p.Scope(m)})
	}
	return to
}

// scan returns the module's findings without their tags, for a message that comes in pieces of a size.
func scan(t testing.TB, to []filter.Recipient, message string, size int) string {
	chain, err := filter.New(filter.Entry{Module: filter.Content{}}, filter.Entry{Module: links.Module{}}, filter.Entry{Module: New(nil)})
	if err != nil {
		t.Fatal(err)
	}
	visit := chain.Visit()
	defer visit.Close()
	run := visit.Begin(t.Context(), filter.Envelope{})
	defer run.Close()
	run.Open(to)
	for piece := range slices.Chunk([]byte(message), size) {
		run.Write(piece)
	}
	var all []string
	add := func(prefix string, findings []policy.Finding) {
		for _, f := range findings {
			if detail, _, _ := strings.Cut(f.Detail, ", #"); f.Module == "banned" {
				all = append(all, prefix+f.Rule+" "+detail)
			}
		}
	}
	add("", run.Finish(t.Context()))
	about := run.AboutRecipients()
	for _, i := range slices.Sorted(maps.Keys(about)) {
		add(fmt.Sprint(i, ": "), about[i])
	}
	return strings.Join(all, "; ")
}

func plain(text string) string {
	return "Content-Type: text/plain; charset=utf-8\r\n\r\n" + text + "\r\n"
}
func page(text string) string {
	return "Content-Type: text/html; charset=utf-8\r\n\r\n" + text + "\r\n"
}

func TestMatches(t *testing.T) {
	const gift, evil = "banned.word tenant, entry 2", "banned.link tenant, entry 1"
	const hidden = `<div style="display:none">x</div>`
	to := recipients(newPolicy(t), "ann@school.test")
	for _, c := range []struct{ message, want string }{
		{plain("Buy GIFT\r\n> cards, gift cards."), gift},
		{"Subject: =?utf-8?q?gift_cards?=\r\n\r\n", gift},
		{plain(strings.Repeat("some words\r\n", 30_000) + "gift cards"), gift},
		{string(filtertest.Attached("a.txt", []byte("\xff\xfeg\x00i\x00f\x00t\x00 \x00c\x00a\x00r\x00d\x00s\x00"))), gift},
		{plain("gіft саrds"), gift}, // with Cyrillic letters
		{plain("𝐠í\u200bft ｃaꭇds"), gift},
		{plain("ɢɪꜰᴛ ᴄᴀʀᴅꜱ"), gift},
		{plain("СРОЧНЫЙ ПЛАТЕЖ"), "banned.word tenant, entry 3"},
		{plain("这是机密文件"), "banned.word tenant, entry 4"},
		{page(`<P title="a>b">gi<b>ft</b>&nbsp;c&#97;rds</P>`), gift},
		{page(`gi<span style="font-size:0">xx</span>ft cards`), gift},
		{page("g" + hidden + "i" + hidden + "ft c" + hidden + "ards"), gift},
		{page(`gift<i style="opacity:0">s</i><br>cards`), gift},
		{page(hidden + "Menu<table><td>Gift</td><td>Cards</td></table>"), ""},
		{page(`<a title="gift cards">a</a><!-- gift cards -->`), ""},
		{plain("gift cardstock, regift cards, gift. Cards"), ""},

		{plain("https://evil.test/a https://evil.test/b"), evil},
		{page(`<a href="https://good.test@WWW.Evil.test./">a</a>`), evil},
		{plain("https://www.google.com/url?q=https%3A%2F%2Fevil.test%2F"), evil},
		{plain("http://0xc0000201/"), "banned.link tenant, entry 2"},
		{plain("https://notevil.test/evil.test https://evil.test.good.test/"), ""},
	} {
		for _, size := range []int{1 + len(c.message)/1000, 7 + len(c.message)/1000, 1 << 20} {
			if got := scan(t, to, c.message, size); got != c.want {
				t.Errorf("%.150q in pieces of %d: %q, want %q", c.message, size, got, c.want)
			}
		}
	}
}

func TestFindingsAreAboutThoseWhoBan(t *testing.T) {
	to := recipients(newPolicy(t), "ann@school.test", "bea@school.test", "sue@shop.test", "al@other.test")
	want := "0: banned.word tenant, entry 1; 1: banned.word mailbox, entry 1; 2: banned.word domain, entry 1"
	if got := scan(t, to, plain("casino lottery"), 99); got != want {
		t.Errorf("got %q", got)
	}
}

func TestNoEntriesCostNothing(t *testing.T) {
	m, e := New(nil), &filter.Envelope{Recipients: recipients(newPolicy(t), "al@other.test")}
	opened := false
	if n := testing.AllocsPerRun(10, func() { opened = m.Open(nil, e, nil) != nil }); n > 0 || opened {
		t.Errorf("%v allocations; opened: %t", n, opened)
	}
}

func TestPhrasesOfManyTokensTakeLittleMemory(t *testing.T) {
	var phrases []string
	for i := range 1000 {
		phrases = append(phrases, fmt.Sprint(i, strings.Repeat(".a-b", 48)))
	}
	list := banlist.NewList(banlist.Word, "tenant", phrases)
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	m, octets := buildMatcher(list)
	runtime.GC()
	runtime.ReadMemStats(&after)
	if kept := int(after.HeapAlloc) - int(before.HeapAlloc); octets > 500_000 || kept > 2*octets {
		t.Errorf("the matcher takes %d octets, and counts as %d", kept, octets)
	}
	runtime.KeepAlive(m)
}
