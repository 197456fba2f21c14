package daemon

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/config"
	"sluice/internal/testkit/smtptest"
	"sluice/policy"
	"sluice/reports"
	"sluice/store"
	"sluice/stream/wire"
)

// releasedTokens is tokens.json.
type releasedTokens struct {
	Time                   time.Time // just after the samples were made
	Digest, SignIn, Cookie string
	Hashed                 string // the id of the message in bucket-hashed
}

func readReleasedJSON(t *testing.T, name string, v any) {
	t.Helper()
	if err := json.Unmarshal([]byte(readReleased(t, name)), v); err != nil {
		t.Fatalf("%s: %v", name, err)
	}
}

// atRelease runs f in virtual time, on the day of the samples, so that none of them has expired.
func atRelease(t *testing.T, f func(t *testing.T, tokens releasedTokens)) {
	var tokens releasedTokens
	readReleasedJSON(t, "tokens.json", &tokens)
	smtptest.Bubble(t, func(t *testing.T) {
		time.Sleep(time.Until(tokens.Time))
		f(t, tokens)
	})
}

// startOnBucket starts a program without sessions whose store has the objects of a sample bucket.
func startOnBucket(t *testing.T, bucket, more string) *Proxy {
	t.Helper()
	url := "file://" + t.TempDir()
	s, err := store.Open(store.Config{Name: "old", URL: url})
	if err != nil {
		t.Fatal(err)
	}
	err = fs.WalkDir(os.DirFS(released+bucket), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		return s.Put(t.Context(), name, []byte(readReleased(t, bucket+"/"+name)))
	})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "sluice.yaml")
	writeFile(t, file, readReleased(t, "sluice.yaml")+fmt.Sprintf("stores: [{name: old, url: %q}]\n", url)+more)
	p := newTestProgram(t, config.Source{File: file})
	startServices(t, p)
	return p
}

// hasAllOf reports whether the JSON value got has all that want has. It may have further fields.
func hasAllOf(got, want any) bool {
	switch want := want.(type) {
	case map[string]any:
		fields, is := got.(map[string]any)
		for key, value := range want {
			inner, there := fields[key]
			is = is && there && hasAllOf(inner, value)
		}
		return is
	case []any:
		items, is := got.([]any)
		return is && slices.EqualFunc(items, want, hasAllOf)
	}
	return got == want
}

// The journal, the checkpoint and the segments give the answers that they gave, and are in force.
func TestReleasedBucketOpens(t *testing.T) {
	atRelease(t, func(t *testing.T, _ releasedTokens) {
		p := startOnBucket(t, "bucket", "")
		var answers map[string]any
		readReleasedJSON(t, "answers.json", &answers)
		for route, want := range answers {
			var got any
			text := callAdmin(p, "GET /-/api/v1"+route, "").Body.Bytes()
			if json.Unmarshal(text, &got) != nil || !hasAllOf(got, want) {
				t.Errorf("%s: got %s\nwant %v", route, text, want)
			}
		}

		inForce := p.site.State().Setup.Policy
		mailbox := func(address string) policy.Mailbox {
			m, err := policy.ParseMailbox(address)
			if err != nil {
				t.Fatal(err)
			}
			return m
		}
		ann, elsewhere := mailbox("ann@school.test"), netip.MustParseAddr("198.51.100.1")
		if inForce.Personal(ann, mailbox("a@ads.test"), elsewhere) == inForce.Personal(ann, mailbox("a@other.test"), elsewhere) {
			t.Error("the list in the checkpoint has no effect")
		}
		for _, h := range answers["/quarantine"].(map[string]any)["held"].([]any) {
			h := h.(map[string]any)
			if got := inForce.Released(ann, h["id"].(string)); got != (h["state"] == "released") {
				t.Errorf("mail from %s is %s, but policy says that its release is %v", h["from"], h["state"], got)
			}
		}
	})
}

func TestReleasedHashedAddressesAreFound(t *testing.T) {
	atRelease(t, func(t *testing.T, tokens releasedTokens) {
		p := startOnBucket(t, "bucket-hashed", "tracking: {addresses: hashed}\n")
		for sender, want := range map[string]bool{"hidden@partner.test": true, "other@partner.test": false} {
			if got := callAdmin(p, "GET /-/api/v1/mail?from="+sender, "").Body.String(); strings.Contains(got, tokens.Hashed) != want {
				t.Errorf("a search for %s gives %s", sender, got)
			}
		}
	})
}

