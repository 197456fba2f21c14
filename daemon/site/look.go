package site

import (
	"cmp"
	"maps"
	"strings"

	"sluice/config"
	"sluice/config/brand"
	"sluice/config/settings"
	"sluice/console/backend"
	"sluice/internal/language"
	"sluice/policy"
)

// fileLook returns the language and the brand that the file sets for an owner itself. They decide nothing about
// mail, so no Snapshot has them, and a change builds none.
func (s *Site) fileLook(owner string) (code string, b brand.Brand) {
	if level, _ := s.written(owner); level != nil {
		code, _ = language.ParseCode(level.Language) // checked with the configuration, as the others are
	}
	if name, is := strings.CutPrefix(owner, policy.TenantOwner); is {
		written := s.conf().Brand
		if t := s.section(name); t == nil {
			return code, b
		} else if name != "" {
			written = t.Brand
		}
		b.Name, _ = brand.ParseName(written.Name)
		b.Colour, _ = brand.ParseColour(written.Colour)
		b.Logo = written.Logo.URL()
	}
	return code, b
}

// look returns the language and the brand in force for an owner.
func (s *Site) look(owner string) (code string, b brand.Brand) {
	for _, level := range s.LevelsOf(owner) {
		fileCode, fileBrand := s.fileLook(level)
		setCode, setBrand := backend.ChangedLook(s.book.Of, level)
		code, b = cmp.Or(setCode, fileCode, code), setBrand.Over(fileBrand).Over(b)
	}
	return code, b
}

// addBrand exports a brand. An uploaded logo stays a data: URL.
func (e *exporter) addBrand(l *exportedLevel, records []settings.Record) {
	to := l.changed.below("brand")
	if written, ok := l.file["brand"].(map[string]any); ok {
		maps.Copy(to, written)
	}
	for _, r := range records {
		to[r.Name] = config.Literal(r.Value)
	}
}
