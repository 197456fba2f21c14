package unpack

import (
	"regexp"
	"slices"
)

// A launch action starts a program, or opens a document in its program (ISO 32000-2 section 12.6.4.6).
// Acrobat, Word and LaTeX write the second kind for a link to an annex.

// pdfLaunches has the launch actions of a file.
type pdfLaunches struct {
	count   int                 // actions whose targets are unknown
	targets []pdfTarget         // of the others
	objects map[int][]pdfTarget // of dictionaries by their numbers, in all revisions
}

// A pdfTarget is the name of a file, or a reference to an object with it. The zero value is an unknown file.
type pdfTarget struct {
	name pdfValue
	ref  int
}

// namesFile reports whether a key of an action or a file specification has a file as its value.
func namesFile(key string) bool {
	return key == "F" || key == "UF" || key == "Win" || key == "DOS" || key == "Mac" || key == "Unix"
}

func (p *pdf) addTarget(d *pdfDict, t pdfTarget) {
	if p.room() {
		d.targets = append(d.targets, t)
	}
}

func (l *pdfLaunches) addAction(targets []pdfTarget) {
	if len(targets) > 0 {
		l.count--
		l.targets = append(l.targets, targets...)
	}
}

// define keeps the targets of object num.
func (l *pdfLaunches) define(num int, targets []pdfTarget) {
	if len(targets) == 0 {
		return
	}
	if l.objects == nil {
		l.objects = make(map[int][]pdfTarget)
	}
	l.objects[num] = append(l.objects[num], targets...)
}

var (
	// documentPath matches the path of a document, picture or film that is relative or on a drive.
	documentPath = regexp.MustCompile(`(?i)^(/[a-z]/|[a-z]:[/\\])?[^/\\\s"][^:"&|;<>\x00-\x1f]*\.(` +
		`pdf|ps|txt|tex|log|csv|xml|xpt|html?|rtf|docx?|xlsx?|pptx?|od[tsp]|dwg|dxf|ste?p|jpe?g|png|gif|tiff?|mp[34]|mpe?g|avi|mov|wmv|wav)$`)
	// commandLine matches a path that has arguments.
	commandLine = regexp.MustCompile(`(?i)\.(exe|com|bat|cmd)\s|\s(/|\\|-[a-z])`)
)

// noteLaunches notes a link if all launch actions open documents, and otherwise that one may start a program.
func (p *pdf) noteLaunches() {
	l := &p.launches
	isUnknown := func(t pdfTarget) bool {
		name := pdfText(p.decode(t.name, NameSize+1))
		return len(name) > NameSize/4 || !documentPath.MatchString(name) || commandLine.MatchString(name)
	}
	checked := make(map[int]bool)
	mayStart := func(t pdfTarget) bool {
		if t.ref == 0 || checked[t.ref] {
			return t.ref == 0 && isUnknown(t)
		}
		checked[t.ref] = true
		_, isString := p.strings[t.ref] // only its last revision is known
		return isString || len(l.objects[t.ref]) == 0 || slices.ContainsFunc(l.objects[t.ref], isUnknown)
	}
	switch {
	case l.count != 0 || slices.ContainsFunc(l.targets, mayStart):
		p.out.note(RulePDFLaunch, Middle, "")
	case len(l.targets) > 0:
		p.out.note(rulePDFLink, Low, "")
	}
}
