package addrlist

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

func readAliasFile(text string) string {
	found, got := Read(text, Options{For: Aliases, Domain: "y.test"}), []string{}
	for _, e := range found.Taken {
		got = append(got, strings.ReplaceAll(e.Text+">"+e.Of, "@y.test", ""))
	}
	for _, n := range found.LeftOut {
		got = append(got, fmt.Sprintf("%d:%s", n.Line, n.Cause))
	}
	return strings.Join(got, " ")
}

var aliasFiles = map[string]string{
	"# See man 5 aliases\npostmaster:    root\nroot: ann":                                "postmaster>root root>ann",
	"Ann.Lee :\tAnn\r\nlee:ann\r\n":                                                      "ann.lee>ann lee>ann",
	"info: ann,\n# away\n\n\tcleo\nsales:\n  ann\nx: y":                                  "sales>ann x>y 1:two_mailboxes",
	"info: ann@y.test, cleo@y.test":                                                      "1:two_mailboxes",
	"info: ann cleo\nall: ann, \\\n cleo":                                                "1:two_mailboxes 2:two_mailboxes",
	`"lee": \ann` + "\nb: Ann Lee <ann>\nc: ann (Lee, Ann), ann":                         "lee>ann b>ann c>ann",
	`"ann lee": "ann"`:                                                                   `"ann lee">ann`,
	"a: ann # until May\nb: ann@localhost\nc@y.test: ann":                                "a>ann b>ann c>ann",
	"far: bob@far.test\nmail: ann@y.test":                                                "far>bob@far.test mail>ann",
	"a: \"|/bin/rt --queue a,b # c\"\nb: /dev/null\nc: :include:/etc/c\nd: ann, |/bin/x": "1:program 2:program 3:program 4:program",
	"ann: ann\nempty:\nb: ann@@x":                                                        "1:itself 2:unpaired 3:not_address",
	"  a: ann\n  b: cleo":                                                                "a>ann b>cleo",
	"old@y.test ann@y.test\nlee: ann\nx@y.test y@y.test":                                 "old>ann lee>ann x>y",
	"smtp:a@y.test smtp:ann@y.test":                                                      "a>ann",
}

func TestAliasFile(t *testing.T) {
	for text, want := range aliasFiles {
		if got := readAliasFile(text); got != want {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}

// In these texts, "%" stands for "@y.test".
func TestNoAliasTakesAnothersMail(t *testing.T) {
	for _, c := range [][2]string{
		// an alias that stands twice
		{"x: ann, bea\nX: ann\ny: ann", "y>ann 1:two_mailboxes 2:twice"},
		{"x: ann\n\"x\": |/bin/x", "1:twice 2:program"},
		{"bea: bea\nbea: ann", "1:itself 2:twice"},
		{"x: bea@@\nx% ann%", "1:not_address 2:twice"},
		{"x% ann%, bea%\nx% ann%", "1:two_mailboxes 2:twice"},
		{"x% bea\nx% ann%", "1:unpaired 2:twice"},
		{"x% @z.test\nx% ann%", "1:not_address 2:twice"},
		{"source,destination\nbea%,bea%\nbea%,ann%", "1:heading 2:itself 3:twice"},
		{"address,goto,active\nx%,\"ann%,bea%\",1\nx%,ann%,1\ny%,bea%,0\ny%,ann%,1", "y>ann 1:heading 2:two_mailboxes 3:twice 4:off"},
		{"alias;x%;True;ann%;bea%\nalias;x%;True;ann%", "1:two_mailboxes 2:twice"},
		{"dn: cn=b\nmail: bea%\n\ndn: cn=a\nmail: ann%\nmailAlias: bea%", "1:no_alias 4:twice"},
		{"x: \\ann\nann: bea", "ann>bea 1:twice"},
		// lines that continue an entry
		{"x% ann%,\n# away\n\tbea%, cleo%\ny% ann%", "y>ann 1:two_mailboxes"},
		{"x%\n  bea% cleo%\ny% # hers\n  ann%", "y>ann 1:two_mailboxes"},
		{"x%: ann%\n bea%", "1:two_mailboxes"},
		{"  x% ann%\n  y% bea%", "x>ann y>bea"},
		{"x% -> ann%\n  y% -> bea%", "x>ann y>bea"},
		// a key or a target that is no address
		{"team\tann%, bea%\n/^x/ ann% bea%\nTeam ann%,bea%", "1:two_mailboxes 1:word 2:two_mailboxes 3:two_mailboxes"},
		{"owner: ann%, bea%", "1:two_mailboxes"},
		{"x% ann% bea\ny% Bea, ann%", "1:two_mailboxes 2:two_mailboxes"},
		{"x*%,ann%,bea%", "1:two_mailboxes 1:star"},
		{"address,goto\nx%,\"ann%,bea\"", "1:heading 2:two_mailboxes"},
		{"y% ann% (until May)\nz%\tann%\t1\nFront desk <w%>, ann%", "y>ann z>ann w>ann"},
	} {
		text := strings.ReplaceAll(c[0], "%", "@y.test")
		if got := readAliasFile(text); got != c[1] {
			t.Errorf("%q: %s, want %s", c[0], got, c[1])
		}
		o := Options{For: Aliases, Domain: "y.test"}
		if found, _, err := Import(text, o, 10); err != nil || len(found.Taken) != strings.Count(c[1], ">") {
			t.Errorf("%q: the import has %v, %v", c[0], found, err)
		}
	}
}

// Each entry is taken or has a note, however it is laid out.
func TestNoAliasIsLostInSilence(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 7))
	pick := func(of ...string) string { return of[random.IntN(len(of))] }
	for range 300 {
		text, plain, entries := "", 0, 1+random.IntN(8)
		for i := range entries {
			target := pick("ann", "ann", "ann,"+pick(" ", "\n\t", "\n#x\n ")+"cleo", `"|/bin/x y"`, ":include:/x", "/x")
			text += pick("", "# a: b\n", "\n") + fmt.Sprint("n", i) + pick(":", " : ", ":\t", ":\n ") + target + pick("\n", "\r\n", " \n")
			if target == "ann" {
				plain++
			}
		}
		if found := Read(text, Options{For: Aliases, Domain: "y.test"}); len(found.Taken) != plain || len(found.LeftOut) != entries-plain {
			t.Fatalf("%q: %s", text, readAliasFile(text))
		}
	}
}

func FuzzAliasFile(f *testing.F) {
	for text := range aliasFiles {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, e := range Read(text, Options{For: Aliases, Domain: "y.test"}).Taken {
			if e.Kind != Address || !strings.Contains(e.Of, "@") || e.Of == e.Text {
				t.Errorf("%+v", e)
			}
		}
	})
}
