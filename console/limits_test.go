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
		err, wholeErr := post().inputMailboxes(map[string]any{"add": &add}), post().input(&whole)
		if _, worded := errors.AsType[*failure](err); err != nil && !worded || err == nil && (wholeErr != nil || len(add.all) != len(whole.Add)) {
			t.Errorf("as a stream: %d entries, %v; as a whole: %d, %v", len(add.all), err, len(whole.Add), wholeErr)
		}
	})
}
