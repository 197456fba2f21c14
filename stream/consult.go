package stream

import (
	"slices"

	"sluice/filter"
	"sluice/filter/correspondents"
	"sluice/filter/llm"
	"sluice/filter/reports/reported"
	"sluice/filter/sender"
	"sluice/internal/conn"
	"sluice/policy"
)

// A language model is asked last, after greylisting, and only if its answer can change a decision. A message larger than
// its window is asked about before it flows, with its presumed sender. That answer, or its absence, stands at the end,
// unless the sender turns out to be another.

// A consultation is what a language model has to do with a message.
type consultation struct {
	answer   llm.Answer
	early    bool           // the message has outgrown its window
	presumed sender.Placing // its sender at that time
}

// consult asks the language model if there is reason to, and has policy decide again.
func (tx *transaction) consult(stage policy.Stage) {
	m, c := tx.message, &tx.message.consultation
	read := llm.OfRun(tx.run)
	if read == nil || !tx.session.isPublic() {
		return
	}
	from := sender.PlacingOfRun(tx.run)
	if stage == policy.AtWindow {
		c.early, c.presumed = true, from
	} else if c.early && (c.answer.Word.IsAdverse() || from.Name == c.presumed.Name && from.KnownBy == c.presumed.KnownBy) {
		return
	}
	if !read.IsWorthAsking(from, tx.run.Identities()) || !tx.needsAnswer(stage) || !tx.mayLeave(read, from.Sender) {
		return
	}
	if tx.findWelcomes(from.Sender) {
		tx.decideEach(stage)
		if !tx.needsAnswer(stage) {
			return
		}
	}
	if m.detour.large && tx.mayPartRecipients(stage) {
		return
	}
	if tx.lookUpReleases(stage) { // an answer may be all that the message was held for
		tx.decideEach(stage)
		if !tx.needsAnswer(stage) {
			return
		}
	}
	leave, mayWait := tx.enterWaitingRoom()
	defer leave()
	answer := read.Ask(tx.session.server.patience, from.Sender, llm.Question{
		Tenant: tx.tenant, Tenants: tx.setup.Policy.CountTenants(), Large: m.detour.large, Hurried: !mayWait,
	})
	tx.ended.scan += answer.Took
	c.answer = answer
	tx.decideEach(stage)
}

// mayLeave reports whether an excerpt of the message may leave the host.
func (tx *transaction) mayLeave(read *llm.Message, from sender.Sender) bool {
	a := llm.Arrival{Policy: tx.setup.Policy, From: from, Identities: tx.run.Identities(), Written: correspondents.FindWritten(tx.run, from)}
	for i := range tx.to {
		a.To = append(a.To, mailbox(tx.asked[tx.to[i].asked].To))
	}
	// Without Redis, known senders and correspondents look like strangers.
	return read.CheckPrivacy(a) == nil && (!tx.hasMissedLookUp() || from.Name == "" && !correspondents.IsLookedUp(tx.run))
}

// findWelcomes notes which recipients have called such mail not spam, and reports whether that has changed for any.
func (tx *transaction) findWelcomes(from sender.Sender) (changed bool) {
	welcomes, ok := reported.Welcomes.LastOfRun(tx.run)
	for i := range tx.to {
		if r := &tx.to[i]; ok && r.welcomes != welcomes(from, i) {
			r.welcomes, changed = !r.welcomes, true
		}
	}
	return changed
}

// heeds reports whether a model's word counts for the recipient. Her own comes first.
func (r *recipient) heeds(w llm.Word) bool { return !r.welcomes || !w.IsAdverse() }

// needsAnswer reports whether an answer matters for a recipient at this attempt.
func (tx *transaction) needsAnswer(stage policy.Stage) (matters bool) {
	for i := range tx.to {
		r, j := &tx.to[i], &tx.message.judgements[i]
		if j.first != i {
			continue
		}
		c := tx.caseOfMessage(stage, r)
		if r.report || isGreylisted(j.d) {
			return false
		}
		stands := r.putOff && j.d.Refuses() // its rejection at RCPT, which nothing in the message lifts
		matters = matters || !stands && llm.Matters(tx.setup.Policy, c, r.heeds)
	}
	return matters
}

