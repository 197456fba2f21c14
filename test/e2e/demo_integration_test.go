//go:build integration

package e2e

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"sluice/internal/pace"
)

// The inbox shows new mail by itself, also after a request that has failed, and a link leads out of the digest's frame.
func TestDemoInboxInChromium(t *testing.T) {
	const arrived = "<h2>Your account</h2>"
	inbox, _ := startDemo(t)
	ctx := browse(t)
	must := func(what string, steps ...chromedp.Action[chromedp.Void]) {
		t.Helper()
		if err := chromedp.Do(ctx, steps...); err != nil {
			t.Fatalf("%s: %v", what, err)
		}
	}
	// await takes some steps until a script is true. It gives up long before the browser ends, so that it can still ask
	// what that shows.
	await := func(what, script string, steps ...chromedp.Action[chromedp.Void]) {
		t.Helper()
		wait, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		var stepError, lookError error // a look fails while a page loads
		for stepError == nil && pace.Sleep(wait, 50*time.Millisecond) {
			stepError = chromedp.Do(wait, steps...)
			is, err := askBrowser[bool](ctx, script)
			if is && stepError == nil {
				return
			}
			lookError = cmp.Or(err, lookError)
		}
		shown, err := askBrowser[string](ctx, `location.href + "\n" + document.documentElement.innerText`)
		t.Fatalf("no %s. Error of a step: %v; of a look: %v; of the page's text: %v\n%s", what, stepError, lookError, err, shown)
	}
	must("the inbox", chromedp.Navigate(failOnce(t, inbox, arrived)), chromedp.WaitVisible("iframe"))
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
	if served := readDemoPage(t, http.DefaultClient, inbox); !strings.Contains(served, arrived) {
		t.Fatalf("the server lacks the released message:\n%s", served)
	}
	await("released message in the browser", `[...document.querySelectorAll("h2")].some(h => h.innerText == "Your account")`)

	// Keys reach into the sandbox, which the test's scripts do not. They do nothing until the frame has loaded.
	// They come last, as one too many acts on the next page.
	await("page behind a link of the digest", `location.protocol == "http:" && !location.pathname.startsWith("/demo/")`, chromedp.KeyEvent("\t\r"))
}

// askBrowser evaluates a script. It has its own limit, so that a question without an answer does not use up a wait.
func askBrowser[T any](ctx context.Context, script string) (T, error) {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	return chromedp.Run(ctx, chromedp.Evaluate[T](script))
}

// failOnce returns another URL for a page. There the first answer that would have a text is an error.
func failOnce(t *testing.T, address, text string) string {
	target, err := url.Parse(address)
	if err != nil {
		t.Fatal(err)
	}
	proxy := httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(&url.URL{Scheme: target.Scheme, Host: target.Host}) }}
	var hasFailed atomic.Bool
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer := httptest.NewRecorder()
		proxy.ServeHTTP(answer, r)
		if strings.Contains(answer.Body.String(), text) && !hasFailed.Swap(true) {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		maps.Copy(w.Header(), answer.Header())
		w.WriteHeader(answer.Code)
		_, _ = answer.Body.WriteTo(w)
	}))
	t.Cleanup(front.Close)
	return front.URL + target.Path
}
