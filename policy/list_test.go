package policy

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"sluice/test/smtptest"
)

func listOf(t testing.TB, entries ...string) *List {
	t.Helper()
	var b List
	for _, e := range entries {
		if err := b.Add(e); err != nil {
			t.Fatalf("%q: %v", e, err)
		}
	}
	return &b
}

// one returns the Listing of a sender by one level with these lists.
func one(allow, block *List, m Mailbox, peer string) Listing {
	found, _ := listed([]lists{{allow: allow, block: block}}, Origin{Sender: m, Peer: netip.MustParseAddr(peer)})
	return found
}

func TestListEntries(t *testing.T) {
	for _, c := range []struct {
		entry  string
		sender Mailbox
		peer   string
		want   bool
	}{
		{"a@y.test", Mailbox{"a", "y.test"}, "::1", true},
		{"A@Y.test", Mailbox{"a", "y.TEST"}, "::1", true},
		{"a@y.test", Mailbox{"A", "Y.test."}, "::1", true},
		{"a@y.test", Mailbox{"b", "y.test"}, "::1", false},
		{"a@y.test", Mailbox{"a", "x.y.test"}, "::1", false},
		{`"a b"@y.test`, Mailbox{"a b", "y.test"}, "::1", true},
		{`"a\"\\b"@y.test`, Mailbox{`a"\b`, "y.test"}, "::1", true},
		{`"a"@y.test`, Mailbox{"a", "y.test"}, "::1", true},
		{"ä@bücher.test", Mailbox{"Ä", "xn--bcher-kva.test"}, "::1", true},
		{"a@xn--bcher-kva.test", Mailbox{"a", "BÜCHER.test"}, "::1", true},
		{"a@[192.0.2.1]", Mailbox{"a", "[192.0.2.1]"}, "::1", true},
		{"<>", Mailbox{}, "::1", true},
		{"<>", Mailbox{"a", "y.test"}, "::1", false},
		{"y.test", Mailbox{}, "::1", false},
		{"y.test", Mailbox{"a", "y.test"}, "::1", true},
		{"y.test", Mailbox{"a", "x.y.test"}, "::1", false},
		{".y.test", Mailbox{"a", "y.test"}, "::1", false},
		{".y.test", Mailbox{"a", "x.y.test"}, "::1", true},
		{".y.test", Mailbox{"a", "w.x.y.test"}, "::1", true},
		{".y.test", Mailbox{"a", "xy.test"}, "::1", false},
		{".y.test", Mailbox{"a", ".y.test"}, "::1", false},
		{".y.test", Mailbox{"a", strings.Repeat("x.", 124) + "y.test"}, "::1", true},
		{".y.test", Mailbox{"a", strings.Repeat("x.", 125) + "y.test"}, "::1", false}, // longer than any domain may be
		{".y.test", Mailbox{"a", "x" + strings.Repeat(".", 240) + "y.test"}, "::1", false},
		{"." + strings.Repeat("x.", 70) + "y.test", Mailbox{"a", strings.Repeat("x.", 90) + "y.test"}, "::1", true},
		{"192.0.2.0/24", Mailbox{"a", "y.test"}, "192.0.2.255", true},
		{"192.0.2.0/24", Mailbox{}, "::ffff:192.0.2.255", true},
		{"192.0.2.0/24", Mailbox{"a", "y.test"}, "192.0.3.0", false},
		{"::ffff:192.0.2.0/120", Mailbox{"a", "y.test"}, "192.0.2.1", true},
		{"0.0.0.0/0", Mailbox{"a", "y.test"}, "::1", false},
		{"2001:db8::/32", Mailbox{"a", "y.test"}, "2001:db8::1%eth0", true},
		{"a@y.test 192.0.2.7", Mailbox{"a", "y.test"}, "192.0.2.7", true},
		{"a@y.test 192.0.2.7", Mailbox{"a", "y.test"}, "192.0.2.8", false},
		{"a@y.test 192.0.2.7", Mailbox{"b", "y.test"}, "192.0.2.7", false},
		{"a@y.test\t192.0.2.7, 2001:db8::/32", Mailbox{"a", "y.test"}, "2001:db8::1", true},
		{".y.test ::/0", Mailbox{"a", "x.y.test"}, "::1", true},
		{"<> 192.0.2.7", Mailbox{}, "192.0.2.7", true},
	} {
		l := listOf(t, c.entry)
		if got := one(l, nil, c.sender, c.peer) == Allowed; got != c.want {
			t.Errorf("%q matches %s@%s from %s: %v", c.entry, c.sender.Local, c.sender.Domain, c.peer, got)
		}
		if found, _ := listed([]lists{{allow: l}}, Origin{Sender: c.sender}); found == Allowed && strings.ContainsAny(strings.TrimPrefix(c.entry, `"a b"`), " \t/") {
			t.Errorf("%q matches a peer that is not known", c.entry)
		}
	}
}