// mayPartRecipients reports whether any answer gives the recipients different copies. A message that flows would have to
// come again for each.
func (tx *transaction) mayPartRecipients(stage policy.Stage) bool {
	m := tx.message
	if len(tx.to) == 1 {
		return false
	}
	defer func(word llm.Word) {
		m.consultation.answer.Word = word
		tx.decideEach(stage)
	}(m.consultation.answer.Word)
	return slices.ContainsFunc(llm.Words, func(w llm.Word) bool {
		m.consultation.answer.Word = w
		tx.decideEach(stage)
		_, agreed := m.agreed(policy.Disposition.Joins)
		return !agreed
	})
}

const (
	// waitingShare divides limits.memory and limits.sessions: a quarter of each is for messages that wait for a model.
	waitingShare = 4
	// waitingMemory is what a waiting message holds besides its window: 2 chunks, for the modules and the session.
	waitingMemory = 2 * conn.ChunkSize
	// mostBound is how many may wait whose server has begun to take them: 8. No other message can use these connections.
	mostBound = 8
)

// enterWaitingRoom reports whether the message may wait for a model without keeping other mail out. The caller must
// call leave in any case.
func (tx *transaction) enterWaitingRoom() (leave func(), mayWait bool) {
	s, limits := tx.session.server, &tx.setup.Limits
	size := max(int64(len(tx.message.window.chunks))*conn.ChunkSize+waitingMemory, limits.Memory/int64(limits.Sessions))
	if tx.message.ready || tx.message.state == flowing {
		size = max(size, limits.Memory/waitingShare/mostBound)
	}
	all := s.budget.waiting.Add(size)
	return func() { s.budget.waiting.Add(-size) }, (all <= limits.Memory/waitingShare || all == size) && !s.strained()
}

// recordAnswer adds the model's vote to a record.
func (tx *transaction) recordAnswer(r *Record) {
	if a := tx.message.consultation.answer; a.Word != "" || a.Cause != "" {
		r.Engines = append(r.Engines, a.Vote())
	}
}

// hideAnswer gives modules the outcome that the message had without the model, so that they learn nothing from it.
// If it has changed a decision, the outcome names its rule (sender.IsSwayed).
func (tx *transaction) hideAnswer(v Verdict, o *filter.Outcome) {
	m := tx.message
	word := m.consultation.answer.Word
	if word == "" {
		return
	}
	own := m.judgements[max(0, slices.IndexFunc(m.outcomes, func(o outcome) bool { return o.verdict == v }))]
	o.Findings = slices.DeleteFunc(slices.Clone(o.Findings), func(f policy.Finding) bool { return f.Rule == word.Rule() })
	if o.Rule == own.d.Rule {
		o.Rule = own.unaided.rule
	}
	o.Score, o.Threshold = own.unaided.score, own.unaided.threshold
	if m.isSwayed() {
		o.Rule, o.Threshold = word.Rule(), 0
	}
}

// isSwayed reports whether a model's answer has changed what becomes of the message for a recipient.
func (m *message) isSwayed() bool {
	return slices.ContainsFunc(m.judgements, func(j judgement) bool { return j.swayed })
}

// unaided is what is kept of a decision without the model's answer.
type unaided struct {
	rule             string
	score, threshold float64
}

// addAnswer decides again about c, which has led to j.d, with the model's answer.
func (tx *transaction) addAnswer(c *policy.Case, r *recipient, j *judgement) {
	j.unaided, j.swayed = unaided{j.d.Rule, j.d.Score, j.d.Threshold}, false
	if word := tx.message.consultation.answer.Word; r.heeds(word) {
		j.d, j.swayed = llm.Decide(c, j.d, word, tx.decideCase)
	}
}
