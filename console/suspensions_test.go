package console

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/config/settings"
	"sluice/console/backend"
	"sluice/policy"
)

// fakeSuspensions has senders of two tenants. They stay suspended unless it forgets.
type fakeSuspensions struct {
	forgets bool
	resumed []string
	err     error
}

func (f *fakeSuspensions) List() []backend.Suspension {
	return slices.DeleteFunc([]backend.Suspension{
		{Address: ann, Tenant: "school", Since: noon.Add(-time.Hour), Reason: "unknown", Count: 24, Of: 40},
		{Address: "dr@clinic.test", Tenant: "clinic", Since: noon.Add(-26 * time.Hour), Reason: "refused", Count: 5},
		{Address: `"<b>"` + strings.Repeat("long", 14) + "@school.test", Tenant: "school", Since: noon.Add(-50 * time.Hour), Reason: "refused", Count: 5, Watched: true},
	}, func(s backend.Suspension) bool { return f.forgets && slices.Contains(f.resumed, s.Address) })
}

func (f *fakeSuspensions) Renew(context.Context) error      { return f.err }
func (f *fakeSuspensions) SenderOf(m policy.Mailbox) string { return string(m.AppendAddress(nil)) }

func (f *fakeSuspensions) Resume(_ context.Context, s backend.Suspension) error {
	f.resumed = append(f.resumed, s.Address)
	return nil
}

func TestResume(t *testing.T) {
	w, browsers, _ := newGateWorld(t)
	for letter, v := range browsers {
		fake := &fakeSuspensions{forgets: true}
		w.Suspensions = fake
		w.begin()
		may := strings.ContainsRune("aAo", letter)
		if linked := strings.Contains(text(v.get("/changes")), `href="/suspensions"`); linked != (may || letter == 'c') {
			t.Errorf("%c: linked: %t", letter, linked)
		}
		r := v.press("/suspensions", "address", "Ann@school.test")
		records := w.book.Of("tenant:school", settings.Resume)
		if !may {
			if len(fake.resumed)+len(records) > 0 || r.Code != http.StatusNotFound && letter != '-' {
				t.Errorf("%c: %d, resumed %q", letter, r.Code, fake.resumed)
			}
			continue
		}
		if page := text(r); !strings.Contains(page, ann+" may send again") || strings.Contains(page, "24 of 40") || strings.Contains(page, `<b>"`) {
			t.Errorf("%c: %s", letter, page)
		}
		if page := text(browsers['a'].get("/changes")); len(records) != 1 || !strings.Contains(page, "The suspension of ann@school.test ended") {
			t.Errorf("%c: %v, %s", letter, records, page)
		}
		if strings.Contains(text(browsers['c'].get("/changes")), ann) {
			t.Errorf("%c: the clinic sees the change", letter)
		}
	}
	w.Suspensions = &fakeSuspensions{err: errors.New("down")}
	if code := browsers['a'].get("/suspensions").Code; code != http.StatusServiceUnavailable {
		t.Errorf("without Redis: %d", code)
	}
}
