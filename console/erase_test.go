package console

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/config/settings"
	"sluice/console/internal/heldmail"
	"sluice/quarantine/vault"
)

func TestErasureTakesATurn(t *testing.T) {
	w := newWorld(t)
	impatient, cancel := context.WithCancel(t.Context())
	cancel()
	erase := func() int {
		r, out := httptest.NewRequestWithContext(impatient, "DELETE", "/api/v1/vault/ann@school.test", nil), httptest.NewRecorder()
		r.Header.Set("Authorization", "Bearer r00t")
		w.ServeHTTP(out, r)
		return out.Code
	}
	for range heldmail.MaxErasures {
		w.held.Erasures <- struct{}{}
	}
	if code := erase(); code != http.StatusServiceUnavailable {
		t.Errorf("without a free place: %d", code)
	}
	<-w.held.Erasures
	if code := erase(); code != http.StatusOK || len(w.held.Erasures) != heldmail.MaxErasures-1 {
		t.Errorf("with one: %d, and %d are taken afterwards", code, len(w.held.Erasures))
	}
}

func TestErasureSaysWhatItRemoved(t *testing.T) {
	w := newStocked(t)
	w.put(vault.Copy, ann, "Trip")
	admin := w.as("user", visitors['a'])
	for _, want := range []string{"Erased. Quarantined messages: 0. Copies: 1.", "Nothing was found to erase."} {
		got := decode[heldmail.Erasure](t, admin.send("DELETE", "/vault/"+ann, ""))
		wantTexts(t, got.Removed, []string{want})
		for _, days := range []int{14, 15, 30} {
			wantTexts(t, got.Remains, []string{w.now().AddDate(0, 0, days).Format("2 January 2006")})
		}
	}
	wantTexts(t, text(admin.press("/vault/"+ann, "address", ann)), []string{"Nothing was erased"}, "Erased", "is erased")
}

func TestErasureOutsideThePresentDomains(t *testing.T) {
	const left, sender = "dr@gone.test", "info@partner.test"
	w := newStocked(t)
	w.put(vault.Copy, left, "Results", func(c *vault.Card) { c.Tenant = "gone" })
	ops, admin := w.as("operator", ""), w.as("user", visitors['a'])
	told := text(admin.send("DELETE", "/vault/"+sender, ""))
	for _, address := range []string{left, left + "?holder=former", "dr@clinic.test"} {
		if r := admin.send("DELETE", "/vault/"+address, ""); r.Code != http.StatusNotFound || text(r) != told {
			t.Errorf("an admin can tell %s from an outside sender: %d", address, r.Code)
		}
	}
	for _, answer := range []string{
		told, text(admin.get("/vault/" + sender)), text(ops.send("DELETE", "/vault/"+sender, "")),
		decode[heldmail.Erasure](t, ops.send("DELETE", "/vault/"+sender+"?holder=former", "")).Remains,
	} {
		wantTexts(t, answer, []string{"Erasure works by mailbox", "copies expire by"}, "Erased", "nothing here")
	}
	if got := decode[heldmail.Erasure](t, ops.send("DELETE", "/vault/"+left, "")); got.Copies != 1 {
		t.Errorf("a deleted tenant's mailbox: %+v", got)
	}
	wantTexts(t, text(ops.send("GET", "/changes", "")), []string{left}, sender)
}

func TestDeleteCopy(t *testing.T) {
	w := newStocked(t)
	for rcpt, v := range map[string]*visitor{ann: w.as("user", visitors['a']), "dr@gone.test": w.as("operator", "")} {
		id, other := w.put(vault.Copy, rcpt, "Trip"), w.put(vault.Copy, rcpt, "Fees")
		page := "/copies/" + id + "?rcpt=" + rcpt
		wantTexts(t, text(w.as("user", visitors['h']).get(page))+text(w.as("user", ann).get(page)), nil, "/delete")
		wantTexts(t, text(v.get(page)), []string{"/copies/" + id + "/delete", ">Delete it here</summary>"})
		wantTexts(t, text(v.press("/copies/other/delete", "rcpt", rcpt)), []string{"Nothing was deleted"})
		wantTexts(t, text(v.press("/copies/"+id+"/delete", "rcpt", rcpt)), []string{"The message is deleted"}, "/copies/restore", "will be deleted")
		if v.get(page).Code != http.StatusNotFound || v.get("/copies/"+other+"?rcpt="+rcpt).Code != http.StatusOK {
			t.Errorf("%s: not exactly that copy is gone", rcpt)
		}
		if !slices.ContainsFunc(w.book.all(), func(r settings.Record) bool { return r.Name == id && r.Kind != settings.Read }) {
			t.Errorf("%s: Changes has no record", rcpt)
		}
	}
}

func TestSenderPagePromisesNoRetryAfter250(t *testing.T) {
	for _, c := range []struct {
		verdict string
		code    int
	}{{"quarantined", 250}, {"spooled", 250}, {"quarantined", 451}, {"held", 451}} {
		w, o := newWorld(t), outcome(time.Minute, "4F4HGT0NQ0ZZZ.1", c.verdict, "info@partner.test", ann)
		o.Code = c.code
		w.ring.Add(o)
		page := text(w.stranger().get("/e/" + o.ID))
		if strings.Contains(page, "will try again") == (c.code == 250) || strings.Contains(page, "message arrived") != (c.code == 250) {
			t.Errorf("%v: %s", c, page)
		}
	}
}
