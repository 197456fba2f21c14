//go:build integration

package console

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/security"
	"github.com/chromedp/chromedp"

	"sluice/console/oidc"
	"sluice/test/oidctest"
	"sluice/test/smtptest"
)

// The browser decides what the policy's form-action allows, and which cookies come back from another site.
func TestSignOnInChromium(t *testing.T) {
	smtptest.Unraced(t, "the other tests of single sign-on take the same steps")
	axe, w := smtptest.NeedPeerFile(t, "/opt/axe-core/axe.min.js"), newSignOnWorld(t)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) { w.ServeHTTP(out, r) }))
	server.TLS = smtptest.TheCA().ServerConfig("filter.test")
	w.URL = "https://" + strings.Replace(server.Listener.Addr().String(), "127.0.0.1", "filter.test", 1)
	w.file["school"] = sourceAt(smtptest.StartOIDCProvider(t, oidctest.ClientSecret, w.URL+"/oidc"))
	w.mocks["clinic"].Replace(oidctest.Discovery, http.NotFound)
	w.clock = time.Now()
	w.changePod()
	server.StartTLS()
	t.Cleanup(server.Close)

	ctx := browse(t)
	run := func(steps ...chromedp.Action[chromedp.Void]) {
		t.Helper()
		if err := chromedp.Do(ctx, steps...); err != nil {
			t.Fatal(err)
		}
	}
	press := func(button, address string) {
		t.Helper()
		see[string](t, ctx, `document.querySelector("input:not([name=once])").value = "`+address+`"`)
		ctx, cancel := context.WithTimeout(ctx, smtptest.Patience) // a form that the browser refuses gets no response
		defer cancel()
		if _, err := chromedp.RunResponse(ctx, chromedp.Click(button)); err != nil {
			t.Fatal(err)
		}
	}
	look := func(name, words string) {
		t.Helper()
		if page := see[string](t, ctx, "document.body.innerText"); !strings.Contains(page, words) {
			t.Fatalf("%s: %s", name, page)
		}
		for _, width := range []int64{1280, 390} {
			run(order(emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{Width: width, Height: 700, DeviceScaleFactor: 1}))
			if wide := see[int64](t, ctx, "document.documentElement.scrollWidth"); wide > width {
				t.Errorf("%s: it is %d pixels wide", name, wide)
			}
			if shots := os.Getenv("SLUICE_SHOTS"); shots != "" {
				png, err := chromedp.Run(ctx, chromedp.FullScreenshot(100))
				if err != nil || os.WriteFile(filepath.Join(shots, fmt.Sprint("sign-on-", name, "-", width, ".png")), png, 0o644) != nil {
					t.Errorf("%s: no picture: %v", name, err)
				}
			}
		}
		for _, v := range violations(t, ctx, string(axe)) {
			t.Errorf("%s: %s", name, v)
		}
	}
	wanted := w.URL + "/mail?q=" + url.QueryEscape("a@partner.test")
	run(order(security.SetIgnoreCertificateErrors, security.SetIgnoreCertificateErrorsParams{Ignore: true}),
		chromedp.Navigate(wanted))
	look("form", "Use your organisation’s account")
	press(".go", "dr@clinic.test")
	look("down", "Your organisation’s sign-in does not work right now.")
	press(".go", ann)
	press("button", "dr@clinic.test") // at the issuer
	look("refused", "Its address is dr@clinic.test")
	run(order(network.ClearBrowserCookies, cdp.Empty{})) // of the issuer's session
	press(".go", ann)
	press("button", ann)
	if at, who := see[string](t, ctx, "location.href"), see[string](t, ctx, `document.querySelector(".who")?.innerText ?? ""`); at != wanted || !strings.Contains(who, ann) {
		t.Errorf("%q is at %s", who, at)
	}

	const it = "it@school.test"
	w.require("school", oidc.Staff)
	run(order(network.ClearBrowserCookies, cdp.Empty{}), chromedp.Navigate(w.URL+"/login"))
	press("[value=mail]", it)
	run(chromedp.Navigate(w.URL + w.mailed(it)))
	look("staff-by-mail", "To use your other rights")
	run(chromedp.Navigate(w.URL + "/settings/tenant:school?section=staff"))
	look("staff-refused", "To use your other rights")
	press(".offer button", it)
	press("button", it) // at the issuer
	look("staff", "Helpdesk")
	w.require("school", oidc.Everybody)
	run(order(network.ClearBrowserCookies, cdp.Empty{}), chromedp.Navigate(w.URL+"/login"))
	press("[value=mail]", it)
	look("no-links", "Links by mail are turned off")
}
