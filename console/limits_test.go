package console

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"sluice/internal/tenant/mailboxes"
	"sluice/settings"
)

func TestLargeRequestsTakeTurns(t *testing.T) {
	w := newWorld(t)
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	try := func(size int) (func(), error) {
		r := httptest.NewRequestWithContext(gone, "POST", "/", strings.NewReader(strings.Repeat(" ", size)))
		r.ContentLength = -1
		return w.awaitTurn(&endpoint{path: "/lists/{owner}"}, &call{Request: r, w: httptest.NewRecorder()})
	}
	w.large <- struct{}{}
	if _, err := try(largeBody); err != nil {
		t.Errorf("a small request waits: %v", err)
	}
	if _, err := try(largeBody + 1); !errors.Is(err, errManyLarge) {
		t.Errorf("a second large request: %v", err)
	}
	<-w.large
	for range 2 {
		if r := w.as("operator", "").send("POST", "/lists/school.test", "{}"+strings.Repeat(" ", largeBody)); r.Code != http.StatusOK {
			t.Errorf("a large request by itself: %d", r.Code)
		}
	}
}

func TestLongSearchesTakeTurns(t *testing.T) {
	w, long := newWorld(t), strings.Repeat("x", largeBody+1)
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	for range maxLong {
		w.long <- struct{}{}
	}
	for i, c := range []struct {
		query, body string
		want        error
	}{{"x", "x", nil}, {long, "", errManyLarge}, {"", long, errManyLarge}} {
		r := httptest.NewRequestWithContext(gone, "POST", "/?"+c.query, strings.NewReader(c.body))
		if _, err := w.awaitTurn(&endpoint{path: "/mail", least: user}, &call{Request: r, w: httptest.NewRecorder()}); !errors.Is(err, c.want) {
			t.Errorf("request %d: %v", i, err)
		}
	}
}

func TestEveryImportHasTheSameLimits(t *testing.T) {
	w, it := newListedWorld(t)
	ops, cells := w.as("operator", ""), strings.Repeat("x,", 200_001)
	const lists, school, limit = "/lists/tenant:school", "/settings/tenant:school", "200,000 cells"
	for _, path := range []string{lists, schoolBoxes, school} {
		it.importText(path, map[string]string{"to": "block", "file": cells}).want(413, limit)
		if r := it.press(path, "to", "block", "setting", "aliases", map[string]string{lists: "entries", schoolBoxes: "pasted", school: "aliases"}[path], cells); r.Code != 413 {
			t.Errorf("%s without a preview: %d", path, r.Code)
		}
	}
	ops.wantAnswer(413, limit, "POST", lists, `{"paste": {"block": "`+cells+`"}}`)
	ops.wantAnswer(413, limit, "POST", lists, `{"add": {"allow": ["`+cells+`"]}}`)
	ops.wantAnswer(413, limit, "PATCH", school, `{"admins": ["`+cells+`"]}`)
	if r := it.press(reportsPath, "as", strings.Repeat("x", maxBody)); r.Code != 413 {
		t.Errorf("a large report without a file: %d", r.Code)
	}
	var words strings.Builder
	for i := range 1001 {
		fmt.Fprintf(&words, `"word%d",`, i)
	}
	ops.wantAnswer(400, "1000 words", "PATCH", school, `{"banned": {"words": [`+words.String()+`""]}}`) // the wrong one is not reached
	if _, err := (ruleForm{IsExpression: true, When: cells}).entry(); err == nil {
		t.Error("a huge rule would be compiled")
	}
}

// A fullBook has one entry less on each block list than there is room for.
type fullBook struct{ Book }

func (fullBook) Of(_, kind string) (all []settings.Record) {
	for i := 1; i < maxEntries && kind == settings.Block; i++ {
		all = append(all, settings.Record{Change: settings.Change{Name: fmt.Sprint(i, ".test")}})
	}
	return all
}

func TestListsHaveALimit(t *testing.T) {
	c := &Console{Config: Config{Book: fullBook{}}}
	two := listing{Allow: []string{"a.test", "b.test"}}
	if c.checkRoom("school.test", &listRequest{Add: two}) == nil {
		t.Error("the lists grow beyond their limit")
	}
	for _, in := range []listRequest{{Add: listing{Allow: []string{"a.test", "1.test"}}}, {Add: two, Remove: listing{Block: []string{"1.test"}}}} {
		if err := c.checkRoom("school.test", &in); err != nil {
			t.Errorf("%v: %v", in, err)
		}
	}
}

func FuzzMailboxInput(f *testing.F) {
	for _, seed := range []string{``, `null`, `[]`, `{"add": null}`, `{"ADD": ["a", {"addresses": ["b"]}, null]}`, `{"add": [1]}`, `{"add": [`, `{"add"`, `{1}`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		post := func() *call {
			return &call{Request: httptest.NewRequest("POST", "/", strings.NewReader(text)), json: true}
		}
		var whole struct{ Add []givenMailbox }
		add := givenMailboxes{check: func(mailboxes.Mailbox) error { return nil }}
		err, wholeErr := inputMailboxes(post(), map[string]any{"add": &add}), post().input(&whole)
		if _, worded := errors.AsType[*failure](err); err != nil && !worded || err == nil && (wholeErr != nil || len(add.all) != len(whole.Add)) {
			t.Errorf("as a stream: %d entries, %v; as a whole: %d, %v", len(add.all), err, len(whole.Add), wholeErr)
		}
	})
}
