package tracking

import (
	"strconv"
	"strings"

	"sluice/policy/tally"
)

// Like the author (author.go), each Finding.Note is a further finding without a score. These come first of all such. The rule
// is the reason, and the detail has the given points. For one of Outcome.Excused its rule follows the reason. For the
// others the file is "PLACE/FINDINGS", as an earlier version may remove findings.
const noteModule = "tally.1" // with the version

func countNotes(findings []Finding) (n int) {
	for i := range findings {
		if findings[i].Note.Why != "" {
			n++
		}
	}
	return n
}

func (p *encoder) notes(findings []Finding, excused bool) {
	for i, f := range findings {
		if f.Note.Why == "" {
			continue
		}
		rule, place := string(f.Note.Why)+" "+f.Rule, ""
		if !excused {
			rule, place = string(f.Note.Why), strconv.Itoa(i)+"/"+strconv.Itoa(len(findings))
		}
		p.finding(&Finding{Module: noteModule, Rule: rule, Detail: strconv.FormatFloat(f.Note.Given, 'f', -1, 64), File: place})
	}
}

// takeNotes moves them from the findings of a decoded entry to their fields.
func (o *Outcome) takeNotes() {
	n := len(o.Findings)
	for n > 0 && o.Findings[n-1].Module == noteModule {
		n--
	}
	o.Excused = o.Excused[:0]
	for _, f := range o.Findings[n:] {
		why, rule, excused := strings.Cut(f.Rule, " ")
		given, _ := strconv.ParseFloat(f.Detail, 64)
		note := tally.Note{Given: tally.ToGrains(given).Points(), Why: tally.Why(why)}
		place, fits := strings.CutSuffix(f.File, "/"+strconv.Itoa(n))
		if excused {
			o.Excused = append(o.Excused, Finding{Rule: rule, Note: note})
		} else if i, err := strconv.Atoi(place); fits && err == nil && i >= 0 && i < n {
			o.Findings[i].Note = note
		}
	}
	o.Findings = o.Findings[:n]
}
