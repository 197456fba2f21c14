package assemble

import (
	"fmt"
	"slices"

	"sluice/config"
	"sluice/config/ineffective"
	"sluice/policy"
)

// Review is that of the file, with what the table knows of each rule.
func (l *Loaded) Review(inForce *policy.Snapshot) *ineffective.Review {
	r := l.File.Review(inForce)
	r.Modules = l.ruleModules
	return r
}

// describeRules returns which mail each built-in rule sees.
func (l *Loaded) describeRules() map[string]ineffective.Module {
	seen := map[string]origins{} // a module can have several rows
	for _, m := range table {
		seen[m.name] |= m.origins
	}
	all := map[string]ineffective.Module{}
	for _, m := range listSections() {
		var described ineffective.Module
		if o := seen[m.name]; o != 0 {
			described.SkipsIncoming, described.SkipsOutgoing = o&incoming == 0, o == incoming
		}
		if m.needs.isSet != nil && !m.needs.isSet(l) {
			described.Lacks = m.needs.setting
		}
		for _, rule := range m.listRules() {
			all[rule.Name] = described
		}
	}
	return all
}

// A prerequisite is a setting without which a module is off.
type prerequisite struct {
	setting string
	isSet   func(*Loaded) bool
}

var needsFingerprints = prerequisite{"fingerprint.memory", func(l *Loaded) bool { return l.Fingerprint.Memory > 0 }}

func needsEngine(kind string) prerequisite {
	return prerequisite{"an engine of type " + kind, func(l *Loaded) bool {
		return slices.ContainsFunc(l.Antivirus.Engines, func(e config.Engine) bool { return e.Type == kind })
	}}
}

// MostNotes is how many settings that are not in force a command prints: 200.
const MostNotes = 200

// Locate returns the first entries of a list with their positions and without secrets, and then a line that counts
// the others. It leaves out those of which one of the warnings tells.
func (l *Loaded) Locate(list []ineffective.Setting, warnings config.Problems, most int) (notes config.Problems) {
	told := map[config.Position]bool{}
	for _, w := range warnings {
		told[w.At] = true
	}
	for i, s := range list {
		if len(notes) == most {
			return append(notes, l.ProblemAt("", fmt.Sprintf(ineffective.NotePrefix+"%d more settings", len(list)-i), false))
		}
		note := l.ProblemAt(s.Path, s.String(), false)
		if s.Path == "" {
			note.At = config.Position{File: "console"}
		}
		if !told[note.At] {
			notes = append(notes, note)
		}
	}
	return notes
}

// FormatNote returns the line that commands print for a note.
func FormatNote(note config.Problem) string { return note.At.String() + ": note: " + note.Text }
