package quarantine

import "slices"

// maxRows is the largest number of rows in a digest: 50. Gmail cuts mail off at 102 kB.
const maxRows = 50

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
			l.rows = append(l.rows, shownRow{Held: h})
		default:
			l.more++
		}
	}
	return l
}
