package tenants

import (
	"errors"
	"net/http/httptest"
	"strings"
	"testing"

	"sluice/config/tenant/mailboxes"
	"sluice/console/internal/web"
)

func FuzzMailboxInput(f *testing.F) {
	for _, seed := range []string{``, `null`, `[]`, `{"add": null}`, `{"ADD": ["a", {"addresses": ["b"]}, null]}`, `{"add": [1]}`, `{"add": [`, `{"add"`, `{1}`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		post := func() *web.Call {
			return &web.Call{Request: httptest.NewRequest("POST", "/", strings.NewReader(text)), JSON: true}
		}
		var whole struct{ Add []givenMailbox }
		add := givenMailboxes{check: func(mailboxes.Mailbox) error { return nil }}
		err, wholeErr := inputMailboxes(post(), map[string]any{"add": &add}), post().Input(&whole)
		if _, worded := errors.AsType[*web.Failure](err); err != nil && !worded || err == nil && (wholeErr != nil || len(add.all) != len(whole.Add)) {
			t.Errorf("as a stream: %d entries, %v; as a whole: %d, %v", len(add.all), err, len(whole.Add), wholeErr)
		}
	})
}
