package sender

import (
	"fmt"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/stream/mime"
)

func TestReadFrom(t *testing.T) {
	for value, want := range map[string]string{
		"Doe, Jo\r\n <jo@x.test>, (Bo) bo@y.test": "Jo|jo|x.test Bo|bo|y.test",
		"Jo <jo@x.test> <bo@y.test>":              "Jo|bo|y.test",
		"=?utf-8?q?Jo_=3Cjo=40x.test=3E?=":        "Jo|jo|x.test",
		"nobody:;":                                "",
	} {
		var got []string
		for _, b := range ReadFrom([][]byte{[]byte(value)}).Fields[0].Boxes {
			got = append(got, fmt.Sprintf("%s|%s|%s", b.Name, b.Local, b.Domain))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q: %q, want %q", value, got, want)
		}
	}
	for n, long := range map[int]bool{MostPlain: false, MostPlain + 1: true, 1000: true} {
		f := ReadFrom([][]byte{[]byte(strings.Repeat("a@x.test,", n))})
		if f.IsLong() != long || len(f.Fields[0].Boxes) != min(n, mostElements) {
			t.Errorf("%d addresses: %d read, long: %t", n, len(f.Fields[0].Boxes), f.IsLong())
		}
	}
}

// A follower is a module that needs From.
type follower struct {
	scanner
	own  Reader
	last *Field
}

func (f *follower) Field(p *filter.Part, m mime.Field) { f.last = f.own.Take(p, m) }
func (f *follower) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	f.own.Follow(ch)
	return f
}

// Modules behind the Module share its reading, and others get the same result.
func TestFromIsReadOnce(t *testing.T) {
	early, a, b := new(follower), new(follower), new(follower)
	chain, err := filter.New(filter.Entry{Module: filter.Content{}}, filter.Entry{Module: named{early, "early"}}, Module{}.Entry(),
		filter.Entry{Module: named{a, "a"}}, filter.Entry{Module: named{b, "b"}})
	if err != nil {
		t.Fatal(err)
	}
	visit := chain.Visit()
	defer visit.Close()
	run := visit.Begin(t.Context(), filter.Envelope{Size: -1})
	defer run.Close()
	run.Open(nil)
	run.Write([]byte("From: a@x.test\r\nFrom: b@y.test\r\n\r\nHello\r\n"))
	run.Finish(t.Context())
	for _, f := range []*follower{early, a, b} {
		if len(f.own.Fields) != 2 || string(f.last.Boxes[0].Local) != "b" {
			t.Errorf("%+v", f.own)
		}
	}
	if a.last != b.last {
		t.Error("each module has read From")
	}
}

type named struct {
	*follower
	name string
}

func (n named) Name() string { return n.name }
