package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"sluice/daemon/assemble"
)

// Commands fetch a list only if they are asked to, and never show its key.
func TestLinkListsInCommands(t *testing.T) {
	const key = "k3y"
	var asked atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if asked.Add(1); r.URL.Path == "/"+key+"/list" {
			_, _ = io.WriteString(w, "bad.test\ny.test\nnothing\n")
		} else {
			_, _ = io.WriteString(w, "<html>"+r.URL.Path)
		}
	}))
	defer server.Close()
	good := goodConfig(t, fmt.Sprintf("link_lists: [{url: %q}]\n", server.URL+"/"+key+"/list")).File
	bad := goodConfig(t, fmt.Sprintf("link_lists: [{url: %q, name: page}]\n", server.URL+"/"+key)).File
	dir := files(t, map[string]string{"listed": withText("See https://www.bad.test/a"), "own": withText("See https://www.y.test/a")})

	_, out, _ := results(t, "", "--config", good, dir)
	command(t, "", "check-config", good)
	if _, dump, _ := command(t, "", "config", "dump", "--effective", "--config", good); !strings.Contains(dump, "link_lists") || strings.Contains(dump, key) {
		t.Errorf("the dump:\n%s", dump)
	}
	if got := brief(out); !slices.Equal(got, []string{"listed deliver", "own deliver"}) || asked.Load() != 0 {
		t.Errorf("unasked: %q, %d requests", got, asked.Load())
	}
	_, out, _ = results(t, "", "--link-lists", "--config", good, dir)
	if got := brief(out); !slices.Equal(got, []string{"listed tag links.listed", "own deliver"}) {
		t.Errorf("--link-lists: %q", got)
	}
	for want, args := range map[string][]string{
		"link list 127.0.0.1: 2 entries; lines without one: 1, the first is line 3": {"check-config", "--connect", good},
		`"works":false,"entries":0,"cause":"html"`:                                  {"check-config", "--connect", "--json", bad},
		"link list page: it is a page in HTML":                                      {"scan", "--link-lists", "--config", bad, dir},
		"has no link_lists":                                                         {"scan", "--link-lists", dir},
	} {
		if _, stdout, stderr := command(t, "", args...); !strings.Contains(stdout+stderr, want) || strings.Contains(stdout+stderr, key) {
			t.Errorf("%q: %s%s, want %s", args, stdout, stderr, want)
		}
	}
}

// Loading fetches nothing, so presets and public names can stand here.
func TestLinkListSettings(t *testing.T) {
	for lists, want := range map[string]string{
		`{}`:                                                   `needs "url" or "preset"`,
		`{preset: cert}`:                                       "want cert-pl or phishing-database",
		`{url: "ftp://l.test/k3y"}`:                            "want https://HOST/PATH",
		`{url: "https://l.test:k3y/"}`:                         "want https://HOST/PATH",
		`{url: "http://l.test/k3y"}`:                           "without https",
		`{preset: cert-pl, every: 1m}`:                         "more often than every 5m",
		`{url: "file:/l", name: "A b"}`:                        "may have only",
		`{url: "file:/l", max_entries: 20000001}`:              "more than 20000000",
		`{url: "file:/l", except: ["https://a.test/"]}`:        "is no host name",
		`{url: "file:/l"}, {url: "file:/l"}`:                   "the same url",
		`{url: "file:/l", name: a}, {url: "file:/m", name: a}`: `has the name "a"`,
	} {
		_, found := assemble.Load(goodConfig(t, "link_lists: ["+lists+"]\n"))
		if len(found) != 1 || !strings.Contains(found.Error(), want) || strings.Contains(found.Error(), "k3y") {
			t.Errorf("%s: %v, want %q", lists, found, want)
		}
	}
	var got []string
	l := mustLoad(t, goodConfig(t, `link_lists: [{preset: cert-pl}, {url: "https://L.test/a"}, {url: "https://l.test/b", except: [Bücher.test]}]`+"\n"))
	for _, s := range l.LinkListSettings {
		got = append(got, fmt.Sprint(s.Name, " ", s.URL.Path, " ", s.Every, s.Except))
	}
	if want := []string{"cert-pl /domains/v2/domains.txt 10m0s []", "l.test /a 10m0s []", "l.test-2 /b 10m0s [xn--bcher-kva.test]"}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
