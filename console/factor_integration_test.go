//go:build integration

package console

import (
	"cmp"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"sluice/cluster/store"
	"sluice/config/settings"
	"sluice/test/smtptest"
	"sluice/test/storetest"
)

// startFactorPod returns a console that requires a second factor, and shares only a store with the others.
func (w *world) startFactorPod(bucket store.Store) *Console {
	conf, book := w.Config, settings.Open(settings.Config{Stores: []store.Store{bucket}, Keys: w.Keys, Now: w.now, Log: w.Log})
	var running sync.WaitGroup
	running.Go(func() { book.Run(w.t.Context()) })
	w.t.Cleanup(running.Wait)
	for book.Ready() != nil {
		time.Sleep(time.Millisecond)
	}
	conf.Book = book
	c := New(conf)
	addFactors(c, book).file[""] = true
	return c
}

func TestSecondFactorInChromium(t *testing.T) {
	smtptest.Unraced(t, "TestLostPhone takes the same steps")
	axe, w, bucket := smtptest.NeedPeerFile(t, "/opt/axe-core/axe.min.js"), newWorld(t), storetest.NewMemory("a")
	var pod atomic.Pointer[Console]
	server := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) { pod.Load().ServeHTTP(out, r) }))
	t.Cleanup(server.Close)
	w.URL = strings.Replace(server.URL, "127.0.0.1", "filter.test", 1)
	ctx, shots := browse(t), cmp.Or(os.Getenv("SLUICE_SHOTS"), t.TempDir())
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ask := func(peer string, args ...string) string {
		out, err := exec.CommandContext(ctx, smtptest.NeedPeer(t, peer), args...).Output()
		must(nil, err)
		return strings.TrimSpace(string(out))
	}
	look := func(name string) (dark string) {
		for i, scheme := range []string{"light", "dark"} {
			width := []int64{1280, 320}[i]
			must(nil, chromedp.Do(ctx, order(emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{Width: width, Height: 700, DeviceScaleFactor: 1}),
				order(emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{
					{Name: "prefers-color-scheme", Value: scheme}, {Name: "prefers-reduced-motion", Value: "reduce"}}})))
			if found, wide := violations(t, ctx, string(axe)), see[int64](t, ctx, "document.documentElement.scrollWidth"); len(found) > 0 || wide > width {
				t.Errorf("%s is %d pixels wide: %v", name, wide, found)
			}
			png, err := chromedp.Run(ctx, chromedp.FullScreenshot(100))
			dark = filepath.Join(shots, "factor-"+name+"-"+scheme+".png")
			must(nil, cmp.Or(err, os.WriteFile(dark, png, 0o644)))
		}
		return dark
	}
	enter := func(field, typed, words string) {
		t.Helper()
		must(chromedp.RunResponse(ctx, chromedp.SendKeys(field, typed+"\r")))
		if page := see[string](t, ctx, "document.body.textContent"); !strings.Contains(page, words) {
			t.Fatalf("no %q in %s", words, page)
		}
	}
	codeOf := func(secret string) string {
		w.pass(30 * time.Second)
		return ask("oathtool", "--totp", "--base32", fmt.Sprint("--now=@", w.now().Unix()), secret)
	}
	enrol := func() (secret string, recovery []string) {
		must(chromedp.RunResponse(ctx, chromedp.Click("[value=begin]")))
		key, err := url.Parse(ask("zbarimg", "--quiet", "--raw", "--nodbus", "-Sdisable", "-Sqrcode.enable", look("scan")))
		must(nil, err)
		secret = key.Query().Get("secret")
		enter("#code", "12345", secret)
		enter("#code", codeOf(secret), "Save your recovery codes")
		return secret, strings.Fields(see[string](t, ctx, `document.querySelector("#recovery").innerText`))
	}
	w.stranger().press("/login", "address", schoolAdmin)
	mailed := w.URL + w.mailed(schoolAdmin)
	open := func(at *Console, link string) {
		pod.Store(at)
		must(nil, chromedp.Do(ctx, chromedp.Navigate(link)))
	}

	first := w.startFactorPod(bucket)
	open(first, mailed)
	look("missing")
	link, err := first.core.Sessions.SignInLink("user", schoolAdmin)
	must(nil, err)
	open(first, link)
	secret, recovery := enrol()
	look("recovery")
	second, code := w.startFactorPod(bucket), codeOf(secret)
	open(first, mailed)
	enter("#code", code, "Overview")
	open(second, mailed)
	enter("#code", code, "has been used")
	look("used")
	enter("#code", recovery[0], "codes left: 9")
	enter("#for", schoolHelp, "/login/second-factor/")
	look("staff")
	replaced, _ := enrol()
	open(first, mailed)
	enter("#code", codeOf(secret), "is wrong")
	enter("#code", codeOf(replaced), "Overview")
}