func TestListEntryErrors(t *testing.T) {
	for _, c := range []struct {
		entry string
		want  error
	}{
		{"", ErrEntry}, {"com", ErrEntry}, {"@", errNoMailbox}, {"@y.test", ErrEntryStar}, {"a@", errNoMailbox}, {"a@*", errNoMailbox},
		{"a@.y.test", errNoMailbox}, {"*@y.test", ErrEntryStar}, {"a b@y.test", ErrEntry}, {"a@b@y.test", nil}, {"*", ErrEntryAll}, {"*.y.test", ErrEntry},
		{"y..test", ErrEntry}, {"y.test..", ErrEntry}, {"192.0.2.1/24", ErrEntryBits}, {"192.0.2.0/33", ErrEntry}, {"::ffff:0.0.0.0/90", ErrEntryBits},
		{"192.0.2.1 a@y.test", ErrEntryMany}, {"192.0.2.1 192.0.2.2", ErrEntryMany}, {"a@y.test b@y.test", ErrEntryNet}, {"y.test ,", ErrEntryNet},
		{"fe80::1%eth0", ErrEntry}, {"192.0.2", ErrEntryNet}, {"192.0.2.1-9", ErrEntryNet}, {"a.test,b.test", ErrEntry}, {"[192.0.2.1]", nil}, {"a@y.test\xff", errNoUTF8}, {`"a@y.test`, errNoMailbox}, {"\"a\rb\"@y.test", errNoMailbox}, {strings.Repeat("a", 5000), ErrEntryLength},
	} {
		var b List
		if err := b.Add(c.entry); !errors.Is(err, c.want) {
			t.Errorf("%.40q: %v, want %v", c.entry, err, c.want)
		}
	}
}

func TestListRead(t *testing.T) {
	var b List
	err := ReadEntries(strings.NewReader("\ufeffa@y.test # why\n\n# all of it\r\n  y.test\r\na#b@y.test\nbad\n192.0.2.1/8\n.z.test 192.0.2.0/24\ny.test"), b.Add)
	if want := "line 6: " + ErrEntry.Error() + "\nline 7: " + ErrEntryBits.Error(); err == nil || err.Error() != want {
		t.Errorf("%v", err)
	}
	var line *LineError
	if !errors.As(err, &line) || line.Line != 6 {
		t.Errorf("%v", line)
	}
	if want := listOf(t, "a@y.test", "y.test", "a#b@y.test", ".z.test 192.0.2.0/24"); b.digest != want.digest {
		t.Error("other entries")
	}
	b = List{}
	if err := ReadEntries(strings.NewReader(strings.Repeat("bad\n", 1000)), b.Add); strings.Count(err.Error(), "\n") != maxLineErrors-1 {
		t.Errorf("%v", err)
	}
	b = List{}
	if err := ReadEntries(strings.NewReader("y.test\n"+strings.Repeat("x", 100_000)), b.Add); err == nil || err.Error() != "line 2: "+ErrEntryLength.Error() {
		t.Errorf("%v", err)
	}
}

// A grid of all combinations of these senders and peers. It is small enough to test completely, and
// large enough to distinguish any two entries of universe.
var (
	gridSenders = []Mailbox{{"a", "x.y.test"}, {"b", "x.y.test"}, {"a", "w.y.test"}, {"a", "w.test"}, {"a", "w.example"}}
	gridPeers   = []string{"192.0.2.7", "192.0.2.8", "198.51.100.1", "::1"}
)

// universe returns every entry that can be made of these parts.
func universe() (all []string) {
	for _, sender := range []string{"", ".test", ".y.test", "x.y.test", "a@x.y.test"} {
		for _, network := range []string{"", "0.0.0.0/0", "192.0.2.0/24", "192.0.2.7"} {
			if e := strings.TrimSpace(sender + " " + network); e != "" && e != ".test" {
				all = append(all, e)
			}
		}
	}
	return all
}

