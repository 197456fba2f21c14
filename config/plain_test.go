package config

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"sluice/policy"
)

// A yamlWriter writes random YAML, most of which a plainReader reads.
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

func TestPlainReaderAgreesWithGoccy(t *testing.T) {
	const rounds = 6000
	random, read, failed := rand.New(rand.NewPCG(1, 2)), 0, 0
	for range rounds {
		w := &yamlWriter{Rand: random}
		w.WriteString("routes:\n")
		w.block(w.pick("", "  "), true, 1)
		text := w.String()
		for range w.IntN(3) {
			i := w.IntN(len(text))
			text = text[:i] + w.pick("", " ", " ", "\n", "-", "- ", ":", ": ", ",", "#", `"`, "[", "]", "}", "*", "a", "0", "\t", "é") + text[i+w.IntN(2):]
		}
		newGrower := func() *grower {
			anchors := map[string]anchor{"mx": {&node{kind: quotable, text: "anchored"}, 3}}
			return &grower{file: "f", problems: new(Problems), before: 7, anchors: anchors, named: map[string]bool{"mx": true}}
		}
		plain, full := newGrower(), newGrower()
		got := plain.parsePlain(text)
		if got == nil {
			if plain.nodes+plain.aliased != 0 {
				t.Fatalf("values stay counted after\n%s", text)
			}
			continue
		}
		read++
		if want := full.parse(text); !reflect.DeepEqual(got, want) || len(*full.problems) > 0 || plain.nodes != full.nodes || plain.aliased != full.aliased {
			t.Errorf("%q\n got %s\nwant %s %v", text, describe(got), describe(want), *full.problems)
			if failed++; failed == 8 {
				return
			}
		}
	}
	if read < rounds/4 {
		t.Errorf("only %d of %d texts were read", read, rounds)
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

func TestPositionsActLikeAMap(t *testing.T) {
	random, want := rand.New(rand.NewPCG(3, 4)), map[string]Position{}
	var got positions
	items := []string{"tenants[0]", "tenants[2]", "tenants[02]", "routes[2]", "routes[]", "routes[1", "relay.routes[2]"}
	for i := range 20_000 {
		path := items[random.IntN(len(items))] + []string{"", ".name", fmt.Sprintf(".block[%d]", random.IntN(2*maxSpots))}[random.IntN(3)]
		if at, ok := got.get(path); at != want[path] || ok != (at != Position{}) {
			t.Fatalf("step %d: %s is at %v (%t), want %v", i, path, at, ok, want[path])
		}
		if random.IntN(4) == 0 {
			got.delete(path)
			delete(want, path)
		} else {
			want[path] = Position{fmt.Sprint("f", i%3), i, i % 7}
			got.set(path, want[path])
		}
	}
}

func BenchmarkLoadTenants(b *testing.B) {
	var routes, tenants strings.Builder
	for i := range 20_000 {
		fmt.Fprintf(&routes, "  - domains: [t%d.test]\n    tenant: t%[1]d\n    servers: [{address: \"127.0.0.1:26\"}]\n", i)
		fmt.Fprintf(&tenants, "  - name: t%d\n    admins: [it@t%[1]d.test]\n", i)
	}
	source := Source{File: filepath.Join(b.TempDir(), "sluice.yaml")}
	text := "hostname: mx.test\nlisteners: [{address: \"127.0.0.1:0\"}]\nroutes:\n" + routes.String() + "tenants:\n" + tenants.String()
	if err := os.WriteFile(source.File, []byte(text), 0o600); err != nil {
		b.Fatal(err)
	}
	b.ReportAllocs()
	for b.Loop() {
		if _, ps := Load(source, &Modules{Attachments: func(*Attachments) (*policy.Opaque, error) { return nil, nil }}); len(ps) > 0 {
			b.Fatal(ps[0])
		}
	}
}
