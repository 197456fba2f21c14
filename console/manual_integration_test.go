//go:build integration

package console

import (
	"fmt"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"

	"sluice/test/smtptest"
)

// TestManualInChromium looks at pages with tables, code and pictures. It does not use lookAt, whose limit for a page's
// size is not meant for a manual.
func TestManualInChromium(t *testing.T) {
	smtptest.Unraced(t, "TestLinksIntoAndWithinTheManual asks for the same pages")
	axe := smtptest.NeedPeerFile(t, "/opt/axe-core/axe.min.js")
	w := newWorldWithManual(t)
	url, ctx := w.serve(), browse(t)
	run := func(steps ...chromedp.Action[chromedp.Void]) {
		t.Helper()
		if err := chromedp.Do(ctx, steps...); err != nil {
			t.Fatal(err)
		}
	}
	link, err := w.core.Sessions.SignInLink("operator", "")
	if err != nil {
		t.Fatal(err)
	}
	run(order(page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: watch}), chromedp.Navigate(link))
	for screen, path := range map[string]string{
		"index": "/manual", "tutorial": "/manual/tutorial", "readme": "/manual/README", "figures": "/manual/figures",
		"problems": "/manual/reference/problems", "found": "/manual?q=greylisting", "nothing": "/manual?q=xyzzy", "status": "/status",
	} {
		for width, scheme := range map[int64]string{320: "light", 1280: "light", 1440: "dark"} {
			name := fmt.Sprintf("manual-%s-%s-%d", screen, scheme, width)
			run(order(emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{Width: width, Height: 900, DeviceScaleFactor: 1, Mobile: width < 500}),
				order(emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}}),
				chromedp.Navigate(url+path))
			if wide := see[int64](t, ctx, "document.documentElement.scrollWidth"); wide > width {
				t.Errorf("%s: it is %d pixels wide", name, wide)
			}
			for _, missing := range see[[]string](t, ctx, "[...stopped, ...[...document.images].filter(i => !i.naturalWidth).map(i => i.src)]") {
				t.Errorf("%s: %s was not loaded", name, missing)
			}
			for _, v := range violations(t, ctx, string(axe)) {
				t.Errorf("%s: %s", name, v)
			}
			keepShot(t, ctx, name)
		}
	}
}
