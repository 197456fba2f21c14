package console

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"sluice/config/settings"
)

func TestSignInLinkIsRecorded(t *testing.T) {
	w := newWorld(t)
	w.fill()
	w.site.tenants[2].Admins = append(w.site.tenants[2].Admins, "it@elsewhere.example")
	ops := w.stranger()
	ops.token = "r00t"
	signIn := func(address string) *visitor {
		t.Helper()
		var made struct {
			Link    string
			Expires time.Time
		}
		r := ops.send("POST", "/sign-in-links", `{"for":"`+address+`"}`)
		if err := json.Unmarshal(r.Body.Bytes(), &made); err != nil || r.Code != http.StatusOK || !made.Expires.After(w.now()) {
			t.Fatalf("%s: %d %s", address, r.Code, r.Body)
		}
		v := w.stranger()
		v.get(strings.TrimPrefix(made.Link, w.URL))
		return v
	}
	if page := text(signIn("Ann+shop@school.test").get("/changes")); !strings.Contains(page, "A sign-in link made for ann@school.test") || !strings.Contains(page, "root") || strings.Contains(page, "Undo<") {
		t.Errorf("Ann's changes:\n%s", page)
	}
	if r := signIn("it@elsewhere.example").send("GET", "/lists/school.test", ""); r.Code != http.StatusOK || len(w.book.Of("tenant:", settings.SignIn)) != 1 {
		t.Errorf("an admin whose mail goes elsewhere: %d, %v", r.Code, w.book.all())
	}
	for _, body := range []string{`{}`, `{"for":"ann"}`, `{"for":"nobody@elsewhere.example"}`} {
		if r := ops.send("POST", "/sign-in-links", body); r.Code != http.StatusBadRequest || !strings.Contains(text(r), `"for"`) {
			t.Errorf("%s: %d", body, r.Code)
		}
	}
	w.book.fails = settings.ErrNotSaved
	if r := ops.send("POST", "/sign-in-links", `{"for":"ann@school.test"}`); r.Code != http.StatusServiceUnavailable || strings.Contains(text(r), "/login/") {
		t.Errorf("a link that is not recorded: %d", r.Code)
	}
}
