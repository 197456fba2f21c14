package language

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	bcp47 "golang.org/x/text/language"
)

// A Language has the texts of one language, which are read when they are first needed.
type Language struct {
	Code string // "de"
	Name string // in the language itself: "Deutsch"

	locale locale
	texts  func() map[string]forms
}

func newLanguage(code, name string) *Language {
	return &Language{code, name, locales[code], sync.OnceValue(func() map[string]forms { return readTexts(code) })}
}

// English is the language of the code.
var English = newLanguage("en", "English")

// Staff is English in the terms of mail administrators: "rejected" and "quarantined" for "refused" and "held".
// texts/staff.json has the sentences that differ. Nobody can choose it, so it is not in All.
var Staff = &Language{English.Code, English.Name, English.locale, sync.OnceValue(func() map[string]forms {
	texts := maps.Clone(English.texts())
	maps.Copy(texts, readTexts("staff"))
	return texts
})}

// All are the languages, in the order in which people are offered them.
var All = []*Language{
	English, newLanguage("de", "Deutsch"), newLanguage("es", "Español"), newLanguage("fr", "Français"),
	newLanguage("it", "Italiano"), newLanguage("nl", "Nederlands"), newLanguage("pl", "Polski"),
	newLanguage("pt", "Português"), newLanguage("ja", "日本語"),
}

// Codes returns the codes of All.
func Codes() (codes []string) {
	for _, l := range All {
		codes = append(codes, l.Code)
	}
	return codes
}

// Named returns the language with a code, or nil. Case and a region do not matter: "pt-BR", "de_DE".
func Named(code string) *Language {
	code, _, _ = strings.Cut(strings.ReplaceAll(strings.TrimSpace(code), "_", "-"), "-")
	if i := slices.IndexFunc(All, func(l *Language) bool { return strings.EqualFold(l.Code, code) }); i >= 0 {
		return All[i]
	}
	return nil
}

// maxRanges is how many entries of Accept-Language are read: 32. Browsers send fewer than ten.
const maxRanges = 32

// Accepted returns the language that the field Accept-Language prefers among All, or nil.
func Accepted(field string) (best *Language) {
	most, entries := float32(0), strings.SplitN(field, ",", maxRanges+1)
	for _, entry := range entries[:min(len(entries), maxRanges)] { // one by one, as a wrong one would spoil all
		name, _, _ := strings.Cut(entry, ";")
		if l := Named(name); l != nil && len(entry) < 64 {
			if _, weight, err := bcp47.ParseAcceptLanguage(entry); err == nil && len(weight) == 1 && weight[0] > most {
				best, most = l, weight[0]
			}
		}
	}
	return best
}

// ParseCode returns the code of the language that a setting names, and "" for "".
func ParseCode(text string) (string, error) {
	if l := Named(text); l != nil {
		return l.Code, nil
	}
	if text == "" {
		return "", nil
	}
	return "", errors.New("must be one of " + strings.Join(Codes(), ", "))
}
