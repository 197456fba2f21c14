package config

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"regexp"
	"runtime"
	"strings"
	"testing"
)

// A yamlWriter writes random YAML, most of which is valid.
type yamlWriter struct {
	*rand.Rand
	strings.Builder
}

func (w *yamlWriter) pick(from ...string) string { return from[w.IntN(len(from))] }

func (w *yamlWriter) key() string {
	return w.pick("name", "a", "max_message", "it@a.test", "a.test", "y", "off")
}

func (w *yamlWriter) inline(depth int) string {
	if w.IntN(40) == 0 {
		return w.pick("null", "Null", "~", "0x1F", "017", "0o7", "1_000", "1e3", "1.", "a b", "a:", "'a'", `"a\n"`, "*nobody", "&m a", "|", "!a b", "-1", "99999999999999999999", "", "a:25", "1:30")
	}
	kind := w.IntN(5)
	if kind > 1 || depth > 2 {
		return w.pick("a", "t1.test", "it@a.test", "a+b/c-", "a--", "a...", "25", "0", "2.5", "10MiB", "1.2.3.4", "true", "FALSE", "tRue", "no", "inf", "e5", "nan",
			"2026-01-02", `""`, `"127.0.0.1:25"`, `" a # b: [c], *d &e' "`, "*mx")
	}
	items := make([]string, w.IntN(4))
	for i := range items {
		if items[i] = w.inline(depth + 1); kind == 1 {
			items[i] = w.key() + ": " + items[i]
		}
	}
	return "[{"[kind:kind+1] + strings.Join(items, ", ") + "]}"[kind:kind+1]
}

func (w *yamlWriter) endLine(value string) {
	w.WriteString(value + w.pick("\n", "\n", "\n", "\n", "\n\n", " # a: *b\n", "\n# - \"c\n", "\n       # d\n", "\n   \n"))
}

// block writes a map or a list. Its first line begins with first, the others with as many blanks.
func (w *yamlWriter) block(first string, isList bool, depth int) {
	indent := strings.Repeat(" ", len(first))
	for range 1 + w.IntN(3) {
		switch nested := depth < 4 && w.IntN(depth+1) < 2; {
		case isList && nested:
			w.block(first+"- ", false, depth+1)
		case isList:
			w.endLine(first + "- " + w.inline(0))
		case nested && w.IntN(2) == 0:
			w.WriteString(first + w.key() + ":\n")
			w.block(indent+w.pick("", " ", "  "), true, depth+1)
		case nested:
			w.WriteString(first + w.key() + ":\n")
			w.block(indent+w.pick(" ", "    "), false, depth+1)
		default:
			w.endLine(first + w.key() + ": " + w.pick(w.inline(0), w.inline(0), "mx.a.test:25", "10.0.0.1:25"))
		}
		first = indent
	}
}

func describe(n *node) string {
	if n == nil {
		return "nil"
	}
	text := fmt.Sprintf("(%d:%d %d %q", n.at.Line, n.at.Column, n.kind, n.text)
	for _, item := range n.items {
		text += describe(item)
	}
	for _, p := range n.pairs {
		text += fmt.Sprintf(" %s@%d", p.key, p.at.Column) + describe(p.value)
	}
	return text + ")"
}

// checkPieces compares the tree of a valid text with the one that the smallest pieces give. It returns how many there are.
func checkPieces(t *testing.T, text string) (count int) {
	t.Helper()
	var whole, parts Problems
	want := treeInPieces("f", text, len(text)+1, &whole)
	got := treeInPieces("f", text, 1, &parts)
	if len(whole) > 0 {
		if len(parts) == 0 {
			t.Errorf("the pieces hide %v in %q", whole, text)
		}
		return 0
	}
	if len(parts) > 0 || !reflect.DeepEqual(withoutEmptyPlaces(got), withoutEmptyPlaces(want)) {
		t.Errorf("%q\n got %s %v\nwant %s", text, describe(got), parts, describe(want))
	}
	for range piecesOf(text, 1) {
		count++
	}
	return count
}

// withoutEmptyPlaces removes the columns of missing values. goccy gives the last one of a text another.
func withoutEmptyPlaces(n *node) *node {
	if n.kind == nothing {
		n.at.Column = 0
	}
	for _, item := range n.items {
		withoutEmptyPlaces(item)
	}
	for _, p := range n.pairs {
		withoutEmptyPlaces(p.value)
	}
	return n
}

// emptyItem matches items without content. goccy takes the line after one for its content, unless the text ends there.
var emptyItem = regexp.MustCompile(`(?m)(- *|\|)( #.*)?$`)

func TestRandomTextsGiveTheSameTreeInPieces(t *testing.T) {
	const rounds = 600
	random, divided := rand.New(rand.NewPCG(5, 6)), 0
	for range rounds {
		w := &yamlWriter{Rand: random}
		w.WriteString("first: &mx anchored\n")
		w.block("", false, 0)
		if !emptyItem.MatchString(w.String()) && checkPieces(t, w.String()) > 3 {
			divided++
		}
	}
	if divided < rounds/4 {
		t.Errorf("only %d of %d texts were divided", divided, rounds)
	}
}