func TestReleasedLinksAndCookieWork(t *testing.T) {
	atRelease(t, func(t *testing.T, tokens releasedTokens) {
		p := startOnBucket(t, "bucket", "")
		showsHeld := func(request, cookie string) bool {
			w := callAdmin(p, request, cookie)
			return w.Code == http.StatusOK && strings.Contains(w.Body.String(), "tap@partner.test")
		}
		if showsHeld("GET /quarantine", "") {
			t.Error("held mail is shown without a cookie")
		}
		if !showsHeld("GET /quarantine", tokens.Cookie) {
			t.Error("the cookie signs nobody in")
		}
		cookie, _, _ := strings.Cut(callAdmin(p, "GET "+tokens.SignIn, "").Header().Get("Set-Cookie"), ";")
		if !showsHeld("GET /quarantine", cookie) {
			t.Error("the sign-in link signs nobody in")
		}
		if !showsHeld("GET "+tokens.Digest, "") {
			t.Error("the digest's link does not show its message")
		}
	})
}

func TestReleasedReceiptCounts(t *testing.T) {
	atRelease(t, func(t *testing.T, _ releasedTokens) {
		p := startOnBucket(t, "bucket", "")
		report := "Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\nContent-Type: message/rfc822\r\n\r\n" +
			readReleased(t, "receipt.eml") + "\r\n--b--\r\n"
		for reporter, want := range map[string]int{"ann@school.test": 250, "bea@school.test": 550} {
			m := p.desk.Mailbox(&reports.Addresses{Spam: "spam@report.test"}, reports.Reporter{From: path(t, reporter), Trusted: true})
			if _, err := m.Open(t.Context(), []wire.Rcpt{{To: path(t, "spam@report.test")}}); err != nil {
				t.Fatal(err)
			}
			if err := m.Begin(t.Context(), false); err != nil {
				t.Fatal(err)
			}
			replies, err := m.Commit(t.Context(), net.Buffers{[]byte(report)}, time.Time{})
			if err != nil || len(replies) != 1 || replies[0].Code != want {
				t.Errorf("a report by %s: got %v, %v, want %d", reporter, replies, err, want)
			}
		}
	})
}

// callAdmin sends a request such as "GET /livez" from this host to the admin address.
func callAdmin(p *Proxy, request, cookie string) *httptest.ResponseRecorder {
	method, target, _ := strings.Cut(request, " ")
	r := httptest.NewRequest(method, "http://localhost"+target, nil)
	r.RemoteAddr = "127.0.0.1:1"
	r.Header.Set("Cookie", cookie)
	w := httptest.NewRecorder()
	p.adminHandler().ServeHTTP(w, r)
	return w
}

func TestReleasedRoutesStay(t *testing.T) {
	p := newTestProgram(t, config.Source{
		File: released + "sluice.yaml", Environ: []string{"SLUICE_FINGERPRINT__PUBLISH_FILE=" + released + "feed.key"},
	})
	// A route may answer 404 for a link or an id, but not with the words that it has for an unknown route.
	var unknown []string
	for _, request := range []string{"GET /x/x/x", "GET /-/x", "GET /api/v1/x"} {
		unknown = append(unknown, callAdmin(p, request, "").Body.String())
	}
	exists := func(route string) bool {
		w := callAdmin(p, regexp.MustCompile(`{.*?}`).ReplaceAllString(route, "x"), "")
		return w.Code != http.StatusMethodNotAllowed && (w.Code != http.StatusNotFound || !slices.Contains(unknown, w.Body.String()))
	}
	for _, route := range strings.Split(strings.TrimSpace(readReleased(t, "routes.txt")), "\n") {
		if !exists(route) {
			t.Errorf("%s is gone", route)
		}
	}
	for _, route := range []string{"GET /never", "PUT /mail", "PUT /-/lists", "GET /-/never", "PUT /api/v1/mail", "GET /api/v1/never"} {
		if exists(route) {
			t.Errorf("%s seems to exist, so this test cannot fail", route)
		}
	}
}

// released is the folder with what the released version wrote. Its README says what each file is.
const released = "../../../../testdata/released/"

func readReleased(t *testing.T, name string) string {
	t.Helper()
	return page(t, released+name)
}
