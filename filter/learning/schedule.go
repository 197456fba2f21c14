package learning

import "time"

// A fit costs as much as hundreds of messages, and one more example among thousands hardly moves the model. So each change
// adds to the set's news, and a fit is due when those reach the number of examples.
const (
	goodNews   = 100     // a hundredth of the set
	spamNews   = 1000    // a thousandth, as spam may be the start of a wave
	urgentNews = 1 << 30 // more than any set has: a person waits for the effect
)

// Fewer news wait for 60 rounds after the last fit, and for an hour at most.
const mostRounds, longestWait = 60, time.Hour

// weighNews returns what an example with this label adds to the news.
func (l *label) weighNews() uint64 {
	switch {
	case l.isPersonal():
		return urgentNews
	case l.Spam:
		return spamNews
	}
	return goodNews
}

// A backlog is what has happened since the last fit.
type backlog struct {
	news   uint64
	rounds int
}

// isDue reports whether a model is to be replaced. examples is the size of the set, and every the time between two rounds.
func (b backlog) isDue(m *model, examples int, every time.Duration) bool {
	switch {
	case b.news == 0:
		return false
	case m.lacksExamples(): // nothing is trained until it has enough
		return true
	}
	return b.news >= uint64(examples) || b.rounds >= min(mostRounds, int(longestWait/every))
}
