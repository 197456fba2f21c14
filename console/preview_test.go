package console

import (
	"strings"
	"testing"

	"sluice/console/internal/heldmail"
	"sluice/console/internal/mail"
	"sluice/quarantine/vault"
)

const withDecoy = "Content-Type: text/html\r\n\r\n<div style=\"font-size:0\">About the &lt;meeting&gt;</div><p>Claim your prize</p>"

func TestPreviewSetsHiddenTextApart(t *testing.T) {
	w := newStocked(t)
	w.content = withDecoy
	for _, s := range []*heldmail.Shelf{heldmail.HeldShelf, heldmail.CopyShelf, heldmail.WaitingShelf} {
		path := s.Path + "/" + w.put(s.Kind, ann, "Prize") + "?rcpt=" + ann
		for _, who := range []string{ann, visitors['a']} {
			v := w.as("user", who)
			if m := decode[mail.HeldMessage](t, v.send("GET", path, "")); m.Text != "Claim your prize" || m.HiddenText != "About the <meeting>" || m.Unsorted {
				t.Errorf("%s gets %q and %q at %s", who, m.Text, m.HiddenText, path)
			}
			seen, hidden, _ := strings.Cut(text(v.get(path)), "<summary>Hidden text</summary>")
			if !strings.Contains(seen, "Claim your prize") || strings.Contains(seen, "About the") || !strings.Contains(hidden, "About the &lt;meeting&gt;") {
				t.Errorf("%s sees at %s:\n%s\nand apart:\n%s", who, path, seen, hidden)
			}
		}
		helpdesk := w.as("user", visitors['h'])
		if got := text(helpdesk.get(path)) + text(helpdesk.send("GET", path, "")); strings.Contains(got, "About the") || !strings.Contains(got, "Prize") {
			t.Errorf("the helpdesk gets %s", got)
		}
		v := w.as("user", ann)
		v.headers["Accept-Language"] = "ja"
		w.content = strings.Replace(withDecoy, "Claim your prize", "", 1)
		v.wantJapanese([]string{s.Path + "/" + w.put(s.Kind, ann, "Trip")})
		w.content = withDecoy
	}
}

func TestPreviewOfAMessageThatCannotBeOpened(t *testing.T) {
	w := newStocked(t)
	w.content = withDecoy + strings.Repeat(" ", 200_000)
	path := "/copies/" + w.put(vault.Copy, ann, "Prize")
	name := w.store.Names("vault/1/copy/")[0]
	whole, err := w.store.Get(t.Context(), name)
	if err != nil || w.store.Put(t.Context(), name, whole[:len(whole)-1]) != nil { // the card is at its beginning
		t.Fatal(err)
	}
	v := w.as("user", ann)
	if m := decode[mail.HeldMessage](t, v.send("GET", path, "")); m.Text != lighthouse || !m.Unsorted {
		t.Errorf("%+v", m)
	}
	wantTexts(t, text(v.get(path)), []string{lighthouse, "this may include hidden text"})
}
