//go:build integration

package console

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"

	"sluice/config/settings"
	"sluice/quarantine"
	"sluice/quarantine/vault"
	"sluice/test/smtptest"
)

// A slowBrowser gets the answer to each form 400 ms late.
type slowBrowser struct {
	t        *testing.T
	ctx      context.Context
	url      string
	forms    atomic.Int32 // that have reached the server
	clicking sync.RWMutex // keeps answers back, so that both clicks hit the same page on a busy machine

	hasScripts bool
}

func (b *slowBrowser) serve(w *world) {
	server := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		answer := httptest.NewRecorder()
		w.ServeHTTP(answer, r)
		if r.Method == http.MethodPost {
			b.forms.Add(1)
			time.Sleep(400 * time.Millisecond)
			b.clicking.RLock()
			defer b.clicking.RUnlock()
		}
		maps.Copy(out.Header(), answer.Header())
		out.WriteHeader(answer.Code)
		_, _ = answer.Body.WriteTo(out) // fails after a second press
	}))
	b.t.Cleanup(server.Close)
	b.url = strings.Replace(server.URL, "127.0.0.1", "filter.test", 1)
	w.URL = b.url
	w.reconnect()
}

func (b *slowBrowser) do(steps ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	if err := chromedp.Do(b.ctx, steps...); err != nil {
		b.t.Fatal(err)
	}
}

// await waits for a page with some words that has been loaded since the last call.
func (b *slowBrowser) await(words string) {
	b.t.Helper()
	b.awaitTrue(words, fmt.Sprintf(`!window.isSeen && document.body.innerText.includes(%q) && (window.isSeen = true)`, words))
}

func (b *slowBrowser) awaitTrue(what, script string) {
	b.t.Helper()
	smtptest.Await(b.t, smtptest.Patience, what, func() bool {
		is, _ := chromedp.Run(b.ctx, chromedp.Evaluate[bool](`document.readyState == "complete" && `+script)) // fails between two pages
		return is
	})
}

// pressTwice makes a double click, reloads the result, leaves it, and comes back. Each time the page must have the words.
func (b *slowBrowser) pressTwice(button, words string) {
	b.t.Helper()
	at := see[[]float64](b.t, b.ctx, fmt.Sprintf(`{ const b = document.querySelector(%q); b.scrollIntoView();
		const r = b.getBoundingClientRect(); [r.x + r.width / 2, r.y + r.height / 2] }`, button))
	before := b.forms.Load()
	b.clicking.Lock()
	for count := range int64(2) {
		click := input.DispatchMouseEventParams{Type: "mousePressed", X: at[0], Y: at[1], Button: "left", ClickCount: count + 1}
		b.do(order(input.DispatchMouseEvent, click))
		click.Type = "mouseReleased"
		b.do(order(input.DispatchMouseEvent, click))
		if count == 0 || !b.hasScripts { // a second click can cancel a form that is not yet on its way
			smtptest.Await(b.t, smtptest.Patience, "the form", func() bool { return int64(b.forms.Load()-before) > count })
		}
	}
	b.clicking.Unlock()
	b.await(words)
	b.do(order(page.Reload, page.ReloadParams{}))
	b.await(words)
	b.do(chromedp.Navigate(b.url + "/manual"))
	leave(b.t, b.ctx, `history.back()`)
	b.awaitTrue("the page before", `location.pathname != "/manual"`) // the kept page, or the offer to send the form again
	b.do(order(page.Reload, page.ReloadParams{}))
	b.await(words)
}

func TestDoubleClicksAndReloadsInChromium(t *testing.T) {
	smtptest.Unraced(t, "TestSecondPressWaitsForTheFirst sends forms at the same time")
	for _, hasScripts := range []bool{true, false} {
		b, w := &slowBrowser{t: t, ctx: browse(t), hasScripts: hasScripts}, newStocked(t)
		w.fill()
		addFactors(w.Console, w.book.Book)
		b.serve(w.world)
		b.do(order(emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: !hasScripts}))

		b.do(chromedp.Navigate(w.URL + linkTo(quarantine.Block, w.link("LAST CHANCE"))))
		b.pressTwice(".go", "Its sender is blocked")
		if !see[bool](t, b.ctx, `document.body.innerText.includes("Undo")`) || len(w.book.Of(ann, settings.Block)) != 1 {
			t.Errorf("after Block: %v", w.book.all())
		}
		if sent := b.forms.Load(); hasScripts != (sent == 3) {
			t.Errorf("%d forms were sent, with two reloads. Scripts: %v", sent, hasScripts)
		}

		w.visit(t, b.ctx, 1280, 900, "/copies/"+w.put(vault.Copy, ann, "Trip")+"?rcpt="+ann)
		if b.pressTwice(`[action^="/copies/restore"] .go`, "1 message restored"); len(w.got) != 1 {
			t.Errorf("these were restored: %q", w.got)
		}

		w.visit(t, b.ctx, 1280, 900, "/second-factor")
		leave(t, b.ctx, `window.isSeen = true; document.querySelector("[value=begin]").click()`)
		b.await("Scan this")
		code := app{w: w.world, secret: see[string](t, b.ctx, `document.getElementById("key").innerText`)}.next()
		see[int](t, b.ctx, fmt.Sprintf(`document.getElementById("code").value = %q; 0`, code))
		b.pressTwice("main .go", "Save your recovery codes")
		b.do(chromedp.Navigate(w.URL + "/second-factor"))
		b.await("codes left: 10")
	}
}