// points20 returns the points of the grid that an entry matches. It follows the documentation
// literally.
func points20(entry string) (set uint32) {
	sender, network, _ := strings.Cut(entry, " ")
	if strings.Contains(sender, "/") || sender == "192.0.2.7" {
		sender, network = "", sender
	}
	for i, m := range gridSenders {
		address := m.Local + "@" + m.Domain
		in := sender == "" || sender == address || sender == m.Domain || sender[0] == '.' && strings.HasSuffix(m.Domain, sender)
		for j, peer := range gridPeers {
			near := network == "" || network == peer ||
				network == "0.0.0.0/0" && !strings.Contains(peer, ":") || network == "192.0.2.0/24" && strings.HasPrefix(peer, "192.0.2.")
			if in && near {
				set |= 1 << (i*len(gridPeers) + j)
			}
		}
	}
	return set
}

// Tests the table in List's documentation: every two allow entries and every two block entries of
// universe, at every point of the grid. An allow is an exception to a block if it matches a proper
// subset.
func TestListPrecedence(t *testing.T) {
	all := append(universe(), ".test 192.0.2.0/24")
	sets := map[string]uint32{}
	for _, e := range all {
		sets[e] = points20(e)
		if sets[e] == 0 {
			t.Fatalf("%q holds nothing", e)
		}
	}
	var choices [][]string
	for i := range all {
		choices = append(choices, []string{all[i]})
		for j := range i {
			choices = append(choices, []string{all[i], all[j]})
		}
	}
	built := make([]*List, len(choices))
	for i, c := range choices {
		built[i] = listOf(t, c...)
	}
	for ai, allow := range choices {
		for bi, block := range choices {
			for i, m := range gridSenders {
				for j, peer := range gridPeers {
					want := reference(sets, allow, block, 1<<(i*len(gridPeers)+j))
					if got := one(built[ai], built[bi], m, peer); got != want {
						t.Fatalf("allow %q, block %q, %s@%s from %s: %d, want %d", allow, block, m.Local, m.Domain, peer, got, want)
					}
				}
			}
		}
	}
}

func reference(sets map[string]uint32, allow, block []string, point uint32) Listing {
	matching := func(entries []string) (out []uint32) {
		for _, e := range entries {
			if sets[e]&point != 0 {
				out = append(out, sets[e])
			}
		}
		return out
	}
	allows, blocks := matching(allow), matching(block)
	for _, b := range blocks {
		if !slices.ContainsFunc(allows, func(a uint32) bool { return a&^b == 0 && a != b }) {
			return Blocked
		}
	}
	if len(allows) > 0 {
		return Allowed
	}
	return Unlisted
}

// The first level with a matching entry decides: mailbox, domain, tenant or global. Tested with
// every state of the lists at each level.
func TestListScopes(t *testing.T) {
	const sender, elsewhere = "a@x.test", "b@other.test"
	states := []struct {
		name  string
		lists Level
		says  Listing
	}{
		{"none", Level{}, Unlisted},
		{"others", Level{Allow: listOf(t, elsewhere), Block: listOf(t, elsewhere)}, Unlisted},
		{"allow", Level{Allow: listOf(t, "x.test")}, Allowed},
		{"block", Level{Block: listOf(t, "x.test")}, Blocked},
		{"both", Level{Allow: listOf(t, sender), Block: listOf(t, sender)}, Blocked},
		{"exception", Level{Allow: listOf(t, sender), Block: listOf(t, "x.test")}, Allowed},
	}
	for _, global := range states {
		for _, tenant := range states {
			for _, domain := range states {
				for _, mailbox := range states {
					s := mustNew(t, Settings{Level: global.lists, Tenants: []Tenant{{
						Name: "t", Domains: []string{"y.test"}, Level: tenant.lists,
						DomainLevels: map[string]Level{"y.test": domain.lists},
						Mailboxes:    map[string]Level{"m@y.test": mailbox.lists},
					}}})
					want, level := Unlisted, ""
					for i, state := range []Listing{global.says, tenant.says, domain.says, mailbox.says} {
						if state != Unlisted {
							want, level = state, []string{"top level", "tenant", "domain", "mailbox"}[i]
						}
					}
					sc := s.Scope(Mailbox{"m", "y.test"})
					from, peer := Mailbox{"a", "x.test"}, netip.MustParseAddr("192.0.2.7")
					if got := sc.Listed(from, peer); got != want {
						t.Fatalf("global %s, tenant %s, domain %s, mailbox %s: %d, want %d", global.name, tenant.name, domain.name, mailbox.name, got, want)
					}
					// The finding names the level of the list.
					k := &Case{Scope: sc, Sender: from, Peer: peer}
					s.Decide(k)
					if found := append(k.Added, Finding{})[0]; found.Detail != level {
						t.Fatalf("global %s, tenant %s, domain %s, mailbox %s: the finding says %q, want %q", global.name, tenant.name, domain.name, mailbox.name, found.Detail, level)
					}
				}
			}
		}
	}
}

