package console

import (
	"net/url"
	"slices"
	"strings"
	"testing"
)

// land follows redirects, and returns the last path and its page.
func (v *visitor) land(path string) (string, string) {
	r := v.get(path)
	if to := r.Header().Get("Location"); to != "" {
		return v.land(to)
	}
	return path, text(r)
}

func readScope(page string) string {
	return strings.Join(findAll(`Showing</small> <b><bdi>([^<]*)`, page), "")
}

func TestScopeStaysFromPageToPage(t *testing.T) {
	w := newWorld(t)
	w.fill()
	w.reset()
	ops := w.as("operator", "")
	for owner, name := range map[string]string{"tenant:clinic": "clinic", "clinic.test": "clinic.test", "dr@clinic.test": "dr@clinic.test"} {
		_, first := ops.land("/mail?owner=" + owner)
		_, first, _ = strings.Cut(first, `id="menu"`)
		links := findAll(`<a [^>]*href="(/[^"#]*)`, first)
		if len(links) < 15 {
			t.Fatalf("the page has only %q", links)
		}
		for _, link := range links {
			path, page := ops.land(link)
			if got := readScope(page); got != name && !strings.Contains(link, "csv") {
				t.Errorf("%s shows %q, want %s", path, got, name)
			}
			if strings.Contains(page, "lena@") || strings.Contains(page, "prize-centre") || strings.Contains(page, "24 of 40") {
				t.Errorf("%s has the school's mail or changes", path)
			}
		}
		if _, page := ops.land("/quarantine?owner=" + owner); !strings.Contains(page, "Your results") || !slices.Contains(findAll(`role="search"><input type="hidden" name="owner" value="([^"]*)`, page), owner) {
			t.Errorf("the quarantine of %s lacks its mail, or its search forgets the scope", owner)
		}
		found := ops.press(findAll(`class="filters" method="post" action="([^"]*)`, first)[0], "q", "lab@hospital.test")
		if _, page := ops.land(found.Header().Get("Location")); readScope(page) != name {
			t.Errorf("a search leaves %s for %s", name, readScope(page))
		}
	}
	for path, want := range map[string]string{
		"/mail": "Everybody", "/mail?tenant=clinic": "clinic", "/lists/school.test?owner=tenant:clinic": "school.test", "/status?owner=tenant:gone": "Everybody",
		"/domains/clinic.test": "clinic", "/mailboxes/tenant:clinic?owner=school.test": "clinic", "/quarantine?owner=clinic.test&rcpt=" + ann: ann,
	} {
		if _, page := ops.land(path); readScope(page) != want {
			t.Errorf("%s shows %q, want %s", path, readScope(page), want)
		}
	}
}

func TestButtonsActWithinTheScope(t *testing.T) {
	w := newWorld(t)
	w.fill()
	w.as("user", "it@school.test").press("/mail?owner="+ann, "id", "4F4HGT0NQ0Y6G.1", "do", "block") // it went to three
	if all := w.book.all(); len(w.book.Of(ann, "block")) != 1 || len(w.book.Of("tom@school.test", "block")) > 0 {
		t.Errorf("Block in Ann's mail has made %v", all)
	}
}

func TestScopeGivesNoRight(t *testing.T) {
	w := newWorld(t)
	w.fill()
	admin, user := w.as("user", "it@school.test"), w.as("user", ann)
	for _, page := range []string{"/mail", "/quarantine", "/changes", "/overview", "/reports", "/lists", "/mailboxes", "/choose"} {
		for _, owner := range []string{"tenant:", "tenant:clinic", "clinic.test", "dr@clinic.test", "tenant:gone", `"><b>`} {
			path := page + "?owner=" + url.QueryEscape(owner)
			if r := admin.get(path); r.Code != 404 {
				t.Errorf("%s for the school's admin: %d", path, r.Code)
			}
			if strings.Contains(text(user.get(path)), "hospital") {
				t.Errorf("%s shows a user the clinic's mail", path)
			}
		}
	}
}

func TestPagesOpenOnTheWidestOwner(t *testing.T) {
	w := newWorld(t)
	w.site.tenants[1].Admins = append(w.site.tenants[1].Admins, "both@school.test")
	w.site.tenants[2].Admins = append(w.site.tenants[2].Admins, "both@school.test")
	for who, want := range map[string]string{"ops@school.test": "Saved for everybody", "it@school.test": "Saved for Northfield School", ann: "Saved"} {
		v := w.as("user", who)
		path, _ := v.land("/lists")
		if page := text(v.press(path, "entries", "a@pest.test", "to", "block")); !strings.Contains(page, "<h2>"+want+"</h2>") {
			t.Errorf("%s at %s: want %q, got %q", who, path, want, findAll(`<h2>([^<]*)`, page))
		}
	}
	for _, page := range []string{"/lists", "/settings", "/mailboxes"} {
		if path, _ := w.as("user", "both@school.test").land(page); path != "/choose?page="+url.QueryEscape(page) {
			t.Errorf("the admin of two tenants is not asked, and gets %s", path)
		}
	}
}

func TestChooserFindsWhatOneMaySee(t *testing.T) {
	w := newWorld(t)
	w.ail()
	ops, admin := w.as("operator", ""), w.as("user", "it@school.test")
	admin.press("/mailboxes/tenant:school", "pasted", "tom.miller@school.test")
	for _, c := range []struct {
		who         *visitor
		typed, want string
	}{
		{ops, "99", "shop099 shop199 shop299"}, {ops, " FIELD ", "Northfield School"}, {ops, "p123.te", "shop123.test"},
		{ops, "Info@school.test", ann}, {ops, "<img", oddTenant}, {ops, "nobody", ""},
		{admin, "", "it@school.test Northfield School school.test tom.miller@school.test"}, {admin, "mill", "tom.miller@school.test"},
		{admin, "clinic", ""}, {admin, "clinic.test", ""}, {admin, "dr@clinic.test", ""}, {admin, "everybody", ""},
	} {
		page := text(c.who.get("/choose?typing&q=" + url.QueryEscape(c.typed)))
		if got := strings.Join(findAll(`<li>\s*<a [^>]*><b><bdi>([^<]*)`, page), " "); got != c.want {
			t.Errorf("%q finds %q, want %q", c.typed, got, c.want)
		}
	}
	for page, want := range map[string]string{"/lists": "/lists/tenant:shop123", "//far.test": "/mail?owner=tenant%3Ashop123"} {
		if path, _ := ops.land("/choose?owner=tenant:clinic&q=p123&page=" + page); path != want {
			t.Errorf("the only match leads to %s, want %s", path, want)
		}
	}
	if got := findAll(`<th scope="row"><a [^>]*><bdi>([^<]*)`, text(ops.get("/tenants?q=INI"))); !slices.Equal(got, []string{"clinic"}) {
		t.Errorf("the table of tenants finds %q", got)
	}
}
