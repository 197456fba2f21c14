package tracking

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Weight.Withheld and Weight.Sure rank held mail, and are stored only for that. Like the author (author.go), each pair of
// them is a finding without a score. These come before those of about.go. The detail has the points in thousandths,
// whether the mail is sure, and the recipients as in about.go.
const (
	withheldModule = "withheld.1" // with the version
	withheldRule   = "withheld.points"
	withheldFormat = "%d %t %d %s"
)

// A withholding is what caps have done to the score of some recipients.
type withholding struct {
	points float64
	sure   bool
	places []int
}

// listWithheld returns what the entry of a message needs for its recipients. Those beyond maxFindings go without.
func listWithheld(to []Recipient, held bool) (all []withholding) {
	for place := 0; held && place < len(to); place++ {
		w := &to[place].Weight
		switch i := slices.IndexFunc(all, func(x withholding) bool { return x.points == w.Withheld && x.sure == w.Sure }); {
		case i >= 0:
			all[i].places = append(all[i].places, place)
		case w.Withheld > 0 && len(all) < maxFindings:
			all = append(all, withholding{w.Withheld, w.Sure, []int{place}})
		}
	}
	return all
}

func (p *encoder) withheld(all []withholding, recipients int) {
	for _, w := range all {
		p.finding(&Finding{Module: withheldModule, Rule: withheldRule, Detail: fmt.Sprintf(withheldFormat, int64(math.Round(w.points*scoreScale)), w.sure, recipients, writePlaces(w.places, recipients))})
	}
}

// takeWithheld moves them from the findings of a decoded entry to its recipients. If an earlier version has removed some of
// those, the places would mislead, and nobody's mail is sure.
func (o *Outcome) takeWithheld() {
	for last := len(o.Findings) - 1; last >= 0 && o.Findings[last].Module == withheldModule; last-- {
		fields := strings.Fields(o.Findings[last].Detail) // fmt.Sscanf would be an eighth of a digest's cost
		o.Findings = o.Findings[:last]
		if len(fields) != 4 || fields[2] != strconv.Itoa(len(o.To)) {
			continue
		}
		points, err := strconv.ParseInt(fields[0], 10, 64)
		if err != nil {
			continue
		}
		for _, place := range readPlaces(fields[3], len(o.To)) {
			o.To[place].Weight.Withheld, o.To[place].Weight.Sure = float64(points)/scoreScale, fields[1] == "true"
		}
	}
}
