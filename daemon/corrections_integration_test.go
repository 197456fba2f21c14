//go:build integration

package daemon

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"sluice/test/smtptest"
)

// An operator rejects a good notice's copies, Sluice restarts, and the sender's bounce arrives.
func TestWrongRejectionIsUndoneInChromium(t *testing.T) {
	smtptest.Unraced(t, "TestTickTagsAndRejectingIsAChoice asks for the same pages")
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(smtptest.NeedPeer(t, "chromium")), chromedp.WindowSize(1280, 900),
		chromedp.Flag("disable-component-update", true), chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"),
		chromedp.Flag("no-sandbox", os.Geteuid() == 0), chromedp.Flag("force-prefers-reduced-motion", true), chromedp.WSURLReadTimeout(smtptest.Patience))
	s := startCorrectedSite(t, "learned: {known_after: 0s}\n")
	var running atomic.Pointer[Proxy]
	running.Store(s.Proxy)
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { running.Load().console.ServeHTTP(w, r) }))
	defer web.Close()
	ctx, cancel := chromedp.NewExecAllocator(t.Context(), options...)
	defer cancel()
	ctx, cancel = chromedp.NewContext(ctx)
	defer cancel()
	ctx, cancel = context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	press := func(name, selector string) {
		t.Helper()
		must(chromedp.RunResponse(ctx, chromedp.Click(selector)))
		if shots := os.Getenv("SLUICE_SHOTS"); shots != "" {
			png, err := chromedp.Run(ctx, chromedp.FullScreenshot(100))
			must(nil, err)
			must(nil, os.WriteFile(filepath.Join(shots, name+".png"), png, 0o644))
		}
	}

	s.want("", farNews, annAtSchool, 1)
	link, err := s.console.SignInLink("operator", "")
	must(nil, err)
	must(nil, chromedp.Do(ctx, chromedp.Navigate(strings.Replace(link, "http://localhost", web.URL, 1)), chromedp.Navigate(web.URL+"/mail"), chromedp.Click(".rows [name=id]")))
	must(nil, chromedp.Do(ctx, chromedp.Click(".bar [value=spam]"), chromedp.WaitVisible(".judged")))
	press("listed", `nav [href="/reports"]`)
	press("warned", ".reports a.button")
	press("rejecting", "#reject button")
	s.restart()
	running.Store(s.Proxy)
	bounce := "<ann@school.test>: host mx.school.test said: " + strings.Join(strings.Fields(s.want("fuzzy.campaign", farNews, annAtSchool, 1).reply), " ")

	must(nil, chromedp.Do(ctx, chromedp.Navigate(web.URL+"/mail"), chromedp.SetValue("textarea#q", bounce)))
	press("found", "form.filters button")
	must(nil, chromedp.Do(ctx, chromedp.Click("summary:has(+ .reports)")))
	press("undone", ".reports button")
	s.want("", farNews, annAtSchool, 1)
}
