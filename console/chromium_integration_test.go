//go:build integration

package console

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"

	"sluice/config/settings"
	"sluice/internal/language"
	"sluice/quarantine"
	"sluice/test/smtptest"
)

// serve serves w by plain HTTP, at a name that the browser does not take for this machine's:
// there it trusts pages least, and tells servers least about where a request comes from.
func (w *world) serve() string {
	server := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if w.browserLanguage != "" {
			r.Header.Set("Accept-Language", w.browserLanguage)
		}
		w.ServeHTTP(out, r)
	}))
	w.t.Cleanup(server.Close)
	conf := w.Config
	conf.URL = strings.Replace(server.URL, "127.0.0.1", "filter.test", 1)
	w.Console = New(conf)
	return conf.URL
}

// browse starts a real browser with an empty profile. The headless shell is Chromium without its own window, tabs and
// services, which would take nearly half of these tests' CPU time.
func browse(t *testing.T) context.Context {
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(smtptest.NeedPeer(t, "chromium-headless-shell")),
		chromedp.Flag("disable-component-update", true), chromedp.Flag("disable-quic", true), chromedp.Flag("accept-lang", "en"),
		chromedp.Flag("host-resolver-rules", "MAP filter.test 127.0.0.1"))
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox) // without it, it does not start as root
	}
	ctx, cancel := chromedp.NewExecAllocator(t.Context(), options...)
	t.Cleanup(cancel)
	ctx, cancel = chromedp.NewContext(ctx)
	t.Cleanup(cancel)
	ctx, cancel = context.WithTimeout(ctx, 25*time.Minute)
	t.Cleanup(cancel)
	return ctx
}

// watch makes a page record what its Content-Security-Policy has blocked.
const watch = `window.stopped = []; addEventListener("securitypolicyviolation", e => stopped.push(e.violatedDirective + " " + e.blockedURI))`

// octets returns how many octets were transferred for the page.
const octets = `performance.getEntries().reduce((n, e) => n + (e.transferSize || 0), 0)`

// fields fills in the forms of a screen before its button is pressed.
const fields = `
	const set = (selector, text) => { const f = document.querySelector(selector); if (f) f.value = text };
	set("[name=address]", "ann@school.test"); set("[name=entries]", "photos@vogt.test\nmuseum.test"); set("[name=quarantine]", "8");
	set("[name=addresses]", "lab@school.test");
	set("[name=aliases]", "Name,Alias,Mailbox\nLab,lab@school.test,tom@school.test\nArt,art@school.test,x@far.test"); 0`

// TestPagesInChromium looks at every page in a real browser: light and dark, on a phone and on a
// desk. With SLUICE_SHOTS it leaves pictures in that folder.
func TestPagesInChromium(t *testing.T) {
	w := newWorld(t)
	w.fill()
	w.lookAt(t, screens, func(string, int64) bool { return true })
}

