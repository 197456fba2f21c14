package e2e

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// takeTrail returns the lines of the trail that all pods have written since the last call, sorted.
func (g *together) takeTrail() (all []string) {
	g.t.Helper()
	for pod, p := range g.pods {
		const last = "end.trail.test"
		answer, err := http.Post("http://"+g.members[pod].admin+"/-/forget?subject="+last, "", nil)
		if err != nil {
			g.t.Fatal(err)
		}
		answer.Body.Close()
		for line := p.await(""); line["name"] != last; line = p.await("") {
			if !slices.Contains([]any{"change", "sign_in", "access"}, line["msg"]) {
				continue
			}
			if text := fmt.Sprint(line); strings.Contains(text, "@") || strings.Contains(text, "s3cret") || strings.Contains(text, "/login/") {
				g.t.Errorf("pod %d has written %s", pod, text)
			}
			all = append(all, fmt.Sprint(line["msg"], " ", line["who"], " ", line["kind"], " ", line["ok"]))
		}
	}
	slices.Sort(all)
	return all
}

// logChangesOnce is a row of TestPodsTogether.
func (g *together) logChangesOnce() {
	g.takeTrail()
	want := func(lines ...string) {
		g.t.Helper()
		if got := g.takeTrail(); !slices.Equal(got, lines) {
			g.t.Errorf("the pods have written %q, want %q", got, lines)
		}
	}
	g.api(0, "PATCH /settings/tenant:", `{"helpdesk": ["trail@y.test"]}`, nil)
	want("change command helpdesk true")
	g.mustCommand(1, "list", "add", "block", "a@trail.test")
	want("change command block true")
	g.mustCommand(1, "list", "remove", "a@trail.test")
	want("change command block true")
	g.mustCommand(2, "reload")
	want("change command reload true")

	_, link := g.command(1, "", "console")
	browser := newBrowser(g.t)
	open := func(answer *http.Response, err error) {
		if err != nil || answer.StatusCode >= 400 {
			g.t.Fatal(answer, err)
		}
		answer.Body.Close()
	}
	_, sealed, _ := strings.Cut(link, "/login/")
	at := "http://" + g.members[1].admin
	open(browser.Get(at + "/login/" + strings.Fields(sealed)[0]))
	want("change command sign_in true", "sign_in sluice console <nil> true")
	open(browser.PostForm(at+"/settings/trail@y.test?section=spam", url.Values{"was.sensitivity": {"normal"}, "sensitivity": {"strict"}}))
	want("change sluice console sensitivity true")
	var page struct{ Changes []struct{ Time string } }
	g.api(1, "GET /changes", "", &page)
	open(browser.PostForm(at+"/changes", url.Values{"time": {page.Changes[0].Time}}))
	want("change sluice console sensitivity true")
	g.api(2, "PATCH /settings/tenant:", `{"helpdesk": null}`, nil)
	want("change command helpdesk true")
}
