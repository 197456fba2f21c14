package console

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sluice/console/backend"
	"sluice/console/internal/status"
	"sluice/console/internal/web"
	"sluice/policy"
)

func (s *fakeSite) Installation() backend.Installation {
	now := backend.Installation{ShadowInFile: s.shadow, ShadowInForce: s.shadow, ConfigFile: "/etc/it's/sluice.yaml"}
	if len(s.shadow) > 0 && s.isProtected() {
		now.ShadowInForce = nil
	}
	return now
}

func (*fakeSite) TestDomains(context.Context, backend.DomainTest) []string { return nil }

func (*fakeSite) FindUnknown(context.Context, []string) ([]string, int) { return nil, 0 }

func (*fakeSite) TestRecipients(_ context.Context, domain string) backend.Check {
	return backend.Check{OK: true, Text: "<b>" + domain}
}

func (s *fakeSite) TestScanners(ctx context.Context) []backend.Check {
	if s.probe != nil {
		s.probe(ctx)
	}
	return nil
}

func (*fakeSite) ScanTestVirus(context.Context, string) error    { return nil }
func (*fakeSite) SendSampleDigest(context.Context, string) error { return errors.New("no <b>way") }

func (v *visitor) wantStatusPage(has bool, words string) {
	v.w.t.Helper()
	if page := text(v.get("/status")); strings.Contains(page, words) != has {
		v.w.t.Errorf("%q must be there: %t\n%s", words, has, page)
	}
}

const checklistHeading = "Checklist: "

func TestLiveSiteGetsNoChecklistAndNoTests(t *testing.T) {
	for _, shadow := range [][]string{nil, {"outgoing.shadow"}} {
		w := newWorld(t)
		w.site.shadow, w.site.probe = shadow, func(context.Context) { t.Error("a test has run") }
		w.as("operator", "").wantStatusPage(false, checklistHeading)
		w.status.Wait()
		if all := w.book.all(); len(all) > 0 {
			t.Error(all)
		}
	}
}

func TestChecklistNeverWaitsForItsTests(t *testing.T) {
	w := newWorld(t)
	var rounds atomic.Int32
	goOn := make(chan struct{})
	w.site.shadow, w.site.probe = []string{"shadow"}, func(ctx context.Context) {
		rounds.Add(1)
		select {
		case <-goOn:
		case <-ctx.Done():
		}
	}
	ops := w.as("operator", "")
	look := func(times int, wantRounds int32) {
		t.Helper()
		for range times {
			ops.get("/status")
		}
		if w.status.Wait(); rounds.Load() != wantRounds {
			t.Errorf("%d rounds, want %d", rounds.Load(), wantRounds)
		}
	}
	for range 3 {
		if r := ops.get("/status"); r.Header().Get("Refresh") == "" || !strings.Contains(text(r), "Testing…") {
			t.Fatal("the page does not say that tests run, or does not come back for them")
		}
	}
	close(goOn)
	look(0, 1)
	look(3, 1)
	if r := ops.get("/status"); r.Header().Get("Refresh") != "" || !strings.Contains(text(r), "&lt;b&gt;school.test") {
		t.Error("the page lacks the results as text, or still reloads")
	}
	w.mu.Lock()
	w.clock = w.clock.Add(status.ProbeLife + time.Second)
	w.mu.Unlock()
	look(2, 2)
	ops.press(web.ChecklistPath, "do", "test")
	look(1, 3)
}

func TestChecklistStaysUntilAllIsDone(t *testing.T) {
	w := newWorld(t)
	w.fill()
	w.site.shadow = []string{"shadow", "outgoing.shadow"}
	ops := w.as("operator", "")
	ops.wantStatusPage(true, "tar -chzf sluice-keys.tar.gz &#39;/etc/it&#39;\\&#39;&#39;s&#39;")
	ops.press(web.ProtectionPath, "on", "true")
	if r, _ := w.book.Get(policy.Everybody, backend.ProtectionKind, ""); r.Value != "shadow outgoing.shadow" {
		t.Errorf("%+v", r)
	}
	for _, name := range status.Skippable {
		ops.wantStatusPage(true, checklistHeading)
		ops.press(web.ChecklistPath, "do", "skip", "step", name)
	}
	ops.wantStatusPage(false, checklistHeading)
	ops.press(web.ChecklistPath, "do", "reopen", "step", "backup")
	ops.wantStatusPage(false, checklistHeading)
	ops.press(web.ProtectionPath, "on", "false")
	ops.wantStatusPage(true, checklistHeading+"2 of 8 steps left")
	ops.press(web.ChecklistPath, "do", "hide")
	ops.wantStatusPage(false, checklistHeading)
	if page := text(ops.get(web.ChecklistPath)); !strings.Contains(page, "Switch protection on</button>") {
		t.Error(page)
	}
}

func TestProtectionWithoutStoreIsNotDone(t *testing.T) {
	w := newWorld(t)
	w.site.shadow, w.site.durable = []string{"shadow"}, false
	var l status.Checklist
	if err := json.Unmarshal([]byte(text(w.as("operator", "").send("POST", web.ProtectionPath, `{"on":true}`))), &l); err != nil {
		t.Fatal(err)
	}
	if last := l.Steps[7]; len(l.Shadow) > 0 || last.State != "open" || !strings.HasPrefix(last.Checks[0].Copy, "sed -i ") {
		t.Errorf("%+v", l)
	}
}

func TestChecklistSaysWhatIsWrong(t *testing.T) {
	w := newWorld(t)
	ops := w.as("operator", "")
	for _, c := range []struct {
		path, body string
		status     int
		words      string
	}{
		{web.ProtectionPath, `{}`, 400, `"field":"on"`},
		{web.ProtectionPath, `{"on":false}`, 409, "no shadow mode to go back to"},
		{web.ChecklistPath, `{"do":"dance"}`, 400, `"field":"do"`},
		{web.ChecklistPath, `{"do":"skip","step":"protection"}`, 400, `"field":"step"`},
		{web.ChecklistPath, `{"do":"digest","to":"pat@far.test"}`, 400, `"field":"to"`},
		{web.ChecklistPath, `{"do":"digest"}`, 409, "way"},
	} {
		if r := ops.send("POST", c.path, c.body); r.Code != c.status || !strings.Contains(text(r), c.words) {
			t.Errorf("%s %s: %d, want %d with %s", c.path, c.body, r.Code, c.status, c.words)
		}
	}
	if r := ops.press(web.ChecklistPath, "do", "digest"); r.Code != 409 || !strings.Contains(text(r), "No &lt;b&gt;way.") {
		t.Errorf("the page has the status %d, or lacks the cause", r.Code)
	}
	if all := w.book.all(); len(all) > 0 {
		t.Error(all)
	}
}

func TestChecklistOffersTheLanguageModel(t *testing.T) {
	w := newWorld(t)
	w.site.shadow = []string{"shadow"}
	ops := w.as("operator", "")
	for _, isOn := range []bool{false, true} {
		w.site.status.Layers = []backend.Layer{{Name: "llm", Title: "Language model", On: isOn}}
		ops.get("/status")
		w.status.Wait()
		ops.wantStatusPage(!isOn, "A language model is optional")
	}
}
