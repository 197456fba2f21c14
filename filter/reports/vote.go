package reports

import (
	"encoding/binary"
	"errors"

	"sluice/filter/reports/reported"
	"sluice/fingerprint"
)

// A source is the origin of a vote, which determines its weight.
type source byte

const (
	byOperator source = iota + 1
	byUser            // a recipient of the message
	byTrap            // the message was sent to a trap
	byRefusal         // releases up to 0.10.0 cast it for mail that shadow mode let through; parseVote skips it
	// byGentle only makes the campaign known, so that the records of reports can tag its copies. Releases up to 0.4.0
	// skip such a vote.
	byGentle
)

// isEvidence reports whether the vote comes from a message, not from a person.
func (s source) isEvidence() bool { return s == byTrap }

// A vote says that a campaign is spam, or that it is ham. A voter has one vote on a campaign, or one for
// each sender whose copies he has reported. All pods share all votes, in registers of the cluster.
type vote struct {
	Campaign fingerprint.ID
	Source   source
	Ham      bool
	Wrong    bool                // an operator has cancelled it, or overruled it before 0.6.0: it counts only against its voter
	Voter    subject             // a user's address or a sender's network; zero: an operator
	Tenant   subject             // of a user
	Owner    fingerprint.Owner   // the message's authenticated sender; zero: none
	Sketch   *fingerprint.Sketch // of the message
}

// A voteHead begins the binary form of a vote, big-endian. The sketch follows.
type voteHead struct {
	Version       uint8
	Source        source
	Flags         uint8
	Campaign      fingerprint.ID
	Voter, Tenant subject
	Owner         fingerprint.Owner
}

// A subject is a keyed hash of a person, a network or a tenant.
type subject [8]byte

const (
	voteVersion = 1

	flagHam   = 1
	flagWrong = 2
)

// append appends the binary form of a vote to b.
func (v *vote) append(b []byte) []byte {
	head := voteHead{voteVersion, v.Source, 0, v.Campaign, v.Voter, v.Tenant, v.Owner}
	if v.Ham {
		head.Flags |= flagHam
	}
	if v.Wrong {
		head.Flags |= flagWrong
	}
	b, _ = binary.Append(b, binary.BigEndian, &head) // the size is fixed
	b, _ = v.Sketch.AppendBinary(b)                  // returns no error
	return b
}

var errVote = errors.New("malformed vote")

// parseVote reads a vote that append has written.
func parseVote(b []byte) (v vote, err error) {
	var h voteHead
	n, err := binary.Decode(b, binary.BigEndian, &h)
	if err != nil || h.Version != voteVersion || h.Source < byOperator || h.Source > byGentle || h.Source == byRefusal || h.Flags > flagHam|flagWrong {
		return v, errVote
	}
	v = vote{h.Campaign, h.Source, h.Flags&flagHam != 0, h.Flags&flagWrong != 0, h.Voter, h.Tenant, h.Owner, nil}
	v.Sketch, err = fingerprint.ParseSketch(b[n:])
	return v, err
}

func (v *vote) voice() reported.Voice { return reported.Voice{Voter: v.Voter, Ham: v.Ham} }

// isLike reports whether two votes on a campaign have the same voter and opinion.
func (v *vote) isLike(other *vote) bool {
	return v.Source == other.Source && v.voice() == other.voice()
}
