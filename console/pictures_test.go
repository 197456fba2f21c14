//go:build integration

package console

import (
	"encoding/base64"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
	"github.com/emersion/go-message/mail"

	"sluice/policy"
	"sluice/policy/problem"
	"sluice/tracking"
)

// pictures are those of docs/pictures, cut to width and height.
var pictures = []struct {
	screen
	width, height int64
}{
	{screen{"digest", "", "", "DIGEST", ""}, 390, 594},
	{screen{"release", "", "", "LINK", ""}, 390, 634},
	{screen{"mail", "user", "help@school.test", "/mail", ""}, 1200, 600},
	{screen{"review", "user", "it@school.test", toReview + "&open=4F4HGT0NQ0030.1", ""}, 1400, 900},
	{screen{"story", "user", "help@school.test", "/mail/4F4HGT0NQ0Y68.1", ""}, 1280, 960},
	{screen{"settings", "user", "it@school.test", "/settings/tenant:school", "[value=try]"}, 1280, 736},
	{screen{"asked", "user", "it@school.test", "/quarantine?open=" + policy.HoldKey("m.okafor@city.test", "Room plan January") + "+ann@school.test", ""}, 1440, 600},
	{screen{"status", "operator", "", "/status", ""}, 1280, 790},
}

// A picturedSite tells the menu of the problems that Status lists.
type picturedSite struct {
	documentedSite
	w *world
}

func (s picturedSite) LatestProblems() []problem.Problem { return s.w.site.status.Problems }

// TestPictures makes the pictures of the documentation anew, in the folder that SLUICE_PICTURES names.
func TestPictures(t *testing.T) {
	folder := os.Getenv("SLUICE_PICTURES")
	if folder == "" {
		t.Skip("long: make pictures")
	}
	w := newWorld(t)
	w.setSite(picturedSite{documentedSite{w.Site}, w})
	w.fillWeek()
	w.fill()
	w.fillCloseCalls()
	w.site.status.Mail.Counts = problem.Counts{Delivered: 3907, Refused: 12, Waiting: 3}
	w.ring.Add(hold(outcome(time.Hour, "4F4HGT0NQ0Y6N.1", "held", "info@partner.test", ann), "Partner Ltd", "Offer for the spring fair", "learned.score", 11)) // its sender still tries
	url, ctx := w.serve(), browse(t)
	for _, p := range pictures {
		w.reset()
		steps := []chromedp.Action[chromedp.Void]{
			order(network.ClearBrowserCookies, cdp.Empty{}),
			order(emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{Width: p.width, Height: p.height, DeviceScaleFactor: 1, Mobile: p.width < 500}),
		}
		if p.role != "" {
			link, err := w.core.Sessions.SignInLink(p.role, p.of)
			if err != nil {
				t.Fatal(err)
			}
			steps = append(steps, chromedp.Navigate(link))
		}
		to := url + w.pathOf(p.path)
		if p.path == "DIGEST" {
			to = "data:text/html;base64," + base64.StdEncoding.EncodeToString(w.digest())
		}
		if err := chromedp.Do(ctx, append(steps, chromedp.Navigate(to))...); err != nil {
			t.Fatal(p.name, err)
		}
		if p.press != "" {
			see[int](t, ctx, fields)
			if _, err := chromedp.RunResponse(ctx, chromedp.Click(p.press)); err != nil {
				t.Fatal(p.name, err)
			}
		}
		png, err := chromedp.Run(ctx, chromedp.CaptureScreenshot())
		if err != nil {
			t.Fatal(p.name, err)
		}
		if err := os.WriteFile(filepath.Join(folder, p.name+".png"), png, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// fillWeek adds the school's mail since Monday, most of it good.
func (w *world) fillWeek() {
	for i := range 1900 {
		o := outcome(79*time.Hour-time.Duration(i)*2*time.Minute, fmt.Sprintf("4F4HGT0NP%04d.1", i), "delivered", "office@city.test", "ann@school.test")
		to := &o.To[0]
		switch {
		case i%23 == 0:
			o.Verdict, o.Code, o.Rule, to.Score, to.Weight.Action = "rejected", 550, "fuzzy.campaign", 16.5, policy.Reject
		case i%41 == 0:
			o.Tagged, to.Score, to.Weight.Action = true, 7.2, policy.Tag
		case i%89 == 0:
			o.Tagged, to.Score, to.Weight.Action = true, 8.6, policy.Tag
		}
		w.ring.Add(o)
	}
}

// fillCloseCalls adds mail on both sides of the threshold for a tag.
func (w *world) fillCloseCalls() {
	for i, m := range [][3]string{
		{"bills@joinery.test", "Invoice 2291 for November", "links.lone"}, {"offers@basket.test", "Claim your gift basket", "text.lure"},
		{"lily@parts.test", "CNC parts at factory prices", "text.pitch"}, {"no-reply@court.test", "Your sign-in code", "links.lone"},
		{"desk@mail-notice.test", "Your mailbox is almost full", "text.threat"}, {"sam@leads.test", "Re: our last conversation", "text.false_reply"},
		{"club@rowing.test", "Regatta: the start list", "links.short"}, {"poll@rewards.test", "Two minutes for your opinion", "text.survey"},
		{"art@gallery.test", "Opening on Friday", "links.picture"}, {"joe@rank-up.test", "Your site on page one", "text.sales"},
	} {
		o := scored(30+27*i, m[0], m[1], tracking.Finding{Rule: m[2], Score: 3}, tracking.Finding{Rule: "headers.html_only", Score: 1.2},
			tracking.Finding{Rule: "learned.score", Score: 2.2 - float64(i%2) + float64(i)/20})
		o.Tagged, o.Auth = o.Threshold > 0, tracking.Auth{SPF: "pass", DKIM: "pass", DMARC: "pass", DKIMDomain: policy.DomainOf(m[0])}
		o.Author, o.Proof = m[0], policy.Proven
		w.ring.Add(o)
	}
}

// digest returns Ann's digest in HTML, as a mail program shows it.
func (w *world) digest() []byte {
	w.link("Offer for the spring fair")
	m, err := mail.CreateReader(strings.NewReader(w.sent["ann@school.test"]))
	if err != nil {
		w.t.Fatal(err)
	}
	var html []byte
	for {
		part, err := m.NextPart()
		if err == io.EOF {
			return html
		}
		if err != nil {
			w.t.Fatal(err)
		}
		if html, err = io.ReadAll(part.Body); err != nil { // the last part is the HTML
			w.t.Fatal(err)
		}
	}
}
