package reports

import (
	"sluice/filter/reports/reported"
	"sluice/fingerprint"
)

// A Result is the result of a report. It is a label of the metric as well.
type Result string

const (
	Counted  Result = "counted"
	Repeated Result = "repeated" // the same voter has reported it before
	Unknown  Result = "unknown"  // it is an undo or a report of ham, but there is no campaign
	Empty    Result = "empty"    // the message has nothing by which it could be recognised
	Unheard  Result = "unheard"  // the user has been wrong too often, or a voter without records has too many votes
	Full     Result = "full"     // there is no room
	Failed   Result = "failed"   // the memory or the archive has failed, so the report is not saved
	Inline   Result = "inline"   // by mail: no message is attached
	Forged   Result = "forged"   // by mail: the reporter did not get the message, or uses another address
	Expired  Result = "expired"  // by mail: the message came more than 30 days ago
)

// A plan is what a report or a piece of evidence changes. It is made before anything is changed, so that an Archive can have
// it first.
type plan struct {
	campaign fingerprint.ID // of the message
	result   Result         // Counted, or why the vote has no effect
	steps    []step
	record   *reported.Record   // of the report; nil: it gets none
	dropped  []*reported.Record // of the earlier reports that it ends
}

// A step writes one vote or record to its register, or removes it.
type step struct {
	key     voteKey
	vote    vote
	record  *reported.Record // nil: it is about the vote
	sealed  []byte           // the record
	removes bool
	adds    bool // the register is new, so it needs room
}

func (s *step) write() Write {
	switch {
	case s.removes:
		return Write{Key: s.key}
	case s.record != nil:
		return Write{s.key, s.sealed, voteLife}
	case s.vote.Source.isEvidence():
		return Write{s.key, s.vote.append(nil), evidenceLife}
	}
	return Write{s.key, s.vote.append(nil), voteLife}
}

// canConvict reports whether a sketch has enough to recognise a copy: a few words are too few, and a
// link only gives points.
func canConvict(s *fingerprint.Sketch) bool { return s.Exact != [16]byte{} || len(s.Files) > 0 }
