package console

import (
	"fmt"
	"html"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/config/settings"
	"sluice/console/backend"
	"sluice/policy/banlist"
)

// blockMany blocks s00000@x.test and so on for an owner. The last is the newest.
func (w *world) blockMany(owner string, n int) {
	var changes []settings.Change
	for i := range n {
		changes = append(changes, listed(owner, settings.Block, fmt.Sprintf("s%05d@x.test", i)))
	}
	w.save("it@school.test", changes...)
}

// findIn returns the first group of a pattern's first match in a page, or "".
func findIn(page, pattern string) string {
	if found := regexp.MustCompile(pattern).FindStringSubmatch(page); found != nil {
		return html.UnescapeString(found[1])
	}
	return ""
}

// findLink returns the URL of a list's link with some words, without its anchor.
func findLink(page, key, words string) string {
	return findIn(page, `href="([^"]*)#`+key+`">`+words)
}

var entryOfRow = regexp.MustCompile(`<th scope="row">(?:<bdi>)?([^<]+)`)

// listEntries returns the entries of all lists of a page.
func listEntries(page string) (all []string) {
	for _, row := range entryOfRow.FindAllStringSubmatch(page, -1) {
		all = append(all, row[1])
	}
	return all
}

func TestListsHavePages(t *testing.T) {
	for owner, who := range map[string]string{ann: ann, "school.test": "help@school.test", "tenant:school": "it@school.test"} {
		w := newWorld(t)
		v, path := w.as("user", who), "/lists/"+owner
		w.site.files[owner] = backend.Values{}
		w.blockMany(owner, 50)
		wantTexts(t, text(v.get(path)), []string{"s00000@x.test"}, `role="search"`, "Older")

		w.blockMany(owner, 120)
		w.site.files[owner] = backend.Values{Block: []string{"s00007@x.test", "File.test"}}
		var got, want []string
		for i := 119; i >= 0; i-- {
			want = append(want, fmt.Sprintf("s%05d@x.test", i))
		}
		for next := path; next != ""; {
			page := text(v.get(next))
			wantTexts(t, page, []string{`role="search"`, `<span class="soft">121</span>`})
			if hasBack := findLink(page, "block", "Back") != ""; hasBack != (next != path) {
				t.Errorf("%s leads back: %v", next, hasBack)
			}
			got, next = append(got, listEntries(page)...), findLink(page, "block", "Older")
		}
		if !slices.Equal(got, append(want, "File.test")) {
			t.Errorf("the pages of %s have %q", owner, got)
		}
		if whole := text(v.send("GET", path+"?q=file&next=block-50", "")); strings.Count(whole, `"entry"`) != 121 {
			t.Errorf("the API has %s", whole)
		}
	}
}

func TestListsAreSearched(t *testing.T) {
	w := newWorld(t)
	w.blockMany("tenant:school", 120)
	w.site.files["tenant:school"] = backend.Values{Allow: []string{"File.test"}, Banned: banlist.Entries{Words: []string{"casino"}}}
	w.save("it@school.test", listed("tenant:school", settings.Allow, "xn--bcher-kva.test"), listed("school.test", settings.Block, "below.test"))
	it := w.as("user", "it@school.test")
	for query, want := range map[string]string{
		"q=+S00003@X.test+": "s00003@x.test", "q=fILE": "File.test", "q=b%C3%BCcher.test": "xn--bcher-kva.test", "q=casino": "casino",
		"q=Bob+%3CS00003@x.test%3E": "s00003@x.test", "q=joe@file.test": "File.test", "q=https://below.test/a": "below.test",
		"q=below": "below.test", "q=%22%3E%3Cb%3E": "", "q=s00003&next=block-9223372036854775807": "s00003@x.test", "q=s00003&next=block--1": "s00003@x.test",
	} {
		page := text(it.get("/lists/tenant:school?" + query))
		wantTexts(t, page, []string{`role="search"`, "Nothing found"}, `"><b>"`)
		if got := strings.Join(listEntries(page), " "); got != want {
			t.Errorf("%s finds %q, want %q", query, got, want)
		}
	}
	if r := it.get("/lists/tenant:school?next=junk"); r.Code != http.StatusBadRequest {
		t.Errorf("a wrong page answers %d", r.Code)
	}
}

func TestListsKeepThePlace(t *testing.T) {
	const path, place = "/lists/school.test", "q=s000&next=block-50"
	w := newWorld(t)
	w.site.files["school.test"] = backend.Values{}
	w.blockMany("school.test", 200)
	w.save(ann, listed(ann, settings.Allow, "new.test"))
	it := w.as("user", "it@school.test")
	wantFirst := func(page string, want ...string) string {
		t.Helper()
		w.pass(time.Second)
		wantTexts(t, page, []string{`name="q" value="s000"`})
		if got := listEntries(page); len(got) < len(want) || !slices.Equal(got[:len(want)], want) {
			t.Fatalf("the page has %q, want it to begin with %q", got, want)
		}
		return page
	}
	page := wantFirst(text(it.get(path+"?"+place)), "s00049@x.test")
	page = wantFirst(text(it.press(path+findIn(page, `action="(\?import[^"]*)`), "preview", "yes", "to", "block", "entries", "new.test")), "new.test", "s00049@x.test")
	if got := findIn(page, `action="([^"]*)" class="row">\s*<button name="overrule"`); got != path+"?"+place {
		t.Errorf("the button against allow entries leads to %q", got)
	}
	undo := func(page string) string {
		return text(it.undo(findIn(page, `action="([^"]*)" class="row">\s*<input type="hidden" name="undo"`), page))
	}
	wantFirst(undo(page), "s00049@x.test")
	page = wantFirst(text(it.press(path+"?"+place, "remove_block", "s00049@x.test")), "s00048@x.test")
	wantFirst(undo(page), "s00049@x.test", "s00050@x.test")

	preview := text(it.press(path+"?import&"+place, "preview", "yes", "to", "block", "entries", "a.test\nb.test"))
	wantTexts(t, html.UnescapeString(preview), []string{`action="` + path + "?import&" + place + `"`, `href="` + path + "?" + place + `">Cancel`})
	page = text(it.press(path+"?"+place, "banned", "words", "add", "casino"))
	wantTexts(t, page, []string{`name="remove" value="casino"`})
}

func TestLastPageOfListIsNeverEmpty(t *testing.T) {
	w := newWorld(t)
	w.blockMany(ann, 101)
	page := text(w.as("user", ann).press("/lists/"+ann+"?next=block-100", "remove_block", "s00000@x.test"))
	if got := listEntries(page); len(got) != 50 || got[49] != "s00001@x.test" {
		t.Errorf("the page has %q", got)
	}
}

func TestLongListsMakeNoLargePage(t *testing.T) {
	const owner = "tenant:school"
	measure := func(n int) int {
		w, file := newWorld(t), backend.Values{}
		var links []settings.Change
		for i := range n {
			file.Allow, file.Banned.Words = append(file.Allow, fmt.Sprintf("f%d.test", i)), append(file.Banned.Words, fmt.Sprintf("word%d", i))
			links = append(links, listed(owner, banlist.Setting, banlist.Link.RecordName(fmt.Sprintf("l%d.test", i))))
		}
		w.site.files[owner] = file
		w.save("it@school.test", links...)
		w.blockMany(owner, n)
		w.blockMany("school.test", n)
		return len(text(w.as("user", "it@school.test").get("/lists/" + owner)))
	}
	if short, long := measure(100), measure(1000); long > short+short/20 {
		t.Errorf("%d octets with 100 entries in each list, and %d with 1,000", short, long)
	}
}
