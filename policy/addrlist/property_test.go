package addrlist

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"sluice/internal/textfile"
	"sluice/policy"
)

func pick(random *rand.Rand, from ...string) string { return from[random.IntN(len(from))] }

// TestDressedAddresses writes addresses as programs do, and wants exactly them back.
func TestDressedAddresses(t *testing.T) {
	random := rand.New(rand.NewPCG(23, 2))
	for range 3000 {
		dress := pick(random, "%[2]s", `"%[2]s"`, "<%[2]s>", "%s <%s>", `"%s" <%s>`, "“%s” ＜%s＞", "mailto:%[2]s", "SMTP:%[2]s", "\u200b%[2]s\u00a0", "%[2]s (%[1]s)",
			"%s\t%s", `"%s",%s`, "%s;%s;7", "%[2]s\t%[1]s")
		between := "\n"
		if !strings.ContainsAny(dress, "\t,;") {
			between = pick(random, "\n", "\r\n", "\r", ", ", "; ", ";", "，", ",\n")
		}
		var want, parts []string
		for i := range 1 + random.IntN(5) {
			address := fmt.Sprintf("%s%d@%s", pick(random, "ann", "o'neil", "a.b+c", "jörg", "x=y"), i, pick(random, "y.test", "a.b.co.uk", "xn--bcher-kva.test"))
			name := pick(random, "Ann Miller", "Miller, Ann", "山田 太郎", "Dr. J. Smith", "Иван", "M\xfcller")
			want, parts = append(want, address), append(parts, fmt.Sprintf(dress, name, address))
		}
		text := strings.Join(parts, between)
		if r := Read(text, Options{}); !slices.Equal(r.Texts(), want) || r.Err() != nil {
			t.Fatalf("%q: %q, %v", text, r.Texts(), r.Err())
		}
	}
}

// TestExactEntries checks that a file with one exact entry on each line means what policy.ReadEntries makes of it.
func TestExactEntries(t *testing.T) {
	random := rand.New(rand.NewPCG(23, 3))
	for range 5000 {
		text := ""
		blank, comment := pick(random, " ", "\t", "  "), pick(random, "", "", " # by eva, tom@y.test; OK", "\t# a\tb@y.test", " #1,2")
		for range 1 + random.IntN(4) {
			entry := pick(random, "a@y.test", "Y.test", ".y.test", "<>", `"a, b"@y.test`, "a#b@y.test", "e.mail", "j.smith", "[192.0.2.1]", "a@[192.0.2.1]", "root@localhost", "a@host", "localhost", "a&b@y.test", "ok.test")
			switch random.IntN(4) {
			case 0:
				entry = pick(random, "192.0.2.0/24", "::1", "2001:db8::/32", "::ffff:192.0.2.1", "fe80::", "0.0.0.0/0")
			case 1:
				entry += blank + "192.0.2.0/24" + pick(random, "", ",::1", ", ::1", blank+"255.0.0.0/8")
			}
			text += entry + comment + "\n"
		}
		var want []string
		if err := policy.ReadEntries(strings.NewReader(text), func(entry string) error {
			normal, err := policy.NormalEntry(entry)
			want = append(want, normal)
			return err
		}); err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		r := Read(text, Options{List: "block"})
		if !slices.EqualFunc(r.Taken, want, func(e Entry, text string) bool { return e.Text == text }) || len(r.LeftOut) > 0 {
			t.Fatalf("%q: %q, left out %v", text, r.Texts(), r.LeftOut)
		}
	}
}

// checkRead checks what holds for any bytes.
func checkRead(t *testing.T, content []byte) {
	text, err := textfile.Decode(content)
	if err == nil && (!utf8.ValidString(text) || strings.ContainsAny(text, "\r\ufeff")) {
		t.Fatalf("%q is decoded as %q", content, text)
	}
	r := Read(text, Options{List: "block"})
	for _, entry := range append(r.Texts(), Find(text)...) {
		if _, err := policy.NormalEntry(entry); err != nil {
			t.Fatalf("%q: took %q: %v", content, entry, err)
		}
	}
	for _, n := range append(r.LeftOut, r.Doubts...) {
		if n.Line < 1 || n.Line > 1+strings.Count(text, "\n") || n.Reason() == "" || !utf8.ValidString(n.Text) {
			t.Fatalf("%q: %#v", content, n)
		}
	}
}

func TestSplicedForms(t *testing.T) {
	random := rand.New(rand.NewPCG(23, 4))
	for range 2500 {
		text := ""
		for range 1 + random.IntN(4) {
			form := expand(forms[random.IntN(len(forms))].text)
			from := random.IntN(len(form)) * random.IntN(2)
			text += form[from:from+1+random.IntN(len(form)-from)] + pick(random, "", "", "\n", "\t", ";", `"`, " ", "\xff\xfe")
		}
		checkRead(t, []byte(text))
	}
}

// FuzzRead covers textfile.Decode too.
func FuzzRead(f *testing.F) {
	for _, c := range forms {
		f.Add([]byte(expand(c.text)))
	}
	f.Add([]byte("\xff\xfea\x00@\x00b\x00\r\x00\n\x00c.test"))
	f.Add([]byte(";n@partner.test\u037a\nBob;")) // UTS 46 makes a blank of it
	f.Fuzz(checkRead)
}

func TestLimits(t *testing.T) {
	r := Read("a@y.test\n"+strings.Repeat("word\n", MaxNotes+5)+"b@y.test", Options{})
	if len(r.Taken) != 2 || len(r.LeftOut) != MaxNotes || r.More != 5 {
		t.Errorf("%d taken, %d left out, %d more", len(r.Taken), len(r.LeftOut), r.More)
	}
	r = Read(strings.Repeat("a@y.test,", textfile.MaxLine/8), Options{})
	if len(r.Taken) != 0 || r.LeftOut[0].Cause != TooLong || len(r.LeftOut[0].Text) > 2*maxShown {
		t.Errorf("a long line: %d taken, %.300v", len(r.Taken), r.LeftOut)
	}
}

// BenchmarkRepeated reads 1 MiB, the largest paste, of pieces that could make the time grow faster than the length.
func BenchmarkRepeated(b *testing.B) {
	for i, piece := range []string{"mail,", "mail\n", "mail;x\na@b.c;\"\n", `"`, `"@`, "a@b ", "a@b.c,x,", "<a@b.c> ", "a@[", "1.1.1.1 ", "x.y ", "A\n\n", "dn:\n ", "sep=;\n;a\n"} {
		text := strings.Repeat(piece, textfile.MaxLine/len(piece))
		b.Run(fmt.Sprint(i), func(b *testing.B) {
			for b.Loop() {
				Read(text, Options{})
			}
		})
	}
}

func BenchmarkRead(b *testing.B) {
	for _, form := range [][2]string{{"plain", "user%d@y.test\n"}, {"named", "Miller, Ann <user%d@y.test>\n"}, {"table", "Ann;Miller;user%d@y.test\r\n"}} {
		for _, lines := range []int{100_000, 1_000_000} {
			b.Run(fmt.Sprintf("%s/%d", form[0], lines), func(b *testing.B) {
				var text strings.Builder
				for i := range lines {
					fmt.Fprintf(&text, form[1], i)
				}
				for b.Loop() {
					if r := Read(text.String(), Options{}); len(r.Taken) != lines {
						b.Fatal(len(r.Taken))
					}
				}
			})
		}
	}
}