// The number is that of the pieces.
var textsWithTraps = map[string]int{
	"a:\n  b: |\n    c: d\n    e: f\n  g: h\n":                     2,
	"a:\n- >\n  c: d\n  e: f\n- g\n":                               2,
	"a: \"one\n  c: d\n  e: f\"\nb: c\n":                           2,
	"a: {\nb: c, # d\ne: f\n}\n":                                   1,
	"a:\n  {\n  \"b\": \"c\",\n  \"d\": \"e\"\n  }\nf: g\n":        2,
	"a:\n  - b: [\n\"c\",\n]\n  - d: e\nf: g\nh: i\n":              2,
	"{\n\"a\": 1,\n\"b\": 2\n}\n":                                  1,
	"a: &x\n  b: c\n  d: e\nf: *x\n":                               2,
	"a:\n- &x\n  b: c\n  d: e\n- *x\n":                             2,
	"---\n# a: b\nc:\td\n'e: f':\n  g: h\n  i: j\n":                2,
	"a:\n  -\n    b: c\n    d: e\n  -   f: g\n      h: i\n":        4,
	"a:\n- - b\n  - c\n- - d\n":                                    3,
	"a:\n  \"b\": Dear all,\n  \"c\": d\n  \"e\": f\n  ä: ö\n":     3,
	"  a: # b: c\n    d: e\n\n # f\n    g: h\n  i: j\n...\n":       3,
	"{\n\t\"a\": \"b #\",\n\t\"c\": \"d #\", # e\n\t\"f\": 1\n}\n": 1,
	"a: &x # y\n  b: c\n  d: e\nf:\t# g\n- &z\n  h: i\n  j: k\n":   4,
	"a: b\n--- # c: d\ne: f\n":                                     0,
	"a: b\n---\nc: d\ne: f\n":                                      0,
	"a: &x\n  b: c\n  d: *x\n":                                     0,
	"a:\n  b: c\n  - d\n":                                          0,
	"a:\n    b: c\n  d: e\n  f: g\n":                               0,
}

func TestTrapsGiveTheSameTreeInPieces(t *testing.T) {
	for text, want := range textsWithTraps {
		if got := checkPieces(t, text); got != want {
			t.Errorf("%q has %d pieces, want %d", text, got, want)
		}
	}
}

func FuzzPieces(f *testing.F) {
	for text := range textsWithTraps {
		f.Add(text, uint8(0))
	}
	f.Fuzz(func(t *testing.T, text string, size uint8) {
		var joined strings.Builder
		for p := range piecesOf(text, int(size)+1) {
			lines := strings.SplitAfterN(p.text, "\n", p.depth+1)
			if before := strings.Count(joined.String(), "\n"); p.before+p.depth != before {
				t.Errorf("%+v follows %d lines", p, before)
			}
			joined.WriteString(lines[p.depth])
		}
		if joined.String() != text {
			t.Errorf("the pieces make %q", joined.String())
		}
		var ps Problems
		if treeInPieces("f", text, int(size)+1, &ps) == nil && len(ps) == 0 {
			t.Error("neither a tree nor a problem")
		}
	})
}

// allocatedBy returns the octets that are allocated for the tree of a text.
func allocatedBy(text string, ps *Problems) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	treeOf("f", []byte(text), ps)
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

func TestLongMapsCostInProportion(t *testing.T) {
	for head, entry := range map[string]string{
		"aliases: &all\n": "  \"first.last%d@a.test\": \"someone@a.test\"\n",
		"tenants:\n- name: a\n- name: b\n  mailboxes:\n":         "    'first.last%d@a.test':\n      soft: on\n",
		"tenants:\n  - contact: Dear all,\n    aliases: # all\n": "      first.last%d@ä.test:\tsomeone@a.test\n",
	} {
		cost := func(n int) uint64 {
			var text strings.Builder
			for i := range n {
				fmt.Fprintf(&text, entry, i)
			}
			var ps Problems
			octets := allocatedBy(head+text.String(), &ps)
			if len(ps) > 0 {
				t.Fatal(ps)
			}
			return octets
		}
		if few, many := cost(1500), cost(15_000); many > 12*few {
			t.Errorf("%q: %d octets, and %d for ten times the entries", head, few, many)
		}
	}
}

func TestDeepNestingIsRefused(t *testing.T) {
	stairs := func(n int) string {
		var text strings.Builder
		for i := range n {
			text.WriteString(strings.Repeat(" ", i) + "a:\n")
		}
		return text.String()
	}
	for name, nest := range map[string]func(int) string{
		"brackets": func(n int) string { return strings.Repeat("[", n) + strings.Repeat("]", n) },
		"braces":   func(n int) string { return strings.Repeat("{a: ", n) + "b" + strings.Repeat("}", n) },
		"quotes":   func(n int) string { return strings.Repeat("[\"]\",\n", n) + strings.Repeat("]", n) },
		"dashes":   func(n int) string { return strings.Repeat("- ", n) + "a" },
		"mixed":    func(n int) string { return "a:\n- b: " + strings.Repeat("[", n-3) + strings.Repeat("]", n-3) },
		"keys":     stairs,
	} {
		var ps Problems
		if treeOf("f", []byte(nest(maxDepth)), &ps); len(ps) > 0 {
			t.Errorf("%s at the limit: %v", name, ps)
		}
		if treeOf("f", []byte(nest(maxDepth+1)), &ps); len(ps) != 1 || !strings.Contains(ps[0].Text, "more than 64 deep") {
			t.Errorf("%s beyond the limit: %v", name, ps)
		}
	}
	var ps Problems
	if octets := allocatedBy("a: b\nc: "+strings.Repeat("[", 4<<20), &ps); octets > 64<<20 || len(ps) != 1 || ps[0].At != (Position{"f", 2, 67}) {
		t.Errorf("%d octets for %v", octets, ps)
	}
	ps = nil
	if treeOf("f", []byte("a: '"+strings.Repeat("[", 3*pieceSize)+"'\nb: |\n  "+strings.Repeat("- ", 99)), &ps); len(ps) > 0 {
		t.Errorf("in texts: %v", ps)
	}
}
