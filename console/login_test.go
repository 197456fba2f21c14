package console

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/emersion/go-message/mail"

	"sluice/cluster/seal"
	"sluice/config/settings"
	"sluice/console/internal/signin"
	"sluice/console/internal/web"
)

// mailed returns the sign-in link that came to an address, or "".
func (w *world) mailed(to string) string {
	w.t.Helper()
	w.Close()
	message := w.sent[to]
	delete(w.sent, to)
	if message == "" {
		return ""
	}
	r, err := mail.CreateReader(strings.NewReader(message))
	if err != nil {
		w.t.Fatal(err)
	}
	part, err := r.NextPart()
	if err != nil {
		w.t.Fatal(err)
	}
	body, err := io.ReadAll(part.Body)
	if err != nil {
		w.t.Fatal(err)
	}
	return regexp.MustCompile(`/login/\S+`).FindString(string(body))
}

func TestSignInByMail(t *testing.T) {
	w := newWorld(t)
	v := w.stranger()
	if r := v.get("/quarantine"); r.Header().Get("Location") != "/login?to=%2Fquarantine" {
		t.Errorf("a stranger is led to %q", r.Header().Get("Location"))
	}
	known := text(v.press("/login", "address", "Ann@School.test"))
	link := w.mailed("ann@school.test")
	if link == "" {
		t.Fatal("no link has come")
	}
	if strings.Contains(link, "ann") {
		t.Errorf("an address stands in a link: %s", link)
	}
	unknown := text(v.press("/login", "address", "Eve@School.test"))
	if w.mailed("eve@school.test") != "" {
		t.Error("a link was sent to a mailbox that does not exist")
	}
	if strings.ReplaceAll(unknown, "Eve", "Ann") != known {
		t.Error("one can see which mailboxes exist")
	}
	if r := v.get(link); r.Code != http.StatusSeeOther {
		t.Fatalf("the link: %d", r.Code)
	}
	if r := v.get("/"); r.Header().Get("Location") != "/quarantine" {
		t.Errorf("a user is led to %q", r.Header().Get("Location"))
	}
	if r := v.get("/quarantine"); r.Code != http.StatusOK || !strings.Contains(text(r), "ann@school.test") {
		t.Errorf("signed in: %d", r.Code)
	}
	v.press("/logout")
	if r := v.get("/quarantine"); r.Code != http.StatusSeeOther {
		t.Errorf("signed out: %d", r.Code)
	}
	w.pass(web.SignInLife)
	if r := v.get(link); r.Code != http.StatusNotFound {
		t.Errorf("the link works for longer than 15 minutes: %d", r.Code)
	}
}

func TestThreeLinksAnHour(t *testing.T) {
	w := newWorld(t)
	for i, want := range []bool{true, true, true, false, false} {
		w.stranger().press("/login", "address", "ann@school.test")
		if got := w.mailed("ann@school.test") != ""; got != want {
			t.Errorf("link %d: sent %t", i+1, got)
		}
	}
	w.pass(signin.LinkWindow)
	w.stranger().press("/login", "address", "ann@school.test")
	if w.mailed("ann@school.test") == "" {
		t.Error("no link after an hour")
	}
}

func TestLinksThatWereNotSent(t *testing.T) {
	w, tried := newWorld(t), 0
	working := w.Deliver
	ask := func(n int) (sent int) {
		for range n {
			if page := text(w.stranger().press("/login", "address", "ann@school.test")); !strings.Contains(page, "mail server is down") {
				t.Fatal(page)
			}
			if w.mailed("ann@school.test") != "" {
				sent++
			}
		}
		return sent
	}
	w.Deliver = func(context.Context, string, []byte) bool { tried++; return false }
	if ask(20); tried != 10 {
		t.Errorf("%d attempts in an outage", tried)
	}
	w.pass(15 * time.Minute)
	ask(4)
	w.Deliver = working
	if sent := ask(5); sent != 3 {
		t.Errorf("%d links after it", sent)
	}
}

