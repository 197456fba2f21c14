package console

import (
	"bytes"
	"encoding/csv"
	"slices"
	"strconv"
	"strings"
	"time"

	"sluice/console/internal/web"
	"sluice/internal/ui/language"
	"sluice/tracking"
)

// saveTable returns the rows of a table as a file. Its name says if some are missing.
func (c *mailPages) saveTable(q *web.Call, t *table) web.Download {
	file := bytes.NewBufferString("\uFEFF") // without it, Excel does not read UTF-8
	w, now := csv.NewWriter(file), c.rights.NowFor(q.Who)
	w.UseCRLF = true // RFC 4180
	// A bytes.Buffer does not fail.
	_ = w.Write([]string{"time", "score", "verdict", "forecast", "subject", "from", "envelope_sender", "to", "reason", "rule", "review", "tenant", "id"})
	for _, r := range t.Rows {
		var to []string
		for _, one := range r.To {
			to = append(to, one.Address)
		}
		review := ""
		if c.addJudgement(q.Who, r); r.Judged != nil {
			review = r.Judged.Word
		}
		line := []string{r.Time.In(now.Location()).Format(time.RFC3339), strconv.FormatFloat(r.Score, 'f', -1, 64)}
		for _, text := range []string{
			language.Staff.Text(r.Word()), strconv.FormatBool(r.Would != ""), r.Subject, r.Sender(), r.From, strings.Join(to, " "),
			r.explain(language.Staff), r.Rule, review, r.Tenant, r.ID,
		} {
			line = append(line, web.EscapeCell(text))
		}
		_ = w.Write(line)
	}
	w.Flush()
	name := t.path[1:] + now.Format("-20060102-1504")
	if t.IsUnsure() {
		name += "-incomplete"
	}
	return web.Download{Message: file, Size: int64(file.Len()), CSV: name}
}

// IsUnsure reports whether the view may have more mail than was found.
func (t *table) IsUnsure() bool {
	switch {
	case t.IsReview() && t.ToReview != nil:
		return t.ToReview.IsUnsure()
	case t.Mail != nil:
		return t.IsCut() || t.Mail.Unfinished || slices.ContainsFunc(t.Mail.Pods, func(p tracking.Pod) bool { return !p.OK })
	}
	return t.IsCut() || t.Held != nil && t.Held.Incomplete
}
