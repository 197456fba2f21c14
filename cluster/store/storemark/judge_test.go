package storemark

import (
	"testing"
	"time"
)

var noon = time.Date(2026, 12, 27, 12, 0, 0, 0, time.UTC)

func wholeMark(number int64) mark { return newMark(number, noon, time.Time{}, true) }

func listMarks(marks ...mark) listing { return listing{marks: marks} }

func TestJudge(t *testing.T) {
	unfilled, doubted := newMark(7, noon, time.Time{}, false), newMark(8, noon, noon.Add(day), true)
	announcement := listing{isAnnounced: true}
	for name, c := range map[string]struct {
		evidence
		want verdict
	}{
		"an empty store at the start":        {evidence{isFirst: true}, verdict{isNew: true}},
		"one of a version without marks":     {evidence{isFirst: true, isUsed: true}, verdict{isInUse: true}},
		"it has not taken the first mark":    {evidence{}, verdict{}},
		"a restart":                          {evidence{listing: listMarks(wholeMark(7)), isFirst: true}, verdict{isInUse: true, isLastUse: true}},
		"a restart before it was filled":     {evidence{listing: listMarks(unfilled), isFirst: true}, verdict{isNew: true}},
		"nothing has changed":                {evidence{listing: listMarks(wholeMark(7)), known: 7}, verdict{isInUse: true}},
		"another pod has renewed the mark":   {evidence{listing: listMarks(wholeMark(8)), known: 7}, verdict{isInUse: true, isWitness: true}},
		"one that doubts its clock has":      {evidence{listing: listMarks(doubted), known: 7}, verdict{isInUse: true}},
		"a late pod says that it is new":     {evidence{listing: listMarks(wholeMark(6), unfilled), known: 6}, verdict{isInUse: true}},
		"the marks have vanished":            {evidence{known: 7}, verdict{isLost: true, isNew: true}},
		"an earlier mark is back":            {evidence{listing: listMarks(wholeMark(6)), known: 7}, verdict{isRestored: true, isInUse: true}},
		"the same mark is a copy":            {evidence{listing: listMarks(wholeMark(7)), known: 7, isCopy: true}, verdict{isRestored: true, isInUse: true}},
		"an operator says it is a copy":      {evidence{listing: announcement, isFirst: true, isUsed: true}, verdict{isRestored: true, isInUse: true}},
		"he says so, and the marks are gone": {evidence{listing: announcement, known: 7}, verdict{isLost: true, isNew: true}},
	} {
		if got := judge(c.evidence); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

func TestNeedsMark(t *testing.T) {
	whole, unfilled := listMarks(wholeMark(7)), listMarks(newMark(7, noon, time.Time{}, false))
	doubted := listMarks(newMark(7, noon, noon.Add(day), true))
	for name, c := range map[string]struct {
		listing
		age                   time.Duration
		isNew, isAhead, needs bool
	}{
		"there is none":               {isNew: true, needs: true},
		"it is young":                 {listing: whole, age: renewEvery - time.Second},
		"it is old":                   {listing: whole, age: renewEvery, needs: true},
		"it is from the future":       {listing: whole, age: -renewEvery, needs: true},
		"the store is still new":      {listing: unfilled, age: day, isNew: true},
		"it has been filled":          {listing: unfilled, needs: true},
		"the clock has jumped ahead":  {listing: whole, isAhead: true, needs: true},
		"it is still ahead":           {listing: doubted, isAhead: true},
		"the clock is believed again": {listing: doubted, needs: true},
	} {
		var ahead time.Time
		if c.isAhead {
			ahead = noon.Add(day)
		}
		if got := needsMark(c.listing, c.isNew, noon.Add(c.age), ahead); got != c.needs {
			t.Errorf("%s: %t", name, got)
		}
	}
}