func TestLinksGoToAHundredOutsideAddressesOfATenant(t *testing.T) {
	w := newWorld(t)
	w.Operators = func() []string { return []string{"ops@abroad.test"} }
	w.setSite(relayingSite{w.Site})
	appoint := func(tenant, address string) {
		change := settings.Change{Owner: "tenant:" + tenant, Kind: settings.Helpdesk, Name: address, Value: "yes"}
		if err := w.book.Put(t.Context(), settings.Author{Name: "it"}, change); err != nil {
			t.Fatal(err)
		}
	}
	pages := map[string]bool{}
	getsLink := func(address string) bool {
		pages[strings.ReplaceAll(text(w.stranger().press("/login", "address", address)), address, "")] = true
		return w.mailed(address) != ""
	}
	for _, address := range []string{"ops@abroad.test", "both@abroad.test", "ann@school.test"} {
		appoint("clinic", address)
	}
	appoint("school", "both@abroad.test")
	appoint("school", "other@abroad.test")
	for i := range 700 { // more than a pod sends in a minute
		address := fmt.Sprintf("p%d@abroad.test", i)
		if appoint("clinic", address); getsLink(address) != (i < 100) {
			t.Fatalf("address %d: sent %t", i+1, i >= 100)
		}
	}
	for _, address := range []string{"p0@abroad.test", "ops@abroad.test", "both@abroad.test", "other@abroad.test", "ann@school.test"} {
		if !getsLink(address) {
			t.Errorf("%s is locked out", address)
		}
	}
	if len(pages) != 1 {
		t.Error("the page shows who got a link")
	}
	if w.pass(signin.LinkWindow - time.Minute); getsLink("p100@abroad.test") {
		t.Error("a further address within the hour")
	}
	if w.pass(time.Minute); !getsLink("p100@abroad.test") {
		t.Error("no further address after an hour")
	}
}

func TestSessionEnds(t *testing.T) {
	w := newWorld(t)
	v := w.as("user", "ann@school.test")
	w.pass(web.SessionLife - time.Second)
	if r := v.get("/quarantine"); r.Code != http.StatusOK {
		t.Errorf("before its end: %d", r.Code)
	}
	w.pass(time.Second)
	if r := v.get("/quarantine"); r.Code != http.StatusSeeOther {
		t.Errorf("at its end: %d", r.Code)
	}
}

func TestSecretChanged(t *testing.T) {
	w := newWorld(t)
	v := w.as("user", "ann@school.test")
	w.Keys = seal.New([]byte("new"), []byte("secret"))
	if r := v.get("/quarantine"); r.Code != http.StatusOK {
		t.Errorf("while the old secret is listed: %d", r.Code)
	}
	w.Keys = seal.New([]byte("new"))
	if r := v.get("/quarantine"); r.Code != http.StatusSeeOther {
		t.Errorf("when it is not any more: %d", r.Code)
	}
}

// What was sealed for one purpose is no use for another.
func TestSealsAreNotMixed(t *testing.T) {
	w := newWorld(t)
	link, err := w.core.Sessions.SignInLink("operator", "")
	if err != nil {
		t.Fatal(err)
	}
	v := w.stranger()
	v.cookies[w.core.Sessions.CookieName("session")] = link[strings.LastIndexByte(link, '/')+1:]
	if r := v.get("/status"); r.Code != http.StatusSeeOther {
		t.Errorf("a sign-in link as a session's cookie: %d", r.Code)
	}
}

func TestPrintedLinks(t *testing.T) {
	w := newWorld(t)
	for _, r := range []struct{ role, of, home string }{
		{"operator", "", "/status"}, {"admin", "school", "/mail"}, {"helpdesk", "tenant:school", "/mail"}, {"user", "ann@school.test", "/quarantine"},
	} {
		if got := w.as(r.role, r.of).get("/").Header().Get("Location"); got != r.home {
			t.Errorf("%s of %q begins at %q", r.role, r.of, got)
		}
	}
	for _, r := range [][2]string{{"king", ""}, {"admin", "nobody"}, {"user", "ann"}, {"", ""}} {
		if link, err := w.core.Sessions.SignInLink(r[0], r[1]); err == nil {
			t.Errorf("%s of %q has a link: %s", r[0], r[1], link)
		}
	}
}
