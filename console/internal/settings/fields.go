package settings

import (
	"cmp"
	"slices"
	"strconv"

	"sluice/config/settings"
	"sluice/console/backend"
	"sluice/console/internal/web"
	"sluice/policy"
)

// A field is one value in the form of a section.
type field struct {
	Name, Label, Hint string
	Kind              string // number, lines, radio, checkbox or file; "": a line of text, or a menu
	Menu              []web.MenuItem
	setting           string // its key in JSON; "": Name

	Value        string
	Was          string // Value before anything was typed. A field that comes back so is not saved
	Source, From string // where Value comes from: words, and the owner for their {1}
	IsSet        bool   // here, so that it can be reset
	Inherited    string // what it is after that, in words
	IsReset      bool
	IsOutdated   bool // somebody else has changed it, too
	IsLocked     bool // the visitor may only see it
	Wrong        string
}

// Options returns the menu. It has the value even if nobody could choose that, or Save would change it.
func (f *field) Options() []web.MenuItem {
	if !slices.ContainsFunc(f.Menu, func(m web.MenuItem) bool { return m.Value == f.Value }) {
		return append([]web.MenuItem{{Value: f.Value, Words: f.Value, Here: true}}, f.Menu...)
	}
	return web.Choose(f.Menu, f.Value)
}

// WasInWords returns Was as its menu has it.
func (f *field) WasInWords() string { return cmp.Or(web.WordsFor(f.Menu, f.Was), "–") }

// IsPositive reports whether a keyboard with only digits will do.
func (f *field) IsPositive() bool { return f.setting == "thresholds" }

// makeMenu takes each value followed by its words.
func makeMenu(pairs ...string) (all []web.MenuItem) {
	for pair := range slices.Chunk(pairs, 2) {
		all = append(all, web.MenuItem{Value: pair[0], Words: pair[1]})
	}
	return all
}

// A layer is what either the configuration file or people have set for one owner.
type layer struct {
	backend.Values
	owner        string
	source, name string            // field.Source and field.From
	isHere       bool              // people have set it for the owner of the page
	file         *policy.Level     // nil for people
	keys         map[string]string // those of package provision, in JSON. Only Advanced has the file's
}

// layers are all that an owner's settings are made of. A later one overrides the earlier.
type layers []layer

func (c *Pages) listLayers(owner string) (all layers) {
	for _, level := range c.setup.Levels(owner) {
		set := layer{Values: c.setup.Changed(level), owner: level, name: c.setup.NameOwner(level), source: "Set for {1}", isHere: level == owner, keys: map[string]string{}}
		for _, r := range slices.Concat(c.Book.Of(level, settings.Key), c.Book.Of(level, settings.Spool)) {
			set.keys[cmp.Or(r.Name, r.Kind)] = r.Value
		}
		written := c.backend.WrittenRules(level)
		file := layer{Values: c.backend.File(level), owner: level, name: set.name, source: fromFile, file: &written.Level}
		if written.HasDefaultThresholds {
			file.Thresholds = policy.Thresholds{}
		}
		if level == policy.Everybody {
			set.source = "Set for everybody"
			file.file.Shadow = c.backend.OwnLevel(level).Shadow // the checklist may have ended it
		}
		all = append(all, file, set)
	}
	return all
}

const (
	fromFile = "From the configuration file"
	// setToNothing is the value of a layer that sets an empty one, such as no subject tag.
	setToNothing = " "
)

// trace returns f, which has its default, with the value of the last layer for which read returns one.
func (all layers) trace(f field, read func(layer) string) *field {
	f.setting, f.Source = cmp.Or(f.setting, f.Name), cmp.Or(f.Source, "Default")
	for _, l := range all {
		value := read(l)
		if value == "" {
			continue
		}
		f.Source, f.From = l.source, l.name
		if l.isHere {
			f.Source, f.IsSet = "Set here", true
			if f.Value != "" {
				f.Inherited = web.WordsFor(f.Menu, f.Value)
			}
		}
		f.Value = value
		if value == setToNothing {
			f.Value = ""
		}
		if !l.isHere && len(f.Menu) > 0 && f.Menu[0].Value == "" { // choosing nothing would only inherit this
			f.Menu = f.Menu[1:]
		}
	}
	f.Was = f.Value
	return &f
}

// formatOptional returns a layer's value of a text that can be set to nothing.
func formatOptional(text *string) string {
	if text == nil {
		return ""
	}
	return cmp.Or(*text, setToNothing)
}

// formatPoints returns points with all their digits, or "" for nil.
func formatPoints(points *float64) string {
	if points == nil {
		return ""
	}
	return strconv.FormatFloat(*points, 'f', -1, 64)
}
