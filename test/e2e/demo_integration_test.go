//go:build integration

package e2e

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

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
	// A look fails while the page loads. It has its own limit, so that one without an answer does not use up the wait.
	var lastError string
	isTrue := func(script string) bool {
		look, cancel := context.WithTimeout(ctx, 20*time.Second)
		defer cancel()
		is, err := chromedp.Run(look, chromedp.Evaluate[bool](script))
		if err != nil && err.Error() != lastError {
			lastError = err.Error()
			t.Logf("%s: %v", script, err)
		}
		return is
	}
	must("the inbox", chromedp.Navigate(inbox), chromedp.WaitVisible("iframe"))
	const findDeliver = `new DOMParser().parseFromString(document.querySelector("iframe").srcdoc, "text/html")
		.querySelector("a.go[aria-label$='@paypal-desk.test']").href`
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
	if served := readDemoPage(t, http.DefaultClient, inbox); !strings.Contains(served, "<h2>Your account</h2>") {
		t.Fatalf("the server lacks the released message:\n%s", served)
	}
	const hasArrived = `[...document.querySelectorAll("h2")].some(h => h.innerText == "Your account")`
	smtptest.Await(t, smtptest.Patience, "released message in the browser", func() bool { return isTrue(hasArrived) })

	// Keys reach into the sandbox, which the test's scripts do not. They do nothing until the frame has loaded.
	// They come last, as one too many acts on the next page.
	smtptest.Await(t, smtptest.Patience, "the page behind a link of the digest", func() bool {
		must("the keys", chromedp.KeyEvent("\t\r"))
		return isTrue(`!location.pathname.startsWith("/demo/")`)
	})
}
