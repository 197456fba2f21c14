package console

import (
	"html"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"

	"sluice/console/backend"
	"sluice/console/internal/web"
	"sluice/internal/manual"
	"sluice/policy/problem"
	"sluice/test/smtptest"
)

// manualFiles are those of the source tree that the program embeds.
type manualFiles struct{}

var embedded = regexp.MustCompile(`^(\.|docs|docs/.*|bench|(README|UPGRADING|CHANGELOG|SECURITY|bench/README)\.md)$`)

func (manualFiles) Open(name string) (fs.File, error) {
	if !embedded.MatchString(name) {
		return nil, fs.ErrNotExist
	}
	return os.DirFS("..").Open(name)
}

func (manualFiles) ReadDir(name string) (kept []fs.DirEntry, err error) {
	all, err := fs.ReadDir(os.DirFS(".."), name)
	for _, entry := range all {
		if embedded.MatchString(strings.TrimPrefix(name+"/"+entry.Name(), "./")) {
			kept = append(kept, entry)
		}
	}
	return kept, err
}

type documentedSite struct{ backend.Site }

func (documentedSite) Manual() fs.FS { return manualFiles{} }

func newWorldWithManual(t *testing.T) *world {
	w := newWorld(t)
	w.fill()
	w.reset()
	w.setSite(documentedSite{w.Site})
	return w
}

func TestOnlyOperatorsGetTheManual(t *testing.T) {
	w := newWorldWithManual(t)
	for name, c := range map[string]struct {
		visitor *visitor
		status  int
	}{
		"a stranger":   {w.stranger(), http.StatusSeeOther},
		"a user":       {w.as("user", ann), http.StatusNotFound},
		"the helpdesk": {w.as("user", "help@school.test"), http.StatusNotFound},
		"an admin":     {w.as("user", "it@school.test"), http.StatusNotFound},
		"an operator":  {w.as("operator", ""), http.StatusOK},
	} {
		for _, path := range []string{"/manual", "/manual/", "/manual/tutorial", "/manual/pictures/status.png", "/manual?q=spool"} {
			if got := c.visitor.get(path).Code; got != c.status {
				t.Errorf("%s: %s answers %d, want %d", name, path, got, c.status)
			}
		}
		if hasLink := strings.Contains(text(c.visitor.get("/mail")), `href="/manual`); hasLink != (c.status == http.StatusOK) {
			t.Errorf("%s has a link to the manual: %v", name, hasLink)
		}
	}
}

// A Site may have no manual.
func TestConsoleWithoutManualNamesItsFiles(t *testing.T) {
	operator := newWorld(t).as("operator", "")
	if page := text(operator.get("/status")); strings.Contains(page, `href="/manual`) || !strings.Contains(page, "docs/checks.md#dns-lists") {
		t.Errorf("Status has a link, or names no file:\n%s", page)
	}
	if got := operator.get("/manual?q=spool").Code; got != http.StatusNotFound {
		t.Errorf("the search answers %d", got)
	}
}

func TestMissingPageOffersTheSearch(t *testing.T) {
	answer := newWorldWithManual(t).as("operator", "").get("/manual/reference/failures")
	if page := text(answer); answer.Code != http.StatusNotFound || !strings.Contains(page, "no such page") || !strings.Contains(page, `name="q"`) {
		t.Errorf("%d:\n%s", answer.Code, page)
	}
}

func TestProblemsLeadToTheirSteps(t *testing.T) {
	w := newWorldWithManual(t)
	operator := w.as("operator", "")
	for code, want := range map[problem.Code]string{
		problem.ServerDown:         "/manual/troubleshooting#your-mail-server-is-down",
		problem.MemoryShort:        "/manual/cluster#when-memory-runs-short", // the first of two links
		problem.CertificateExpires: "/manual/certificates",
		problem.PortShared:         "/manual/reference/problems#port_shared", // no guide has steps for it
	} {
		w.site.status.Problems = []problem.Problem{{Code: code, What: "It fails"}}
		if !strings.Contains(text(operator.get("/status")), `<a href="`+want+`">Look it up</a>`) {
			t.Errorf("%s does not lead to %s", code, want)
		}
	}
}

func TestStatusLinksWhatTheAPINames(t *testing.T) {
	w := newWorldWithManual(t)
	remedy := manual.Locate("Ask <b>. See docs/install.md#add-a-store.")
	w.site.status.Problems = []problem.Problem{{Code: problem.StoreFailing, What: "A store fails", Remedy: remedy}}
	operator := w.as("operator", "")
	page := text(operator.get("/status"))
	if want := `Ask &lt;b&gt;. See <a href="/manual/install#add-a-store">`; !strings.Contains(page, want) || strings.Contains(page, ".md") {
		t.Errorf("Status lacks %s, or names a file:\n%s", want, page)
	}
	if answer := text(operator.send("GET", "/status", "")); !strings.Contains(answer, "docs/install.md#add-a-store") {
		t.Errorf("the API names no file: %s", answer)
	}
}

