package storemark

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Only the names of the objects matter:
//
//	mark/1/NUMBER-TIME.whole        the store was in use at TIME; the next mark has a higher NUMBER, whatever the clock says
//	mark/1/NUMBER-TIME-CLOCK.whole  the same, while the machine's clock said CLOCK and was not believed
//	mark/1/NUMBER-TIME.new          the store was empty, and has not been filled
//	mark/1/lost-TIME                the marks had vanished at TIME
//	mark/1/restored-TIME-COPY       at TIME the store was found to be a copy, whose last mark was of the time COPY
//	mark.restored                   an operator says that the store is a copy
const (
	listPrefix = "mark"
	namePrefix = listPrefix + "/1/"
	announced  = listPrefix + ".restored"
	timeLayout = "20060102T150405"
)

// A mark is an object with a number.
type mark struct {
	name   string
	number int64
	time   time.Time
	ahead  time.Time // what the machine's clock said, if that was ahead
	whole  bool
}

func formatTime(t time.Time) string { return t.UTC().Format(timeLayout) }

func newMark(number int64, at, ahead time.Time, whole bool) mark {
	times := formatTime(at)
	if !ahead.IsZero() {
		times += "-" + formatTime(ahead)
	}
	kind := "new"
	if whole {
		kind = "whole"
	}
	return mark{fmt.Sprintf("%s%012d-%s.%s", namePrefix, number, times, kind), number, at, ahead, whole}
}

func nameLoss(at time.Time) string { return namePrefix + "lost-" + formatTime(at) }

func nameRestore(at, copied time.Time) string {
	return namePrefix + "restored-" + formatTime(at) + "-" + formatTime(copied)
}

// A listing is what the names in one store say.
type listing struct {
	marks       []mark // by number
	doubts      []string
	isAnnounced bool
	State       // without New and Empty
}

// parseListing reads sorted names. It passes over those of other formats.
func parseListing(names []string) (l listing) {
	for _, name := range names {
		rest, ours := strings.CutPrefix(name, namePrefix)
		rest, kind, _ := strings.Cut(rest, ".")
		first, rest, _ := strings.Cut(rest, "-")
		second, third, _ := strings.Cut(rest, "-")
		at, err := time.Parse(timeLayout, second)
		other, _ := time.Parse(timeLayout, third) // zero: there is none
		number, notNumber := strconv.ParseUint(first, 10, 62)
		switch {
		case name == announced:
			l.isAnnounced = true
		case !ours || err != nil:
		case first == "lost":
			l.Lost, l.doubts = at, append(l.doubts, name)
		case first == "restored":
			l.Restored, l.Copied, l.doubts = at, other, append(l.doubts, name)
		case notNumber == nil && (kind == "whole" || kind == "new"):
			l.marks = append(l.marks, mark{name, int64(number), at, other, kind == "whole"})
		}
	}
	return l
}

// findLast returns the mark with the highest number, and the last of those that say that the store is whole.
func (l *listing) findLast() (last, whole mark) {
	for _, m := range l.marks {
		last = m
		if m.whole {
			whole = m
		}
	}
	return last, whole
}
