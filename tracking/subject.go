package tracking

// Only an entry of held mail has a field for the subject. Like the author (author.go), that of other mail is stored as
// a finding without a score. It follows the real ones, and its detail is the subject.
const (
	subjectModule = "subject.1" // with the version
	subjectRule   = "subject.text"
	// erased is the octet with which EraseSubjects overwrites a subject.
	erased = "\x00"
)

// needsSubject reports whether an outcome's entry needs the finding.
func needsSubject(o *Outcome) bool { return o.Subject != "" && o.Hold == "" }

func (p *encoder) subject(o *Outcome) {
	p.number(p.word(subjectModule))
	p.number(p.word(subjectRule))
	p.score(0)
	p.text(o.Subject)
	p.text("")
}

// takeSubject moves the subject from the findings of a decoded entry to its field.
func (o *Outcome) takeSubject() {
	o.Subject = ""
	if last := len(o.Findings) - 1; last >= 0 && o.Findings[last].Module == subjectModule {
		o.Subject, o.Findings = o.Findings[last].Detail, o.Findings[:last]
	}
}
