//go:build integration

package console

import (
	"context"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// TestReviewInChromium finds the 10 wrong verdicts among 500 messages by what the rows show, and corrects them in two
// submissions, on a desk and on a phone.
func TestReviewInChromium(t *testing.T) {
	w := newWorld(t)
	missed, wronged := w.fillDay()
	reported := w.takeReports()
	w.serve()
	ctx := browse(t)
	for _, width := range []int64{1280, 390} {
		w.visit(t, ctx, width, 800, "/mail")
		follow(t, ctx, `[href$="near=tag"]`)
		for _, step := range []struct {
			verdict, wrong, as string
			want               []string
		}{{"Delivered", "prize|diplomas|sign-in", "spam", missed}, {"Tagged", "Minutes|order|Room|Concert", "ham", wronged}} {
			// Each tick is a click on whatever is uppermost at its box: the row's link must not be.
			see[int](t, ctx, `for (const row of document.querySelectorAll(".rows tbody tr")) {
				if (!/`+step.verdict+`/.test(row.cells[2].innerText) || !/`+step.wrong+`/.test(row.cells[4].innerText)) continue;
				row.scrollIntoView({block: "center"});
				const box = row.querySelector("input").getBoundingClientRect();
				document.elementFromPoint(box.x + 5, box.y + 5).click();
			}; document.querySelector(".bar [value=`+step.as+`]").click(); 0`)
			typeKeys(t, ctx, "")
			if got, note := reported(), see[string](t, ctx, `document.querySelector(".note").innerText`); got != reportsOf(step.want, step.as) || !strings.HasPrefix(note, "5 messages reported") {
				t.Errorf("%d pixels: %q, after %s", width, note, got)
			}
		}
		for _, want := range []int{50, 0} {
			if got := see[int](t, ctx, `document.querySelector("#all").click(); document.querySelectorAll("tbody :checked").length`); got != want {
				t.Errorf("Select all has ticked %d rows, want %d", got, want)
			}
		}
	}
}

// follow clicks on a link or a button, and waits for the next page.
func follow(t *testing.T, ctx context.Context, selector string) {
	t.Helper()
	if _, err := chromedp.RunResponse(ctx, chromedp.Click(selector)); err != nil {
		t.Fatalf("%s: %v", selector, err)
	}
}

func TestReviewPagesInChromium(t *testing.T) {
	w := newWorld(t)
	w.fillDay()
	long := scored(500, "x@y.test", "<b>"+strings.Repeat("W", 300))
	long.Time = noon
	w.ring.Add(long)
	const it = "it@school.test"
	w.lookAt(t, []screen{{"review-shadow", "user", it, "/mail?limit=25", ""}, {"review-close", "user", it, "/mail?near=tag&limit=6", ""}},
		func(scheme string, width int64) bool { return scheme == "light" || width == 320 })
}
