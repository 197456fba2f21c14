package addrlist

import (
	"encoding/base64"
	"regexp"
	"strings"

	"sluice/internal/textfile"
)

// mailProperty matches the beginning of a line with an address in a vCard (RFC 6350 section 6.4.2) or in LDIF (RFC 2849).
var mailProperty = regexp.MustCompile(`(?i)^(([a-z0-9-]+\.)?email(;[^:]*)?|mail|mozillaSecondEmail|proxyAddresses|mailAlternateAddress|mailAlias|zimbraMailAlias):`)

var folds = strings.NewReplacer("\n ", "", "\n\t", "")

// readCard reads the contact that begins with line, if one does. Only its properties for mail count.
func (r *reader) readCard(line string) bool {
	isCard := strings.EqualFold(line, "BEGIN:VCARD")
	if !isCard && !strings.HasPrefix(line, "dn:") || isCard && r.For == Aliases {
		return line == "version: 1"
	}
	r.begun = true
	first, name, found := r.at, line, false
	var entry person // of a directory
	for r.isWithinLimits() {
		property, ok := r.next()
		r.at = r.line
		if !ok || !isCard && property == "" || isCard && strings.EqualFold(Fold(property), "END:VCARD") {
			break
		}
		if start := r.rest; r.isContinued() {
			for r.isContinued() {
				r.next()
			}
			property += folds.Replace("\n" + start[:len(start)-len(r.rest)])
		}
		property = Fold(property)
		if value, ok := strings.CutPrefix(property, "FN:"); ok {
			name = value
		}
		if key := findMailKey(property); key != "" && len(property) > textfile.MaxLine {
			r.leave(Note{Text: property, Cause: TooLong})
		} else if key != "" && len(key) < len(property) {
			value := strings.TrimSpace(property[len(key):])
			if code, is := strings.CutPrefix(value, ":"); is && !isCard {
				if plain, err := base64.StdEncoding.DecodeString(strings.TrimSpace(code)); err == nil {
					value = Fold(strings.ReplaceAll(string(plain), "\n", " "))
					r.budget.spend(len(value) / wordSize) // checkShape has not seen its words
				}
			}
			if !isCard && r.For >= Mailboxes {
				r.addAttribute(&entry, strings.ToLower(key), value)
				r.budget.checkRecord(&entry)
			} else if f := examine(value, r.List); len(f.entries) > 0 || !strings.EqualFold(key, "proxyAddresses:") {
				r.keep(value, f)
				found = true
			}
		}
	}
	if !found {
		r.at = first
		r.keepPerson(name, entry)
	}
	return true
}

// findMailKey returns what mailProperty matches. A key is short, and a photo is not.
func findMailKey(property string) string {
	return mailProperty.FindString(property[:strings.IndexByte(property[:min(len(property), maxAddress)], ':')+1])
}

// addAttribute adds an address of a directory's entry. Its mailbox is the one marked "SMTP:", or else the first "mail".
func (r *reader) addAttribute(p *person, key, value string) {
	switch {
	case key == "proxyaddresses:" && strings.HasPrefix(value, "SMTP:"):
		p.main, p.further = nil, append(p.further, p.main...)
		r.addCell(p, value, Main)
	case key == "proxyaddresses:" && !strings.HasPrefix(value, "smtp:"):
	case key == "mail:" && len(p.main) == 0:
		r.addCell(p, value, Main)
	default:
		r.addCell(p, value, Further)
	}
}

// isContinued reports whether the next line belongs to the last.
func (c *cursor) isContinued() bool {
	return strings.HasPrefix(c.rest, " ") || strings.HasPrefix(c.rest, "\t")
}
