//go:build integration

package console

import (
	"context"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"sluice/config/settings"
	"sluice/policy"
	"sluice/test/smtptest"
)

// TestTwoTabsInChromium blocks a sender for one of 300 tenants in one tab, and for everybody in another. The first has no
// scripts and the width of a phone.
func TestTwoTabsInChromium(t *testing.T) {
	smtptest.Unraced(t, "TestScopeStaysFromPageToPage asks for the same pages")
	w := newWorld(t)
	w.ail()
	url, one := w.serve(), browse(t)
	do := func(tab context.Context, steps ...chromedp.Action[chromedp.Void]) {
		t.Helper()
		if err := chromedp.Do(tab, steps...); err != nil {
			t.Fatal(err)
		}
	}
	load := func(tab context.Context, step chromedp.Action[chromedp.Void]) {
		t.Helper()
		if _, err := chromedp.RunResponse(tab, step); err != nil {
			t.Fatal(err)
		}
	}
	block := func(tab context.Context, sender string) {
		t.Helper()
		load(tab, chromedp.Click(`#menu [href^="/lists"]`))
		do(tab, chromedp.SendKeys("#en", sender))
		load(tab, chromedp.Click(`.add [value=block]`))
	}
	link, err := w.core.Sessions.SignInLink("operator", "")
	if err != nil {
		t.Fatal(err)
	}
	do(one, chromedp.EmulateViewport(390, 800), order(emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true}), chromedp.Navigate(link))
	load(one, chromedp.Click(".showing > :first-child"))
	load(one, chromedp.SendKeys("#q", "p271\r"))

	other, closeOther := chromedp.NewContext(one)
	defer closeOther()
	do(other, chromedp.EmulateViewport(1440, 900), chromedp.Navigate(url))
	block(other, "all@pest.test")
	load(other, chromedp.Click(".showing > :first-child"))
	do(other, chromedp.SendKeys("#q", "99"))
	smtptest.Await(t, smtptest.Patience, "three suggestions", func() bool { return see[int](t, other, `document.querySelectorAll("#choices li").length`) == 3 })
	closeOther()

	do(one, chromedp.Click("[popovertarget]"))
	block(one, "one@pest.test")
	for owner, want := range map[string]string{policy.Everybody: "all@pest.test", "tenant:shop271": "one@pest.test"} {
		if got := w.book.Of(owner, settings.Block); len(got) != 1 || got[0].Name != want {
			t.Errorf("%s blocks %v, want %s", owner, got, want)
		}
	}
}
