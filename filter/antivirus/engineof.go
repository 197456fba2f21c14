package antivirus

import (
	"cmp"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"sluice/policy"
)

// An engine is an Engine with its settings.
type engine struct {
	Engine
	kind      Type // as in the settings; empty for an Engine of another package
	name      string
	after     string // name of the milter that it waits for; empty: none
	addScore  bool
	feed      Feed
	deadline  time.Duration
	maxSize   int64
	onFailure policy.FailurePolicy // empty: as the recipient's policy says
	counts    engineCounts
	votes     *lru.Cache[voteKey, memo]
	repeats   repeats

	malwareSymbols []string
}

// newEngine returns the engine that s describes. s must be valid.
func newEngine(s *EngineSettings) *engine {
	e := &engine{
		name: s.Name, after: s.After, addScore: s.AddScore, feed: s.Feed,
		deadline: cmp.Or(s.Deadline, DefaultDeadline), maxSize: cmp.Or(s.MaxSize, DefaultMaxSize), onFailure: s.OnFailure,
		counts: newEngineCounts(s.Name, s.OnFailure), malwareSymbols: s.MalwareSymbols,
	}
	e.votes, _ = lru.New[voteKey, memo](maxRemembered) // fails only for a size below one
	var feed Feed
	if s.Engine == nil {
		e.kind = s.Type
	}
	switch {
	case s.Engine != nil:
		e.Engine, feed = s.Engine, FeedBoth
	case s.Type == TypeICAP:
		e.Engine, feed = newICAP(s), FeedLeaves
	case s.Type == TypeRspamd:
		e.Engine, feed = newRspamd(s), FeedMessage
	case s.Type == TypeSpamd:
		e.Engine, feed = newSpamd(s), FeedMessage
	case s.Type == TypeMilter:
		e.Engine, feed = newMilter(s), FeedMessage
	default:
		e.Engine, feed = newClamd(s), FeedNeeded
	}
	if e.feed == FeedDefault || e.isAdviser() {
		e.feed = feed
	}
	return e
}