// The effect of a Listing in Decide.
func TestListsDecide(t *testing.T) {
	settings := site()
	settings.Allow = listOf(t, "friend.test", "both.test")
	settings.Block = listOf(t, "foe.test", "both.test")
	s := mustNew(t, settings)
	for _, c := range []struct {
		name, from string
		findings   []Finding
		want       Disposition
	}{
		{"blocked", "foe.test", nil, Disposition{Action: Reject, Rule: RuleBlock, Class: Sender, Contact: "help@y.test"}},
		{"block over allow", "both.test", nil, Disposition{Action: Reject, Rule: RuleBlock, Class: Sender, Contact: "help@y.test"}},
		{"allowed, score", "friend.test", []Finding{score("a.x", 50)}, Disposition{Score: 50}},
		{"allowed, virus", "friend.test", []Finding{force("antivirus.infected", Reject)}, Disposition{Action: Reject, Rule: "antivirus.infected", Contact: "help@y.test"}},
		{"allowed, failure", "friend.test", []Finding{force("antivirus.failed", Defer)}, Disposition{Action: Defer, Rule: "antivirus.failed", Contact: "help@y.test"}},
		{"allowed, over limit", "friend.test", []Finding{{Rule: "limit.output", Class: OverLimit}}, Disposition{Action: Reject, Rule: "limit.output", Class: OverLimit, Contact: "help@y.test"}},
		{"allowed, about the sender", "friend.test", []Finding{{Rule: "dnsbl.listed", Force: Reject, Class: Sender}}, Disposition{}},
		{"allowed, about the sender by setting", "friend.test", []Finding{{Rule: "set.reject", Class: Sender}},
			Disposition{Action: Reject, Rule: "set.reject", Class: Sender, Text: "Go away", Contact: "help@y.test"}},
		{"allowed, forced tag", "friend.test", []Finding{force("a.x", Tag), score("a.y", 50)}, Disposition{Action: Tag, Rule: "a.x", Score: 50}},
		{"nobody", "x.test", []Finding{score("a.x", 5)}, Disposition{Action: Tag, Rule: "a.x", Score: 5, Threshold: 5}},
	} {
		k := &Case{Sender: Mailbox{"a", c.from}, Findings: c.findings}
		if got := s.Decide(k); got != c.want {
			t.Errorf("%s:\n got %+v\nwant %+v", c.name, got, c.want)
		}
	}
	// Operators can change the rules of the lists like any other rule.
	settings.Rules[RuleBlock] = RuleSetting{Action: new(Tag)}
	settings.Rules[RuleAllow] = RuleSetting{Shadow: true}
	s = mustNew(t, settings)
	if d := s.Decide(&Case{Sender: Mailbox{"a", "foe.test"}}); d.Action != Tag {
		t.Errorf("block set to tag: %+v", d)
	}
	if d := s.Decide(&Case{Sender: Mailbox{"a", "friend.test"}, Findings: []Finding{score("a.x", 20)}}); d.Action != Reject {
		t.Errorf("allow in shadow: %+v", d)
	}
	settings.Rules[RuleAllow] = RuleSetting{Off: new(true)}
	if d := mustNew(t, settings).Decide(&Case{Sender: Mailbox{"a", "friend.test"}, Findings: []Finding{score("a.x", 20)}}); d.Action != Reject {
		t.Errorf("allow off: %+v", d)
	}
}

