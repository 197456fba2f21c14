package antivirus

import (
	"sluice/filter"
	"sluice/policy"
	"sluice/policy/catalog"
)

// A tally counts the votes of the engines that look for malware. Advisers are not counted.
type tally struct {
	infected int
	answered int // clean or infected
}

// publish publishes the findings that follow from the votes, engine by engine.
func (s *scanner) publish() {
	var t tally
	message := s.identify()
	for _, b := range s.ballots {
		v := b.vote()
		b.lasting = b.asked && b.engine.repeats.add(message, v, b.engine.kind)
		b.engine.counts.vote(v, b.took)
		s.channel.Voted(filter.EngineVote{Name: b.engine.name, Result: v.word(), Detail: v.detail(), Took: b.took})
		switch {
		case b.engine.isAdviser():
		case v.Result == Infected:
			t.infected, t.answered = t.infected+1, t.answered+1
		case v.Result == Clean:
			t.answered++
		}
	}
	for _, b := range s.ballots {
		if b.engine.isAdviser() {
			s.publishAdvice(b)
		} else {
			s.publishVote(b, t)
		}
	}
}

// word returns the log's word for a vote.
func (v Vote) word() string {
	if v.advice != nil {
		return v.advice.word
	}
	return v.Result.String()
}

// detail returns what the engine found, or why it failed or could not scan everything.
func (v Vote) detail() string {
	if v.advice != nil {
		return v.advice.detail
	}
	return v.Name + string(v.Reason)
}

// vote returns the engine's vote on the message. It is clean if there was nothing to scan.
func (b *ballot) vote() Vote {
	if !b.asked {
		return clean()
	}
	return b.worst
}

// convicts reports whether enough engines have found malware to refuse the message.
func (m *Module) convicts(t tally) bool {
	if m.convict == Majority {
		return 2*t.infected > t.answered
	}
	return t.infected > 0
}

func (s *scanner) publishVote(b *ballot, t tally) {
	v, name, rule := b.vote(), " ("+b.engine.name+")", ""
	switch {
	case v.Result == Infected && s.module.convicts(t):
		rule = RuleInfected
	case v.Result == Infected:
		rule = RuleMinority
	case v.Result == Unscannable:
		rule = RuleUnscannable
	case v.Result == Failed && t.answered < s.module.quorum:
		rule = RuleQuorum
	case v.Result == Failed:
		rule = RuleEngine
	}
	if rule != "" {
		f := Rules.Finding(rule, v.detail()+name)
		f.Found = v.Name
		place(&f, s.partOf(b))
		if f.Class == policy.Unscannable {
			b.unseen(&f)
		}
		s.channel.Publish(f)
	}
	if b.guessAt != nil {
		g := Rules.Finding(RuleHeuristic, b.guess+name)
		g.Found = b.guess
		place(&g, b.guessAt.part)
		s.channel.Publish(g)
	}
}

// place sets the part that f is about, if p is not nil.
func place(f *policy.Finding, p *filter.Part) {
	if p != nil {
		f.Place, f.File = p.Path, p.File()
	}
}

// partOf returns the part that an engine's vote is about, or nil if it is the message as a whole.
func (s *scanner) partOf(b *ballot) *filter.Part {
	switch {
	case b.worstAt == nil:
		return nil
	case b.worstAt.mail != nil && b.worst.Result == Infected:
		if s.whole != nil {
			s.infected, s.whole = b.locate(s.whole), nil
		}
		return s.infected
	}
	return b.worstAt.part
}

// unseen completes f, a finding of class Unscannable: waiting is of no use if the obstacle lasts, and the engine's own OnFailure
// decides if it is set.
func (b *ballot) unseen(f *policy.Finding) {
	f.Force = policy.Defer
	if b.lasting {
		f.Force, f.Text = policy.Reject, catalog.TooMuchReply
	}
	if on := b.engine.onFailure; on != "" {
		f.Class = policy.Plain
		if on != policy.Closed {
			f.Force = on.Force()
		}
	}
}
