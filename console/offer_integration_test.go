//go:build integration

package console

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// TestMessageViewsInChromium looks at the states that have parts of their own, with all folds open.
func TestMessageViewsInChromium(t *testing.T) {
	w, states := fillStates(t)
	var all []screen
	for _, s := range states {
		for place, path := range s.listViews(true) {
			name := s.name + "-" + place
			if slices.Contains([]string{
				"phishing-pane", "phishing-stored", "unproven-pane", "banned-file-page", "campaign-page", "customer-pane", "mixed-pane",
				"large-page", "judged-pane", "copy-stored", "outgoing-pane",
			}, name) {
				all = append(all, screen{"message-" + name, "operator", "", path, ""})
			}
		}
	}
	axe := string(smtptest.NeedPeerFile(t, "/opt/axe-core/axe.min.js"))
	w.browserLanguage = "de"
	w.lookAt(t, all, func(scheme string, width int64) bool { return (scheme == "dark") == (width == 320) }, func(ctx context.Context, name string) {
		const unfoldAll = `for (const fold of document.querySelectorAll(".message details")) Object.assign(fold, {name: "", open: true});
			document.documentElement.scrollWidth <= innerWidth`
		if !see[bool](t, ctx, unfoldAll) {
			t.Errorf("%s: it is too wide when unfolded", name)
		}
		for _, v := range violations(t, ctx, axe) {
			t.Errorf("%s, unfolded: %s", name, v)
		}
	})
}

func TestKeyShowsAFoldedWarningFirstInChromium(t *testing.T) {
	w, states := fillStates(t)
	w.serve()
	ctx := browse(t)
	open := func(name string) (id string) {
		id = findState(states, name).id
		w.visit(t, ctx, 1440, 900, "/mail?open="+id)
		return id
	}
	id := open("tagged")
	if typeKeys(t, ctx, "s"); w.site.reports.FindReview(id) == nil {
		t.Error("the key has not pressed the folded button")
	}

	id = open("customer")
	const typeAhead = `for (const key of "ssr") document.body.dispatchEvent(new KeyboardEvent("keydown", {key, bubbles: true})); 0`
	see[int](t, ctx, typeAhead)
	typeKeys(t, ctx, "")
	if shown := see[string](t, ctx, "panel.innerText"); w.site.reports.FindReview(id) != nil || !strings.Contains(shown, "tags all its mail") {
		t.Errorf("keys that were typed before the warning have acted, or it is not shown:\n%s", shown)
	}
	if see[bool](t, ctx, `!!panel.querySelector("[value=spam][accesskey]")`) {
		t.Error("the browser's own key would act without the warning")
	}
	if typeKeys(t, ctx, "s"); w.site.reports.FindReview(id) == nil {
		t.Error("the second press has not reported it")
	}

	open("quarantined")
	before := len(w.got)
	if typeKeys(t, ctx, "nkrkdx\r"); len(w.got) != before {
		t.Errorf("a key has delivered: %v", w.got)
	}
}

func TestSendersDomainsAreWholeInChromium(t *testing.T) {
	w := newWorld(t)
	w.fillDay()
	senders := []string{
		"a.long.local.part.of.an.address@newsletter.company.test", "x@bank.test.secure-login.account-verification.trap.test",
		strings.Repeat("l", 64) + "@" + strings.Repeat("label.", 30) + "trap.test", "notifications@forge.test",
	}
	for i, from := range senders {
		o := outcome(0, fmt.Sprintf("4F4HGT0NQ0YZ%d.1", i), "delivered", from, ann)
		o.HeaderFrom = "A name that is longer than the column"
		w.ring.Add(o)
	}
	w.serve()
	ctx := browse(t)
	const listWhole = `[...document.querySelectorAll(".from")].filter(domain => {
		const cell = domain.closest("td").getBoundingClientRect(), text = document.createRange();
		text.selectNodeContents(domain);
		return [...text.getClientRects()].every(r => r.left >= cell.left && r.right <= cell.right && r.bottom <= cell.bottom);
	}).map(domain => domain.innerText.split("@")[1])`
	for _, c := range []struct {
		width int64
		path  string
	}{{1440, "/mail"}, {1440, "/mail?open=4F4HGT0NQ0YZ0.1"}, {900, "/mail"}, {390, "/mail"}} {
		w.visit(t, ctx, c.width, 900, c.path)
		if !see[bool](t, ctx, `find("notifications@forge.test")`) {
			t.Errorf("%s at %d: the browser does not find an address", c.path, c.width)
		}
		whole := see[[]string](t, ctx, listWhole)
		for _, from := range senders {
			if _, domain, _ := strings.Cut(from, "@"); !slices.Contains(whole, domain) {
				t.Errorf("%s at %d cuts off %s", c.path, c.width, domain)
			}
		}
	}
}

func TestLongDomainsLeaveFifteenRowsInChromium(t *testing.T) {
	w := newWorld(t)
	for i := range 20 {
		w.ring.Add(outcome(0, fmt.Sprintf("4F4HGT0NQ0Y%02d.1", i), "delivered", "frequent.flyer.news@email.partner-airlines-group.test", ann))
	}
	w.serve()
	ctx := browse(t)
	for _, path := range []string{"/mail", "/mail?open=4F4HGT0NQ0Y19.1"} {
		w.visit(t, ctx, 1440, 900, path)
		if got := see[int](t, ctx, `[...document.querySelectorAll(".rows tbody tr")].filter(r => r.getBoundingClientRect().bottom <= innerHeight).length`); got < 15 {
			t.Errorf("%s: %d whole rows", path, got)
		}
	}
}
