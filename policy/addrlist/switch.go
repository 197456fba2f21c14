package addrlist

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Headings as in table.go. Those about an account are missing on purpose: a shared mailbox has a disabled one.
var (
	onHeading     = regexp.MustCompile(`^(is|rule|alias)?(active|activated|enabled?|aktiv(iert)?|actif|activé|activ[oa]|habilitado|attivo|actief|ingeschakeld|ativo|aktywny|有効)$`)
	offHeading    = regexp.MustCompile(`^(is|rule|alias)?(disabled?|inactive|deactivated|deleted|suspended|inaktiv|deaktiviert|gelöscht|inactif|désactivé|inactivo|無効)$`)
	statusHeading = regexp.MustCompile(`^(rule|alias)?(status|state|statut|état|estado|stato|zustand|状態)(readonly)?$`)
)

// The values of such columns. Spreadsheets translate TRUE and FALSE.
var (
	falseWords = strings.Fields("false falsch faux falso onwaar fałsz")
	noWords    = slices.Concat(falseWords, strings.Fields("0 f no n nein non nee não nie いいえ"))
	yesWords   = strings.Fields("1 true t yes y x wahr ja vrai oui verdadero verdadeiro vero sí sì si waar sim prawda tak はい")
	offWords   = strings.Fields("off disabled inactive deactivated deleted suspended expired paused aus inaktiv deaktiviert inactif désactivé inactivo 無効")
)

// Switches has for each column of a table the values, in lower case, by which it switches a row off.
type Switches [][]string

// FindSwitches returns the Switches of a table with these headings. Most columns have none.
func FindSwitches(headings []string) Switches {
	s := make(Switches, len(headings))
	for i, heading := range headings {
		switch letters := lettersOf(heading); {
		case onHeading.MatchString(letters):
			s[i] = slices.Concat(noWords, offWords)
		case offHeading.MatchString(letters):
			s[i] = yesWords
		case statusHeading.MatchString(letters):
			s[i] = offWords
		}
	}
	return s
}

// IsOff reports whether a row is switched off.
func (s Switches) IsOff(row []string) bool {
	for i, values := range s {
		if values == nil {
			continue
		}
		cell := strings.ToLower(cellAt(row, i))
		if n, err := strconv.ParseFloat(strings.Replace(cell, ",", ".", 1), 64); err == nil { // a spreadsheet's "0.00"
			cell = strconv.FormatFloat(n, 'g', -1, 64)
		}
		if slices.Contains(values, cell) {
			return true
		}
	}
	return false
}

// saysFalse reports whether a line has a cell such as "False" or "disabled". Without a heading, that may mean anything.
func saysFalse(line string) bool {
	if !strings.ContainsAny(line, separators) {
		return false
	}
	for cell := range strings.FieldsFuncSeq(line, func(r rune) bool { return strings.ContainsRune(separators, r) }) {
		cell = strings.ToLower(strings.Trim(cell, `" `))
		if slices.Contains(falseWords, cell) || cell == "disabled" || cell == "inactive" {
			return true
		}
	}
	return false
}

// doubtSwitch notes the entries from this index on, whose row is or may be switched off.
func (r *reader) doubtSwitch(from int) {
	for _, e := range r.Taken[from:] {
		r.doubt(Note{Text: e.Text, Cause: Off})
	}
}
