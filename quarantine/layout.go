package quarantine

import "slices"

// maxRows is the largest number of rows in a digest: 50. Gmail cuts mail off at 102 kB.
const maxRows = 50

// likelyRows is how many rows have their actions for being the likeliest good ones: 5. Nearly all the rest is spam.
const likelyRows = 5

// A layout says what a digest does with each of its messages.
type layout struct {
	rows []shownRow // the likeliest good first
	more int        // messages for which there is no room
	sure int        // messages that are only counted
}

// A shownRow is a message with the number of its copies, of which it is the likeliest good one.
type shownRow struct {
	*Held
	copies int
	short  bool // it has no actions, only a link to its page
}

func layOut(held []Held, p *Plan) (l layout) {
	var listed []*Held
	for i := range held {
		if !p.onlyCounts(&held[i]) {
			listed = append(listed, &held[i])
		}
	}
	l.sure = len(held) - len(listed)
	slices.SortFunc(listed, compareLikeliest)
	for _, h := range listed {
		switch first := slices.IndexFunc(l.rows, func(r shownRow) bool { return !p.Full && h.isCopyOf(r.Held) }); {
		case first >= 0:
			l.rows[first].copies++
		case len(l.rows) < maxRows:
			hasActions := p.Full || len(l.rows) < likelyRows || h.known || h.ByRule || h.IsUndelivered()
			l.rows = append(l.rows, shownRow{Held: h, short: !hasActions})
		default:
			l.more++
		}
	}
	return l
}