// The order of entries, and duplicates, do not change a list.
func TestListOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		entries := rapid.SliceOfN(rapid.SampledFrom(universe()), 1, 12).Draw(t, "entries")
		var a, b List
		for _, e := range entries {
			_ = a.Add(e)
		}
		for _, e := range append(rapid.Permutation(entries).Draw(t, "order"), entries[0]) {
			_ = b.Add(e)
		}
		if a.digest != b.digest {
			t.Fatalf("%q: another digest in another order", entries)
		}
	})
}

func TestManyNetworksOfOneSender(t *testing.T) {
	var b List
	const many = 50
	for i := range many {
		if err := b.Add(fmt.Sprintf("y.test 10.%d.0.0/16 10.%d.0.0/16", i, i)); err != nil {
			t.Fatal(err)
		}
	}
	for i := range many + 10 {
		if got := one(&b, nil, Mailbox{"a", "y.test"}, fmt.Sprintf("10.%d.1.1", i)) == Allowed; got != (i < many) {
			t.Errorf("10.%d.1.1: %v", i, got)
		}
	}
}

// FuzzListEntry: an entry is either refused or added completely, reads the same from a file, and is
// never quoted in an error.
func FuzzListEntry(f *testing.F) {
	for _, e := range append(universe(), "<>", `"a b"@y.test 10.0.0.0/8`, "ä@bücher.test", "::ffff:1.2.3.4/128", "a@y.test 1.2.3.4,::/0", "a#b@y.test", "x # y", "*") {
		f.Add(e)
	}
	f.Fuzz(func(t *testing.T, entry string) {
		var b List
		err := b.Add(entry)
		if err != nil {
			if b.digest != (List{}).digest {
				t.Fatal("refused, and taken")
			}
			if len(entry) > 20 && strings.Contains(err.Error(), entry) {
				t.Fatalf("the error quotes the entry")
			}
			return
		}
		digest := b.digest
		if digest == (List{}).digest {
			t.Fatal("taken, and no entry")
		}
		if err := b.Add(entry); err != nil || b.digest != digest {
			t.Fatalf("again: %v", err)
		}
		if strings.ContainsAny(entry, "\r\n#\ufeff") {
			return
		}
		var file List
		if err := ReadEntries(strings.NewReader(entry+"\n"), file.Add); err != nil || file.digest != digest {
			t.Fatalf("in a file: %v", err)
		}
	})
}

// manyEntries returns n entries like those of large sites: two thirds are addresses.
func manyEntries(n int) string {
	var out strings.Builder
	for i := range n {
		switch i % 6 {
		case 0:
			fmt.Fprintf(&out, "domain-%d.example\n", i)
		case 1:
			fmt.Fprintf(&out, "%d.%d.%d.0/24\n", 1+i%200, i/200%256, i/51200%256)
		default:
			fmt.Fprintf(&out, "some.sender-%d@host-%d.example\n", i, i%5000)
		}
	}
	return out.String()
}

const siteEntries = 300_000

func BenchmarkListLoad(b *testing.B) {
	text := manyEntries(siteEntries)
	b.ReportAllocs()
	for b.Loop() {
		var builder List
		if err := ReadEntries(strings.NewReader(text), builder.Add); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/siteEntries, "ns/entry")
}

func BenchmarkListed(b *testing.B) {
	var builder List
	if err := ReadEntries(strings.NewReader(manyEntries(siteEntries)), builder.Add); err != nil {
		b.Fatal(err)
	}
	l := &builder
	levels := []lists{{block: l}, {allow: l}}
	peer := netip.MustParseAddr("203.0.113.9")
	for _, c := range []struct {
		name string
		m    Mailbox
	}{
		{"address", Mailbox{"some.sender-5", "host-5.example"}},
		{"domain", Mailbox{"a", "domain-600.example"}},
		{"unlisted", Mailbox{"somebody", "mail.elsewhere.example"}},
		{"deep", Mailbox{"somebody", strings.Repeat("x.", 100) + "example"}},
	} {
		b.Run(c.name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				listed(levels, Origin{Sender: c.m, Peer: peer})
			}
		})
	}
}

func TestListedDoesNotAllocate(t *testing.T) {
	smtptest.NeedInlining(t)
	l := listOf(t, universe()...)
	levels, peer := []lists{{allow: l, block: l}, {block: l}}, netip.MustParseAddr("192.0.2.7")
	m := Mailbox{"A", "x.Y.test"}
	if n := testing.AllocsPerRun(100, func() { listed(levels, Origin{Sender: m, Peer: peer, Author: Author{Address: m, Proof: Proven}}) }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}