// lookAt looks at screens in those schemes and widths that it wants.
func (w *world) lookAt(t *testing.T, screens []screen, wants func(scheme string, width int64) bool, checks ...func(ctx context.Context, name string)) {
	smtptest.Unraced(t, "TestEveryRoleAndRoute asks for the same pages")
	axe := smtptest.NeedPeerFile(t, "/opt/axe-core/axe.min.js")
	url := w.serve()
	ctx := browse(t)
	run := func(steps ...chromedp.Action[chromedp.Void]) {
		t.Helper()
		if err := chromedp.Do(ctx, steps...); err != nil {
			t.Fatal(err)
		}
	}
	run(order(network.SetCacheDisabled, network.SetCacheDisabledParams{CacheDisabled: true}),
		order(page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: watch}))
	who, most := "", 0
	open := func(s screen, name string) {
		w.reset()
		if s.role == "" { // or a device that is known already presses the button itself
			run(order(network.ClearBrowserCookies, cdp.Empty{}))
		}
		run(chromedp.Navigate(url + w.pathOf(s.path)))
		got := see[int](t, ctx, octets)
		if most = max(most, got); got > 60_000 {
			t.Errorf("%s: %d octets at the first visit", name, got)
		}
		if s.press != "" {
			see[int](t, ctx, fields)
			unfold(t, ctx, s.press)
			if _, err := chromedp.RunResponse(ctx, chromedp.Click(s.press)); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
		}
	}
	for _, s := range screens {
		if now := s.role + s.of; now != who || s.role == "" {
			run(order(network.ClearBrowserCookies, cdp.Empty{}))
			if who = now; s.role != "" {
				link, err := w.core.Sessions.SignInLink(s.role, s.of)
				if err != nil {
					t.Fatal(err)
				}
				run(chromedp.Navigate(link))
			}
		}
		for _, width := range []int64{320, 1280} {
			isOpen := false
			for _, scheme := range []string{"light", "dark"} {
				if !wants(scheme, width) {
					continue
				}
				name := fmt.Sprintf("%s-%s-%d", s.name, scheme, width)
				run(order(emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{Width: width, Height: 800, DeviceScaleFactor: 1, Mobile: width < 500}),
					order(emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{
						{Name: "prefers-color-scheme", Value: scheme}, {Name: "prefers-reduced-motion", Value: "reduce"}}}))
				// Only the style sheet knows the scheme, so one page serves for both, unless a check may have changed it.
				if !isOpen || len(checks) > 0 {
					open(s, name)
					isOpen = true
				}
				if wide := see[int64](t, ctx, "document.documentElement.scrollWidth"); wide > width {
					t.Errorf("%s: it is %d pixels wide", name, wide)
				}
				for _, s := range see[[]string](t, ctx, "stopped") {
					t.Errorf("%s: the policy stopped %s", name, s)
				}
				for _, v := range violations(t, ctx, string(axe)) {
					t.Errorf("%s: %s", name, v)
				}
				for _, check := range checks {
					check(ctx, name)
				}
				keepShot(t, ctx, name)
			}
		}
	}
	t.Logf("the largest first visit takes %d octets", most)
}

// unfold opens the fold, if there is one, that hides an element.
func unfold(t *testing.T, ctx context.Context, selector string) {
	t.Helper()
	see[int](t, ctx, fmt.Sprintf(`document.querySelector(%q)?.closest("details:not([open])")?.firstElementChild.click(); 0`, selector))
}

// order sends the browser a command whose result is not needed.
func order[P, R any](command cdp.Command[P, R], params P) chromedp.Action[chromedp.Void] {
	return chromedp.Func(func(ctx context.Context, on *chromedp.Target) error {
		_, err := cdp.Call(ctx, on, command, params)
		return err
	})
}

