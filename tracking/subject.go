package tracking

import "slices"

// Only an entry of held mail has a field for the subject. Like the author (author.go), that of other mail is stored as
// a finding without a score. It follows the real ones. Its detail is the subject, and its file the author's name.
const (
	subjectModule = "subject.1" // with the version
	subjectRule   = "subject.text"
	// erased is the octet with which an erasure overwrites a text.
	erased = "\x00"
)

// needsSubject reports whether an outcome's entry needs the finding.
func needsSubject(o *Outcome) bool { return (o.Subject != "" || o.HeaderFrom != "") && o.Hold == "" }

func (p *encoder) subject(o *Outcome) {
	p.finding(&Finding{Module: subjectModule, Rule: subjectRule, Detail: o.Subject, File: o.HeaderFrom})
}

// takeSubject moves the subject from the findings of a decoded entry to its field.
func (o *Outcome) takeSubject() {
	o.Subject, o.HeaderFrom = "", ""
	if last := len(o.Findings) - 1; last >= 0 && o.Findings[last].Module == subjectModule {
		o.Subject, o.HeaderFrom, o.Findings = o.Findings[last].Detail, o.Findings[last].File, o.Findings[:last]
	}
}

// An entry has no room to grow. So a recipient who is erased while others keep the subject is marked in her reply code:
// 250 is stored as 290, as no reply has 9 in the middle (RFC 5321 section 4.2.1). Earlier versions keep that.
const erasedStep = 40

// markErased returns the code to store for an erased recipient. One without 5 in the middle gets one.
func markErased(code int) int {
	if code < 200 || code > 599 {
		return code
	}
	return code/100*100 + 50 + erasedStep + code%10
}

// takeErased moves that mark from the code of a decoded recipient to its field.
func (r *Recipient) takeErased() {
	if r.Code >= 200 && r.Code <= 599 && r.Code/10%10 == 9 {
		r.Code, r.Erased = r.Code-erasedStep, true
	}
}

// hasSubject reports whether a message keeps its subject for a recipient's sake.
func (r Recipient) hasSubject() bool { return !r.Erased && r.Tenant == "" && r.Code < 500 }

// yieldErasable yields the texts of an outcome that an erasure overwrites. Details quote no content, but they tell of it:
// which banned word it had, or which virus.
func (o *Outcome) yieldErasable(yield func(text *string) bool) {
	next := func(text *string) bool { return *text == "" || yield(text) }
	if !next(&o.Subject) || o.Hold == "" && !next(&o.HeaderFrom) { // that of held mail may be its only address
		return
	}
	for i := range o.Findings {
		f := &o.Findings[i]
		isOfContent := o.Size > 0 && f.Module != "list" && f.Rule != waitedRule
		if !next(&f.File) || isOfContent && !next(&f.Detail) {
			return
		}
	}
}

func (o *Outcome) hasErasable() bool {
	for range o.yieldErasable {
		return true
	}
	return false
}

// hideErased removes these texts from an outcome that is seen, or looked for, only as the mail of erased recipients.
func (m *matcher) hideErased(o *Outcome) {
	if !slices.ContainsFunc(o.To, func(r Recipient) bool { return r.Erased }) {
		return
	}
	isShown := slices.ContainsFunc(o.To, Recipient.hasSubject)
	for _, f := range slices.Concat(m.to, m.any) {
		if f.hasRecipient(o) && !slices.ContainsFunc(o.To, func(r Recipient) bool { return !r.Erased && f.isRecipient(o, &r) }) {
			isShown = false
		}
	}
	if !isShown {
		for text := range o.yieldErasable {
			*text = ""
		}
	}
}
