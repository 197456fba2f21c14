package console

import (
	"context"
	"encoding/json"
	"slices"
	"testing"
	"time"

	"sluice/filter/reports/origin"
	"sluice/fingerprint"
)

// A sender that has missed its 250 comes again. The mailbox has the message under the first id.
func TestRepeatedCopyHasBothIDs(t *testing.T) {
	w := newWorld(t)
	w.addReports()
	var found origin.Found
	for i, id := range []string{"first", "second"} {
		o := outcome(time.Duration(2-i)*time.Minute, id, "delivered", "a@lure.test", "ann@school.test")
		o.Content, o.Duplicate = 7, i > 0
		w.ring.Add(o)
		found.Copies = append(found.Copies, origin.Copy{ID: id, Likeness: origin.Likeness{Text: true, Change: origin.Greeting}})
	}
	w.site.reports.FindCopies = func(context.Context, origin.Search) origin.Found { return found }
	w.site.reports.FindOrigin = func(context.Context, string, string) (o origin.Origin, err error) {
		o.Sketch, err = (&fingerprint.Sketch{Marks: fingerprint.Marks{Exact: [16]byte{1}}}).AppendBinary(nil)
		return o, err
	}
	var page struct {
		Mail []struct {
			ID   string
			Copy struct{ Earlier []string }
		}
	}
	answer := w.as("operator", "").send("GET", "/mail?copies_of=first", "").Body
	if json.Unmarshal(answer.Bytes(), &page); len(page.Mail) != 1 || page.Mail[0].ID != "second" || !slices.Equal(page.Mail[0].Copy.Earlier, []string{"first"}) {
		t.Error(answer)
	}
}
