//go:build integration

package console

import (
	"testing"

	"github.com/chromedp/chromedp"

	"sluice/internal/testkit/smtptest"
	"sluice/internal/vault"
	"sluice/quarantine"
	"sluice/stream/wire"
)

// TestVaultInChromium looks at the vault's pages: light on a phone, dark on a desk.
func TestVaultInChromium(t *testing.T) {
	w := newStocked(t)
	held, copied := w.put(vault.Held, ann, hostile, beHostile), w.put(vault.Copy, ann, "Trip")
	w.put(vault.Waiting, ann, "Minutes")
	w.sealSchool()
	w.put(vault.Copy, ann, "Secret")
	w.reply = func(string) wire.Reply { return wire.Reply{Code: 452, Text: "Mailbox is full"} }
	admin := visitors['a']
	w.lookAt(t, []screen{
		{"vault-held-one", "user", ann, "/quarantine/" + held, ""},
		{"vault-waiting", "user", ann, "/waiting", ""},
		{"vault-copy", "user", ann, "/copies/" + copied, ""},
		{"vault-not-restored", "user", ann, "/copies/" + copied, ".go"},
		{"vault-copies", "user", admin, "/copies?rcpt=" + ann, ""},
		{"vault-erase", "user", admin, "/vault/" + ann, ""},
	}, func(scheme string, width int64) bool { return (scheme == "light") == (width == 320) })
}

// With JavaScript, a restoration goes through all its steps by itself.
func TestRestoreGoesOnInChromium(t *testing.T) {
	ctx, w := browse(t), newStocked(t)
	for range quarantine.MaxRestore + 1 {
		w.put(vault.Copy, ann, "Minutes")
	}
	url := w.serve()
	link, err := w.core.Sessions.SignInLink("user", ann)
	if err == nil {
		err = chromedp.Do(ctx, chromedp.Navigate(link), chromedp.Navigate(url+"/copies"))
	}
	if err != nil {
		t.Fatal(err)
	}
	see[int](t, ctx, `since.value = "2026-12-01T00:00"; since.form.requestSubmit(); 0`)
	smtptest.Await(t, smtptest.Patience, "the last page", func() bool {
		title, _ := chromedp.Run(ctx, chromedp.Evaluate[string]("document.title")) // fails between pages
		return title == "101 messages restored"
	})
	w.serving.Lock()
	defer w.serving.Unlock()
	if len(w.got) != 101 {
		t.Errorf("%d were delivered", len(w.got))
	}
}
