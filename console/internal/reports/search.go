package reports

import (
	"cmp"
	"context"

	"sluice/console/internal/web"
	"sluice/filter/reports/reported"
	"sluice/internal/pace"
)

// A titledReport is a report with the subject of its message. A report stores none.
type titledReport struct {
	*reported.Record
	subject string
}

// addSubjects looks up the subjects that the visitor may see. whole is false if some may be missing.
func (c *Pages) addSubjects(q *web.Call, reports ...*reported.Record) (all []titledReport, whole bool) {
	ctx, cancel := context.WithTimeout(q.Context(), pace.Limit(web.SubjectTime))
	defer cancel()
	var ids []string
	for _, r := range reports {
		ids = append(ids, r.Message)
	}
	subjects, whole := c.rights.FindSubjects(ctx, q.Who, ids)
	for _, r := range reports {
		all = append(all, titledReport{r, subjects[r.Message]})
	}
	return all, whole
}

func (c *Pages) rowWithSubject(p *web.Person, r titledReport) Row {
	row := c.RowOf(p, r.Record)
	row.Subject = r.subject
	return row
}

// listTexts returns what a search for some words looks at. An address that the report has only as a hash is found by
// the whole of it.
func (r *titledReport) listTexts(words []string) []string {
	sender := cmp.Or(r.Author, r.Sender)
	texts := []string{r.subject, reported.Show(sender), web.NameAuthor(reported.Show(r.Who)), r.Tenant, r.Message, r.ID}
	if len(r.Campaigns) > 0 {
		texts = append(texts, r.Campaigns[0].String())
	}
	for _, word := range words {
		if hidden := reported.Hide(word); hidden == sender || hidden == r.Who {
			texts = append(texts, word)
		}
	}
	return texts
}
