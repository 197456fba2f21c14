package daemon

import (
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"sluice/config/settings"
	"sluice/policy"
)

// TestControlIsForThisHost: whoever can reach the admin address from elsewhere, or by a page
// in the operator's browser, changes nothing and reads no names.
func TestControlIsForThisHost(t *testing.T) {
	p := newTestProgram(t, goodConfig(t, ""))
	for _, c := range []struct {
		method, path, from, origin string
		want                       int
	}{
		{"GET", "/-/api/v1/mail", "127.0.0.1:9", "", http.StatusOK},
		{"GET", "http://spam.test:8025/-/api/v1/mail", "127.0.0.1:9", "", http.StatusForbidden}, // a name that leads here
		{"POST", "http://spam.test:8025/-/console?as=operator", "127.0.0.1:9", "http://spam.test:8025", http.StatusForbidden},
		{"POST", "http://spam.test:8025/-/reports", "127.0.0.1:9", "http://spam.test:8025", http.StatusUnauthorized},
		{"GET", "http://LocalHost/-/lists", "127.0.0.1:9", "", http.StatusOK},
		{"GET", "http://[::1]/-/lists", "[::1]:9", "", http.StatusOK},
		{"GET", "/-/lists", "127.0.0.1:9", "", http.StatusOK},
		{"GET", "/-/lists", "[::1]:9", "", http.StatusOK},
		{"GET", "/-/lists", "192.0.2.1:9", "", http.StatusForbidden},
		{"GET", "/-/explain?subject=y.test", "192.0.2.1:9", "", http.StatusForbidden},
		{"POST", "/-/lists?list=block&entry=spam.test", "192.0.2.1:9", "", http.StatusForbidden},
		{"POST", "/-/lists?list=block&entry=spam.test", "127.0.0.1:9", "http://spam.test", http.StatusForbidden},
		{"POST", "/-/forget?subject=y.test", "127.0.0.1:9", "http://spam.test", http.StatusForbidden},
		{"DELETE", "/-/lists?entry=spam.test", "127.0.0.1:9", "", http.StatusNotFound},
	} {
		if !strings.HasPrefix(c.path, "http:") {
			c.path = "http://127.0.0.1:8025" + c.path
		}
		r := httptest.NewRequest(c.method, c.path, nil)
		r.RemoteAddr = c.from
		if c.origin != "" {
			r.Header.Set("Origin", c.origin)
		}
		w := httptest.NewRecorder()
		asOwnAccount(p.adminHandler()).ServeHTTP(w, r)
		if w.Code != c.want {
			t.Errorf("%s %s from %s: %d %s", c.method, c.path, c.from, w.Code, w.Body)
		}
	}
}

// TestListsByCommand adds entries and checks their effect on mail.
func TestListsByCommand(t *testing.T) {
	p := newTestProgram(t, goodConfig(t, "block: [always.test]\n"))
	listed := func(sender string) policy.Listing {
		m, err := policy.ParseMailbox(sender)
		if err != nil {
			t.Fatal(err)
		}
		snapshot := p.site.State().Setup.Policy
		return snapshot.Scope(policy.Mailbox{Local: "b", Domain: "y.test"}).Listed(m, netip.MustParseAddr("127.0.0.1"))
	}
	add := func(list, entry string, life time.Duration) error {
		_, err := p.lists.addToList(list, entry, life)
		return err
	}
	for _, c := range []struct {
		list, entry string
		life        time.Duration
		problem     string // "": none
	}{
		{"block", "spam.test", time.Hour, ""},
		{"block", "Spam.TEST", 2 * time.Hour, ""}, // the same
		{"allow", "a@always.test 127.0.0.0/8", time.Hour, ""},
		{"deny", "spam.test", time.Hour, "want"},
		{"block", "*@spam.test", time.Hour, `write "spam.test"`},
		{"block", "192.0.2.*", time.Hour, "not an entry"},
		{"block", "sp*m@spam.test", time.Hour, "stands for itself"},
		{"block", "file:/etc/passwd", time.Hour, "not an entry"},
		{"block", "a@spam.test" + strings.Repeat(" 192.0.2.1", 50), time.Hour, "longer"},
		{"block", "spam.test", 0, "lasts"},
		{"block", "spam.test", 1000 * time.Hour, "lasts"},
	} {
		err := add(c.list, c.entry, c.life)
		if c.problem == "" && err != nil || c.problem != "" && (err == nil || !strings.Contains(err.Error(), c.problem)) {
			t.Errorf("%s %s for %s: %v, want %q", c.list, c.entry, c.life, err, c.problem)
		}
	}
	if all := p.lists.listEntries(); len(all) != 2 || all[1].Entry != "Spam.TEST" || time.Until(all[1].Until) < time.Hour {
		t.Errorf("%+v", all)
	}
	for sender, want := range map[string]policy.Listing{
		"a@spam.test": policy.Blocked, "a@always.test": policy.Allowed, "b@always.test": policy.Blocked, "a@x.test": policy.Unlisted,
	} {
		if got := listed(sender); got != want {
			t.Errorf("%s: %d, want %d", sender, got, want)
		}
	}
	if _, err := p.reload(); err != nil {
		t.Fatal(err)
	}
	if listed("a@spam.test") != policy.Blocked {
		t.Error("a reload forgets the lists")
	}
	if err := p.lists.removeFromList(t.Context(), "spam.test"); err != nil || listed("a@spam.test") != policy.Unlisted {
		t.Errorf("removed: %v, %d", err, listed("a@spam.test"))
	}
	if _, err := p.lists.addTyped(t.Context(), "block", "A <a@x.test>; @spam.test", time.Hour); err != nil || listed("a@x.test") != policy.Blocked || listed("a@spam.test") != policy.Blocked {
		t.Errorf("two entries at once: %v", err)
	}
	if err := p.lists.removeTyped(t.Context(), "A <a@x.test>; @spam.test"); err != nil || listed("a@x.test") != policy.Unlisted || listed("a@spam.test") != policy.Unlisted {
		t.Errorf("removed as they were added: %v", err)
	}
	if err := p.site.Book().Put(t.Context(), settings.Author{Name: "u"}, settings.Change{Owner: "u@y.test", Kind: settings.Allow, Name: "taken.test", Value: "yes"}); err != nil {
		t.Fatal(err)
	}
	if warning, _ := p.lists.addTyped(t.Context(), "block", "kim@taken.test", time.Hour); !strings.Contains(warning, `u@y.test can still get such mail, as the allow entry "taken.test"`) {
		t.Errorf("a block that a user's entry beats: %q", warning)
	}
	if warning, _ := p.lists.addToList("allow", "y.test", time.Hour); warning == "" {
		t.Error("no warning that everybody can write in the name of y.test")
	}
}

func TestTypedEntries(t *testing.T) {
	for text, want := range map[string]string{
		"Spam.TEST 192.0.2.1":                   "Spam.TEST 192.0.2.1",
		"Miller, Ann <ann@x.test>; *@spam.test": "ann@x.test|spam.test",
		"\u200bann@x.test":                      "ann@x.test",
		"ann@x.test OK":                         `"OK" is not what this list does`,
		"sp*m@x.test":                           "stands for itself",
		"file:block.txt":                        "not an entry",
		"# ann@x.test":                          "not an entry",
	} {
		entries, _, err := ReadEntries("block", text)
		if err == nil && strings.Join(entries, "|") != want || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %q, %v", text, entries, err)
		}
	}
}
