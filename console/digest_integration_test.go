//go:build integration

package console

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"sluice/internal/testkit/smtptest"
	"sluice/internal/vault"
	"sluice/quarantine"
)

// A speakingSite writes digests in a language.
type speakingSite struct {
	quarantine.Site
	language string
}

func (s speakingSite) Plan(mailbox string) quarantine.Plan {
	p := s.Site.Plan(mailbox)
	p.Language = s.language
	return p
}

// holdSpamDay returns a world that holds for Ann 3 good messages, and so much spam. Some of that are copies, and the
// second half is sure.
func holdSpamDay(t *testing.T, language string, spam int) *stocked {
	w := newStocked(t)
	w.desk.Site, w.browserLanguage = speakingSite{w.desk.Site, language}, language
	w.lure(quarantine.InVault, "headers.from_brand", false)
	for i := range spam - 1 {
		w.put(vault.Held, ann, fmt.Sprint("Cheap watches, lot ", i%(spam/5)), func(c *vault.Card) {
			c.Name, c.From = "Watch Outlet", fmt.Sprintf("sale@outlet%d.test", i)
			c.Author, c.Envelope.From, c.Score, c.Sure = c.From, c.From, 14.9, i >= spam/2
		})
	}
	for _, subject := range []string{"Trip", "Invoice 2291", "Minutes of the board"} {
		w.put(vault.Held, ann, subject)
	}
	return w
}

// TestDigestInChromium looks at a day's digest and at the pages behind it. With SLUICE_SHOTS it leaves pictures in that folder.
func TestDigestInChromium(t *testing.T) {
	for _, code := range []string{"en", "de"} {
		t.Run(code, func(t *testing.T) {
			w := holdSpamDay(t, code, 200)
			w.link("Trip")
			lookAtDigest(t, "digest-"+code, w.lastDigest()[1])
			w = holdSpamDay(t, code, 8)
			good, sure := w.link("Trip"), w.link(map[string]string{"en": "almost certainly", "de": "fast sicher"}[code])
			w.lookAt(t, []screen{
				{"good-" + code, "", "", good, ""}, {"sure-" + code, "", "", sure, ""}, {"phishing-" + code, "", "", w.link("Your reward"), ""},
			}, func(string, int64) bool { return true })
		})
	}
}

func lookAtDigest(t *testing.T, name string, html string) {
	axe, ctx := smtptest.NeedPeerFile(t, "/opt/axe-core/axe.min.js"), browse(t)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, html) }))
	defer server.Close()
	const height = 750 // of a phone's screen, less the mail program's bars
	for _, scheme := range []string{"light", "dark"} {
		for _, width := range []int64{375, 1280} {
			name := fmt.Sprintf("%s-%s-%d", name, scheme, width)
			if err := chromedp.Do(ctx,
				order(emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{Width: width, Height: height, DeviceScaleFactor: 1, Mobile: width < 500}),
				order(emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}}),
				chromedp.Navigate(server.URL)); err != nil {
				t.Fatal(err)
			}
			ends := see[[]int](t, ctx, `[...document.querySelectorAll("td.line")].filter(r => /Trip|Invoice|Minutes/.test(r.innerText)).map(r => Math.round(r.getBoundingClientRect().bottom))`)
			if len(ends) != 3 || ends[2] > 2*height || see[int64](t, ctx, "document.documentElement.scrollWidth") > width {
				t.Errorf("%s: it is too wide, or the good messages end at %v", name, ends)
			}
			for _, v := range violations(t, ctx, string(axe)) {
				t.Errorf("%s: %s", name, v)
			}
			keepShot(t, ctx, name)
		}
	}
}

// keepShot leaves a picture of the page in the folder SLUICE_SHOTS, if that is set.
func keepShot(t *testing.T, ctx context.Context, name string) {
	if shots := os.Getenv("SLUICE_SHOTS"); shots != "" {
		png, err := chromedp.Run(ctx, chromedp.FullScreenshot(100))
		if err == nil {
			err = os.WriteFile(filepath.Join(shots, name+".png"), png, 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}
