// Package ruleset has the rules, protected names and exceptions that admins enter in forms.
//
// Each is a record of its own in package settings, so two admins do not overwrite each other, each entry has its Undo,
// and the entries of the configuration file stay in force beside them. condition.go turns the menus of a rule's form
// into an expression, and back.
package ruleset

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"sluice/policy"
)

// Kinds of changes. Anybody can be the owner, and the value is an Entry.
const (
	Rule          = "rule"           // Name: that of a user rule
	ProtectedName = "protected_name" // Name: the name
	Exception     = "exception"      // Name: an entry of an allow list
)

// IsKind reports whether a kind of change is one of these.
func IsKind(kind string) bool { return kind == Rule || kind == ProtectedName || kind == Exception }

// An Entry is the value of a record. Its fields are those of the same item in the configuration file.
type Entry struct {
	Version int `json:"version"`

	When   string         `json:"when,omitempty"` // this and the next four: of a Rule
	Score  *float64       `json:"score,omitempty"`
	Action *policy.Action `json:"action,omitempty"`
	Route  string         `json:"route,omitempty"`
	Text   string         `json:"text,omitempty"`

	Addresses []string `json:"addresses,omitempty"` // of a ProtectedName
	Rules     []string `json:"rules,omitempty"`     // of an Exception
}

// version is in each Entry. Those of other versions have no effect.
const version = 1

// Encode returns e as the value of a record.
func (e Entry) Encode() string {
	var out strings.Builder
	e.Version = version
	w := json.NewEncoder(&out)
	w.SetEscapeHTML(false)
	_ = w.Encode(e) // it fails for a score that is no number, and Parse refuses the empty result
	return strings.TrimSpace(out.String())
}

// Parse returns the Entry in the value of a record.
func Parse(value string) (e Entry, ok bool) {
	return e, json.Unmarshal([]byte(value), &e) == nil && e.Version == version
}

// Check returns the name of a record in its canonical form. What an entry means is checked by package policy.
func Check(kind, name, value string) (string, error) {
	if _, ok := Parse(value); !ok && value != "" {
		return "", errors.New("this entry cannot be read")
	}
	if kind == Exception {
		return policy.NormalEntry(name)
	}
	return name, nil
}

// Apply adds the entry of a record to a level. A rule replaces the level's own of the same name.
func Apply(level *policy.Level, kind, name, value string) {
	switch e, ok := Parse(value); {
	case !ok:
	case kind == Rule:
		others := slices.DeleteFunc(slices.Clone(level.UserRules), func(r policy.UserRule) bool { return r.Name == name })
		level.UserRules = append(others, policy.UserRule{Name: name, When: e.When, Score: e.Score, Action: e.Action, Route: e.Route, Text: e.Text})
	case kind == ProtectedName:
		level.ProtectedNames = append(slices.Clip(level.ProtectedNames), policy.ProtectedName{Name: name, Addresses: e.Addresses})
	case kind == Exception:
		senders := &policy.List{}
		_ = senders.Add(name) // Check has parsed it
		level.Forgive = append(slices.Clip(level.Forgive), policy.Forgiveness{Senders: senders, Rules: e.Rules})
	}
}

// FileTypesKey is the key of the configuration file whose value is FileTypes. It is set whole, like any provision.Key.
const FileTypesKey = "attachments"

// FileTypes say which attachments are rejected.
type FileTypes struct {
	Default bool       `json:"default"`
	Ban     FileChoice `json:"ban,omitzero"`
	Allow   FileChoice `json:"allow,omitzero"`
}

// A FileChoice is a selection of files.
type FileChoice struct {
	Extensions []string `json:"extensions,omitempty"`
	Types      []string `json:"types,omitempty"`
}

// Written has the entries that a level has apart from records: in the configuration file.
type Written struct {
	FileTypes  *FileTypes          // nil: as at the level above
	Exceptions map[string][]string // the rules, by sender
	Level      policy.Level        // its maps and slices must not be changed
	// HasDefaultThresholds is true if those in Level are the program's, as the file names none.
	HasDefaultThresholds bool
}
