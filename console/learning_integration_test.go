//go:build integration

package console

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"sluice/console/internal/web"
	"sluice/test/smtptest"
)

// TestUploadInChromium: a browser sends the fields before the files, and refuses what is too large by itself.
func TestUploadInChromium(t *testing.T) {
	axe := smtptest.NeedPeerFile(t, "/opt/axe-core/axe.min.js")
	w, dir := newWorld(t), t.TempDir()
	url, ctx := w.serve(), browse(t)
	inbox, junk, large := filepath.Join(dir, "Inbox"), filepath.Join(dir, "Junk"), filepath.Join(dir, "large")
	for _, name := range []string{inbox, junk, large} {
		if err := os.WriteFile(name, []byte(anMbox), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	link, err := w.core.Sessions.SignInLink("user", "it@school.test")
	if err == nil {
		err = os.Truncate(large, web.MaxUpload+1) // it takes no room
	}
	if err == nil {
		err = chromedp.Do(ctx, chromedp.Navigate(link), chromedp.Navigate(url+web.LearningPath), chromedp.SetUploadFiles("#fi", []string{large}))
	}
	if err != nil {
		t.Fatal(err)
	}
	if got := see[string](t, ctx, `document.querySelector("#fi").validationMessage`); got != web.ErrLargeUpload.Text {
		t.Errorf("a file that is too large: %q", got)
	}
	if err := chromedp.Do(ctx, chromedp.SetUploadFiles("#fi", []string{inbox, junk})); err != nil {
		t.Fatal(err)
	}
	if _, err := chromedp.RunResponse(ctx, chromedp.Click(".go")); err != nil {
		t.Fatal(err)
	}
	if got := see[string](t, ctx, "document.body.innerText"); !strings.Contains(got, "What Sluice has learned") || !strings.Contains(got, "Found 1 junk message, 1 good one") {
		t.Error(got)
	}
	for _, v := range violations(t, ctx, string(axe)) {
		t.Error(v)
	}
}
