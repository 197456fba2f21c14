package policy

import (
	"bytes"
	"net/netip"
	"strings"
	"testing"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

func TestNormalEntry(t *testing.T) {
	for entry, want := range map[string]string{
		" Bob@Y.Test ":                 "bob@y.test",
		`"bob"@y.test`:                 "bob@y.test",
		`"Bob B"@y.test`:               `"bob b"@y.test`,
		`"a\"b"@y.test 192.0.2.1`:      `"a\"b"@y.test 192.0.2.1`,
		`"*"@y.test`:                   `"*"@y.test`,
		`"@A"@y.test 192.0.2.1`:        `"@a"@y.test 192.0.2.1`,
		"bücher.test":                  "xn--bcher-kva.test",
		".Y.test":                      ".y.test",
		"<>":                           "<>",
		"192.0.2.7/32":                 "192.0.2.7",
		"::ffff:192.0.2.0/120":         "192.0.2.0/24",
		"2001:DB8::/32":                "2001:db8::/32",
		"y.test 192.0.2.9, 192.0.2.1,": "y.test 192.0.2.1 192.0.2.9",
		"[192.0.2.1]":                  "[192.0.2.1]",
	} {
		if got, err := NormalEntry(entry); err != nil || got != want {
			t.Errorf("%q becomes %q, %v; want %q", entry, got, err, want)
		}
	}
	if _, err := NormalEntry("*@y.test"); err != ErrEntryStar {
		t.Errorf("an entry with a star: %v", err)
	}
}

// UTS 46 maps some hundred characters to ASCII that no domain has. Whatever is accepted with one of them
// must be stored in a form that can be read again.
func TestNormalFormsAreReadAgain(t *testing.T) {
	refused := 0
	for c := rune(utf8.RuneSelf); c < 0x1F200; c++ {
		if !strings.ContainsFunc(norm.NFKC.String(string(c)), func(r rune) bool { return r < utf8.RuneSelf }) {
			continue
		}
		for _, form := range []string{"y.test?", "?y.test", "?.y.test", "ü?.test", "a.test?y.test", "ann@y.test?", "y.test? 192.0.2.1"} {
			text := strings.Replace(form, "?", string(c), 1)
			for name, normalize := range map[string]func(string) (string, error){"entry": NormalEntry, "domain": NormalDomain} {
				if normal, err := normalize(text); err != nil {
					refused++
				} else if again, err := normalize(normal); again != normal {
					t.Fatalf("the %s %+q becomes %q, and that %q, %v", name, text, normal, again, err)
				}
			}
		}
	}
	if normal, err := NormalEntry("ｙ．ｔｅｓｔ"); normal != "y.test" || refused == 0 {
		t.Errorf("in full width: %q, %v; %d are refused", normal, err, refused)
	}
}

// mapsToPunctuation reports whether the domain of an entry gets ASCII that no domain has from UTS 46.
func mapsToPunctuation(entry string) bool {
	sender, _ := cutSender([]byte(strings.TrimSpace(entry)))
	domain := string(sender[bytes.LastIndexByte(sender, '@')+1:])
	name, err := canonical(domain)
	return err == nil && !isASCII(domain) && strings.ContainsFunc(name, func(c rune) bool { return !inDomain(byte(c)) })
}

// FuzzSought compares entries that are matched as text with the same entries in a List.
func FuzzSought(f *testing.F) {
	f.Add("a@y.test\n192.0.2.0/24", "y.test\n.test", "a@y.test", "192.0.2.1")
	f.Add("y.test 192.0.2.0/24,192.0.2.7\n.x.y.test", ".y.test\n.test 192.0.2.0/25", "a@x.x.y.test", "192.0.2.7")
	f.Add("\"a b\"@y.test 2001:db8::/32\n<>", "2001:db8::1\n[::1]", `"a b"@y.test`, "2001:db8::1")
	f.Add("a@y.test\nlocalhost", "a@y.test", "a@localhost", "::ffff:192.0.2.1")
	f.Add(`"@"@y`, `"*"@y.test`, "*@y.test", "")
	f.Add("\"\u00a0a\"@y.test 192.0.2.0/24", "y.test", "\u00a0a@y.test", "192.0.2.1")
	f.Add("", "..test\n.y.test", "a@x..y.test", "")
	f.Add(".oG\u037e\nａ．ｂ＠y.test", "ann@y.test，\ny.test\u00a0x.test", "a.b@y.test", "")
	f.Fuzz(func(t *testing.T, allow, block, sender, peer string) {
		var m Mailbox
		if at := strings.LastIndexByte(sender, '@'); at >= 0 {
			m = Mailbox{Local: sender[:at], Domain: sender[at+1:]}
		}
		ip, _ := netip.ParseAddr(peer)
		s := Seek(m, ip, nil)
		add := func(text string, ask func([]byte)) *List {
			var b, normal List
			for _, entry := range strings.Split(text, "\n") {
				n, err := NormalEntry(entry)
				if err != nil && mapsToPunctuation(entry) || b.Add(entry) != nil { // only files may have the former
					continue
				}
				if err != nil {
					t.Fatalf("%q is an entry, but has no normal form: %v", entry, err)
				}
				if again, err := NormalEntry(n); again != n {
					t.Fatalf("%q becomes %q, and that %q, %v", entry, n, again, err)
				}
				normal.Add(n)
				ask([]byte(n))
			}
			if b.digest != normal.digest {
				t.Fatalf("%q means something else in normal form", text)
			}
			return &b
		}
		lists := []lists{{allow: add(allow, s.Allow), block: add(block, s.Block)}}
		if want, _ := listed(lists, Origin{Sender: m, Peer: ip}); s.Listing() != want {
			t.Errorf("asked one by one %d, in a List %d", s.Listing(), want)
		}
	})
}

func TestListsOfPeopleComeFirst(t *testing.T) {
	list := func(entry string) *List {
		var b List
		if err := b.Add(entry); err != nil {
			t.Fatal(err)
		}
		return &b
	}
	s, err := New(Settings{Level: Level{Block: list("a@y.test"), Allow: list("b@y.test"), AllowFirst: list("y.test"), BlockFirst: list("b@y.test")}})
	if err != nil {
		t.Fatal(err)
	}
	sc := s.Scope(Mailbox{"ann", "x.test"})
	for local, want := range map[string]Listing{"a": Allowed, "b": Blocked} {
		if got := sc.Listed(Mailbox{local, "y.test"}, netip.Addr{}); got != want {
			t.Errorf("%s is %d, want %d", local, got, want)
		}
	}
}
