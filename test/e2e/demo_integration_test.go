//go:build integration

package e2e

import (
	"net/http"
	"testing"

	"github.com/chromedp/chromedp"

	"sluice/test/smtptest"
)

// The inbox shows new mail by itself, and a link leads out of the digest's frame.
func TestDemoInboxInChromium(t *testing.T) {
	inbox, _ := startDemo(t)
	ctx := browse(t)
	must := func(what string, steps ...chromedp.Action[chromedp.Void]) {
		t.Helper()
		if err := chromedp.Do(ctx, steps...); err != nil {
			t.Fatalf("%s: %v", what, err)
		}
	}
	must("the inbox", chromedp.Navigate(inbox), chromedp.WaitVisible("iframe"))
	const findDeliver = `new DOMParser().parseFromString(document.querySelector("iframe").srcdoc, "text/html").querySelector("a.go").href`
	deliver, err := chromedp.Run(ctx, chromedp.Evaluate[string](findDeliver))
	if err != nil {
		t.Fatal(err)
	}
	answer, err := http.PostForm(deliver, nil)
	if err != nil {
		t.Fatal(err)
	}
	answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		t.Fatal("the release: ", answer.Status)
	}
	const hasArrived = `[...document.querySelectorAll("h2")].some(h => h.innerText == "Your account")`
	smtptest.Await(t, smtptest.Patience, "the released message", func() bool {
		isShown, _ := chromedp.Run(ctx, chromedp.Evaluate[bool](hasArrived)) // it fails while the page loads
		return isShown
	})

	// Keys reach into the sandbox, which the test's scripts do not. They do nothing until the frame has loaded.
	// They come last, as one too many acts on the next page.
	smtptest.Await(t, smtptest.Patience, "the page behind a link of the digest", func() bool {
		must("the keys", chromedp.KeyEvent("\t\r"))
		hasLeft, _ := chromedp.Run(ctx, chromedp.Evaluate[bool](`!location.pathname.startsWith("/demo/")`)) // likewise
		return hasLeft
	})
}
