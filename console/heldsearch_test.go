package console

import (
	"net/url"
	"slices"
	"strings"
	"testing"

	"sluice/quarantine/vault"
)

func TestSearchOfHeldMail(t *testing.T) {
	atSender, stocked := newWorld(t), newStocked(t)
	atSender.fill()
	stocked.put(vault.Held, "ann@school.test", "Offer for the spring fair", func(c *vault.Card) { c.From = "info@partner.test" })
	stocked.put(vault.Held, "ann@school.test", "Photos from the autumn concert")
	for kind, w := range map[string]*world{"at its sender": atSender, "in the vault": stocked.world} {
		for _, who := range []string{"ann", "help", "it", "ops"} {
			v := w.as("user", who+"@school.test")
			if !strings.Contains(text(v.get("/quarantine")), `name="q"`) {
				t.Errorf("%s: %s has no search field", kind, who)
			}
			for words, want := range map[string]bool{"SPRING fair": true, "info@partner.test": true, "Ann@school.test spring": true, "tom@school.test spring": false,
				`"Offer for the spring"`: true, "AW: Re[2]: „Offer for“": true, "“WG:spring fair”": true, "Re: summer": false} {
				path := "/quarantine?q=" + url.QueryEscape(words)
				var found []string
				for _, h := range answerOf[struct{ Held []struct{ Subject string } }](t, v, path).Held {
					found = append(found, h.Subject)
				}
				page := text(v.get(path))
				if slices.Contains(found, "Offer for the spring fair") != want || strings.Contains(page, "Offer for the spring fair") != want ||
					strings.Contains(page, "autumn concert") && words != "info@partner.test" || !strings.Contains(page, `name="q"`) {
					t.Errorf("%s: %s finds by %q: %q", kind, who, words, found)
				}
			}
			if page := text(v.get("/quarantine?q=results")); strings.Contains(page, "Your results") != (who == "ops" && w == atSender) {
				t.Errorf("%s: %s and the clinic's mail: %s", kind, who, page)
			}
		}
	}
}