// see runs a script in the page and returns its result.
func see[T any](t *testing.T, ctx context.Context, script string) T {
	t.Helper()
	found, err := chromedp.Run(ctx, chromedp.Evaluate[T](script, chromedp.EvalAwaitPromise))
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// leave runs a script that leads to another page. Chromium drops the script's answer if that page comes first, as one
// from its back/forward cache can.
func leave(t *testing.T, ctx context.Context, script string) {
	t.Helper()
	_, err := chromedp.Run(ctx, chromedp.Evaluate[int](script+"; 0"))
	if err != nil && !strings.Contains(err.Error(), "Inspected target navigated or closed") {
		t.Fatal(err)
	}
}

// violations returns the accessibility problems that axe finds in the page.
func violations(t *testing.T, ctx context.Context, axe string) []string {
	t.Helper()
	if !see[bool](t, ctx, `"axe" in window`) {
		see[int](t, ctx, axe+"; 0")
	}
	return see[[]string](t, ctx, `axe.run({resultTypes: ["violations"]}).then(r => r.violations.map(v =>
		v.id + ": " + v.help + ": " + v.nodes.map(n => n.html + " " + n.failureSummary).join("; ")))`)
}

// TestOneTapInChromium releases mail by a digest's link: the first time with two taps, then with
// one. A browser that has never released anything, such as a scanner's, changes nothing.
func TestOneTapInChromium(t *testing.T) {
	ctx := browse(t)
	w := newWorld(t)
	w.fill()
	url := w.serve()
	first, second := url+w.link("Offer for the spring fair"), url+w.link("Photos from the autumn concert")
	title := func() string { return see[string](t, ctx, "document.querySelector('h1').innerText") }
	for range 2 {
		if err := chromedp.Do(ctx, chromedp.Navigate(first)); err != nil {
			t.Fatal(err)
		}
		// After two frames the page's script has done what it does when the page is shown.
		see[bool](t, ctx, "new Promise(done => requestAnimationFrame(() => requestAnimationFrame(() => done(true))))")
		if len(w.book.all()) > 0 || title() != "Do you want this message?" {
			t.Fatalf("opening the link has changed something: %q", title())
		}
	}
	if _, err := chromedp.RunResponse(ctx, chromedp.Click(".go")); err != nil {
		t.Fatal(err)
	}
	if got := len(w.book.Of("ann@school.test", settings.Release)); got != 1 {
		t.Fatalf("%d messages are released after the button, %q", got, title())
	}
	if err := chromedp.Do(ctx, chromedp.Navigate(second)); err != nil {
		t.Fatal(err)
	}
	smtptest.Await(t, smtptest.Patience, "second release", func() bool { return len(w.book.Of("ann@school.test", settings.Release)) == 2 })

	block := url + linkTo(quarantine.Block, w.link("LAST CHANCE"))
	await := func(heading string) {
		t.Helper()
		smtptest.Await(t, smtptest.Patience, heading, func() bool {
			got, _ := chromedp.Run(ctx, chromedp.Evaluate[string](`document.readyState == "complete" ? document.querySelector("h1").innerText : ""`))
			return got == heading // it fails between two pages
		})
	}
	await("The message is on its way")
	leave(t, ctx, fmt.Sprintf("location = %q", block))
	await("Its sender is blocked")
	leave(t, ctx, `document.querySelector("[name=undo] + button").click()`)
	await("Undone")
	// A browser that restores the tab asks for the link again. That is no tap.
	leave(t, ctx, `history.pushState(null, "", location.href); location.reload()`)
	await("Do you want to block this sender?")
	see[bool](t, ctx, "new Promise(done => requestAnimationFrame(() => requestAnimationFrame(() => done(true))))")
	if !see[bool](t, ctx, `!!document.querySelector("[data-press]")`) || len(w.book.Of(ann, settings.Block)) > 0 || len(w.book.Of(ann, settings.Release)) != 2 {
		t.Errorf("after Block, Undo and a reload: %v", w.book.all())
	}
}

// TestMenuInChromium unfolds and compares the shortest and the longest menu on two pages of a phone, in all languages.
func TestMenuInChromium(t *testing.T) {
	smtptest.Unraced(t, "TestEveryRoleAndRoute asks for the same pages")
	ctx := browse(t)
	w := newWorld(t)
	url := w.serve()
	open := func(address string) (places string) {
		t.Helper()
		if err := chromedp.Do(ctx, order(emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{Width: 390, Height: 800, DeviceScaleFactor: 1, Mobile: true}),
			chromedp.Navigate(address)); err != nil {
			t.Fatal(err)
		}
		if !see[bool](t, ctx, `!menu.checkVisibility() && document.documentElement.scrollWidth <= 390`) {
			t.Errorf("%s: the menu is not folded, or the page is too wide", address)
		}
		if !see[bool](t, ctx, `document.querySelector("[popovertarget]").click(); menu.checkVisibility() && menu.scrollWidth <= 390`) {
			t.Errorf("%s: the menu does not unfold, or is too wide", address)
		}
		return see[string](t, ctx, `[...menu.querySelectorAll("a")].map(a => a.getBoundingClientRect().y).join()`)
	}
	for _, who := range [][2]string{{"user", ann}, {"operator", ""}} {
		link, err := w.core.Sessions.SignInLink(who[0], who[1])
		if err != nil {
			t.Fatal(err)
		}
		open(link)
		for _, code := range language.Codes() {
			if first, second := open(url+"/mail?language="+code), open(url+"/quarantine"); first != second {
				t.Errorf("%s, in %s: the items move from %s to %s", who[0], code, first, second)
			}
		}
	}
}
