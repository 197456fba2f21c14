package tracking

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"slices"

	"sluice/policy"
)

// Like the author (author.go), each entry of Outcome.About is stored as a finding without a score. These follow the real
// ones. The detail has the place of the finding, the number of recipients, and a bit for each of them in hexadecimal.
const (
	aboutModule = "about.1" // with the version
	aboutRule   = "about.recipients"
	aboutFormat = "%d %d %s"
)

// countAbout returns how many findings about writes for the first n findings of an outcome.
func countAbout(o *Outcome, n int) (count int) {
	for i := range o.About {
		if i >= 0 && i < n {
			count++
		}
	}
	return count
}

func (p *encoder) about(o *Outcome, findings, recipients int) {
	for i := 0; len(o.About) > 0 && i < findings; i++ {
		places, is := o.About[i]
		if !is {
			continue
		}
		p.finding(&Finding{Module: aboutModule, Rule: aboutRule, Detail: fmt.Sprintf(aboutFormat, i, recipients, writePlaces(places, recipients))})
	}
}

// writePlaces returns a bit for each of so many recipients, in hexadecimal.
func writePlaces(places []int, recipients int) string {
	bits := make([]byte, recipients/8+1)
	for _, place := range places {
		if place >= 0 && place < recipients {
			bits[place/8] |= 1 << (place % 8)
		}
	}
	return hex.EncodeToString(bits)
}

func readPlaces(text string, recipients int) (places []int) {
	bits, _ := hex.DecodeString(text) // what is damaged is about nobody
	for place := range min(recipients, 8*len(bits)) {
		if bits[place/8]>>(place%8)&1 != 0 {
			places = append(places, place)
		}
	}
	return places
}

// takeAbout moves About from the findings of a decoded entry to its field.
func (o *Outcome) takeAbout() {
	o.About = nil
	isCut := false
	for last := len(o.Findings) - 1; last >= 0 && o.Findings[last].Module == aboutModule; last-- {
		var i, recipients int
		var text string
		_, err := fmt.Sscanf(o.Findings[last].Detail, aboutFormat, &i, &recipients, &text)
		o.Findings = o.Findings[:last]
		if err != nil {
			continue
		}
		if o.About == nil {
			o.About = map[int][]int{}
		}
		o.About[i], isCut = readPlaces(text, len(o.To)), recipients != len(o.To)
	}
	if isCut { // an earlier version has removed recipients for its visitor, so that the places would mislead
		o.keepFindings(func(i int) bool { _, is := o.About[i]; return !is || o.Findings[i].Rule == o.Rule })
	}
}

// keepFindings removes the findings for whose place keep is false, and About.
func (o *Outcome) keepFindings(keep func(i int) bool) {
	kept := o.Findings[:0]
	for i, f := range o.Findings {
		if keep(i) {
			kept = append(kept, f)
		}
	}
	o.Findings, o.About = kept, nil
}

// hideOthers removes the recipients who are not seen, with what a message has only because of them: their findings, their
// score and their tag. Those tell of their lists and reports.
func (o *Outcome) hideOthers(isSeen func(Recipient) bool) {
	o.keepFindings(func(i int) bool {
		if places, is := o.About[i]; is {
			return slices.ContainsFunc(places, func(place int) bool { return isSeen(o.To[place]) })
		}
		// Entries up to 0.5.0 do not say whose report it is. It is theirs if it has decided for them.
		rule := o.Findings[i].Rule
		return rule != "reports.sender" && rule != "reports.copy" || slices.ContainsFunc(o.To, func(r Recipient) bool {
			return isSeen(r) && (r.Rule == rule || r.Verdict == "" && o.Rule == rule)
		})
	})
	isTagged := func(r Recipient) bool {
		return r.Weight.Action != policy.Deliver && cmp.Or(r.Verdict, o.Verdict) == o.Verdict
	}
	isTold := slices.ContainsFunc(o.To, isTagged) // else the entry does not say for whom
	o.To = slices.DeleteFunc(o.To, func(r Recipient) bool { return !isSeen(r) })
	o.Tagged = o.Tagged && (slices.ContainsFunc(o.To, isTagged) || !isTold && o.To[0].Verdict == "")
	own := o.To[0]
	switch {
	case own.Verdict != "" && !slices.ContainsFunc(o.To, func(r Recipient) bool { return r.Verdict != own.Verdict || r.Rule != own.Rule }):
		// The transaction's verdict is that of another recipient, which is private.
		o.Verdict, o.Rule, o.Score, o.Threshold = own.Verdict, own.Rule, own.Score, 0
		for i := range o.To {
			o.To[i].Verdict, o.To[i].Rule = "", ""
		}
	case own.Verdict == "" && o.Size > 0 && !slices.ContainsFunc(o.To, func(r Recipient) bool { return r.Score == o.Score }):
		o.Score = own.Score
	}
}