func TestQueryStaysTextAndHasALimit(t *testing.T) {
	operator := newWorldWithManual(t).as("operator", "")
	for query, want := range map[string]int{
		`"><script>spool</script>`: http.StatusOK,
		"\xff\x00":                 http.StatusOK,
		strings.Repeat("é", 200):   http.StatusOK,
		strings.Repeat("é", 201):   http.StatusBadRequest,
	} {
		answer := operator.get("/manual?q=" + url.QueryEscape(query))
		if page := text(answer); answer.Code != want || strings.Contains(page, "<script>") || !strings.Contains(page, `role="search"`) {
			t.Errorf("%q: %d, want %d:\n%s", query, answer.Code, want, page)
		}
	}
}

func TestURLThatIsTooLongIsNotRepeated(t *testing.T) {
	answer := newWorldWithManual(t).as("operator", "").get("/manual?q=" + strings.Repeat("a", web.MaxURL))
	if size := answer.Body.Len(); answer.Code != http.StatusRequestURITooLong || size > web.MaxURL {
		t.Errorf("%d, with %d bytes", answer.Code, size)
	}
}

func TestPicturesKeepTheirTypeAndRunNothing(t *testing.T) {
	operator := newWorldWithManual(t).as("operator", "")
	header := operator.get("/manual/pictures/status.png").Header()
	if header.Get("Content-Type") != "image/png" || !strings.HasSuffix(header.Get("Content-Security-Policy"), "; sandbox") {
		t.Errorf("a picture has %v", header)
	}
	if got := operator.get("/manual/figures").Header().Get("Content-Security-Policy"); got != web.ContentPolicy {
		t.Errorf("a page has the policy %s", got)
	}
}

var manualLink = regexp.MustCompile(`(?:href|src)="(/manual[^"]*|#[^"]*)"`)

// A crawler follows links into the manual, and those on the pages that it gets there.
type crawler struct {
	t       *testing.T
	visitor *visitor
	pages   map[string]string // by path
}

func (c crawler) follow(from, page string) {
	for _, m := range manualLink.FindAllStringSubmatch(page, -1) {
		link, err := (&url.URL{Path: from}).Parse(html.UnescapeString(m[1]))
		if err != nil {
			c.t.Fatal(err)
		}
		target := page
		if link.Path != from {
			target = c.open(from, link.Path)
		}
		if link.Fragment != "" && !strings.Contains(target, ` id="`+link.Fragment+`"`) {
			c.t.Errorf("%s links to %s, which has no such anchor", from, link)
		}
	}
}

func (c crawler) open(from, path string) string {
	if _, isKnown := c.pages[path]; !isKnown {
		answer := c.visitor.get(path)
		if answer.Code != http.StatusOK {
			c.t.Errorf("%s links to %s, which answers %d", from, path, answer.Code)
		}
		c.pages[path] = text(answer)
		c.follow(path, c.pages[path])
	}
	return c.pages[path]
}

func TestLinksIntoAndWithinTheManual(t *testing.T) {
	smtptest.Unraced(t, "one goroutine reads documents")
	w := newWorldWithManual(t)
	for _, code := range problem.Codes() {
		w.site.status.Problems = append(w.site.status.Problems, problem.Problem{Code: code, What: "It fails"})
	}
	c := crawler{t, w.as("operator", ""), map[string]string{}}
	status := text(c.visitor.get("/status"))
	if got := strings.Count(status, ">Look it up</a>"); got != len(problem.Codes()) {
		t.Errorf("%d of %d problems link to their entries", got, len(problem.Codes()))
	}
	c.follow("/status", status)
	c.follow("/search", text(c.visitor.get("/manual?q=mail")))

	for _, e := range endpoints {
		hasMenu := e.Method == http.MethodGet && e.Least > web.Nobody && e.Page != "" && e.Page != "none"
		if !hasMenu || e.Page == "manual" {
			continue
		}
		view := "/" + strings.Split(e.Path, "/")[1]
		guide := web.FindGuide(view)
		if guide == "" {
			t.Errorf("%s has no row in guides, in web/manual.go", view)
		}
		c.follow(view, `href="`+guide+`"`)
	}
	if !strings.Contains(status, `href="`+web.FindGuide("/status")+`"`) {
		t.Errorf("Status does not link to its guide:\n%s", status)
	}

	// Some pages may have no link to them.
	err := fs.WalkDir(manualFiles{}, ".", func(file string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(file, ".md") {
			c.open(file, manual.MakePath(file, ""))
		}
		return err
	})
	if err != nil || len(c.pages) < 60 {
		t.Errorf("%d pages and pictures were opened: %v", len(c.pages), err)
	}
}
