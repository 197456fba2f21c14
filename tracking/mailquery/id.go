package mailquery

import (
	"regexp"
	"slices"
	"strings"
)

// maxIDs is the largest number of ids that are taken from a text: 20.
const maxIDs = 20

var (
	// idForm matches a session's id, perhaps with the number of a transaction, which follows an "x" in the
	// log for Postfix's tools. It may be typed from dictation: O means 0, I and L mean 1 (Crockford).
	idForm  = regexp.MustCompile(`^([0-9A-FOILa-foil][0-9A-TV-Za-tv-z]{12})(?:[.x。]([1-9][0-9]{0,8}))?`)
	misread = strings.NewReplacer("O", "0", "I", "1", "L", "1")
	// idMarks stand before the id in our replies, refusal pages and header fields.
	idMarks = [...]string{"id=", "id=3d", "id%3d", "/e/", "%2fe%2f", "/mail/", "x-sluice-id: ", "x-sluice-id:"}
	// lineBreak matches the end of a line with what mail programs and servers put before the next.
	lineBreak = regexp.MustCompile(` *\n[> ]*(?:[45]\d\d[ -](?:[45]\.\d+\.\d+ )?)?`)
)

// findIDs returns the ids in a text, of which folded and decoded are two forms.
func findIDs(folded, decoded string) []string {
	short := isTyped(decoded)
	// Not decoded first: in a text that is only partly quoted-printable, "id=4F" would become "idO".
	if ids := scanIDs(softBreak.ReplaceAllString(folded, ""), short); ids != nil {
		return ids
	}
	for _, text := range [...]string{decoded, folded} {
		if ids := scanIDs(text, short); ids != nil {
			return ids
		}
	}
	return scanIDs(lineBreak.ReplaceAllString(decoded, ""), false)
}

// scanIDs returns the ids in a text, those with a mark first. Only in a short text a session's id needs none.
func scanIDs(text string, short bool) (ids []string) {
	var bare []string
	for i := 0; i < len(text) && len(ids) < maxIDs; i++ {
		if !isAlnum(text[i]) {
			continue
		}
		marked := hasMark(text[:i])
		joined := isAlnum(byteAt(text, i-1))
		if !marked && joined && (!strings.EqualFold(text[max(0, i-2):i], "id") || isAlnum(byteAt(text, i-3))) {
			continue
		}
		m := idForm.FindStringSubmatch(text[i:min(i+32, len(text))])
		if m == nil || !marked && isWord(m[1], m[2] != "") {
			continue
		}
		id, end := misread.Replace(strings.ToUpper(m[1])), i+len(m[0])
		if m[2] != "" {
			id += "." + m[2]
		}
		switch next := byteAt(text, end); {
		case isDigit(next), m[2] == "" && isAlnum(next):
		case marked:
			ids = appendNew(ids, id)
		case m[2] != "" && next != '@', short && m[2] == "" && !joined && !isInName(text, i, end):
			bare = appendNew(bare, id)
		}
	}
	for _, id := range bare {
		ids = appendNew(ids, id)
	}
	return ids
}

// isWord reports whether 13 characters in the form of a session's id are rather a word. About one id in 240 has no
// digit, but none has an I, L or O, and we write them in capitals. numbered means that a transaction's number follows.
func isWord(text string, numbered bool) bool {
	return !strings.ContainsAny(text, "0123456789") && (strings.ContainsAny(text, "ILOilo") || !numbered && text != strings.ToUpper(text))
}

func hasMark(before string) bool {
	return slices.ContainsFunc(idMarks[:], func(mark string) bool {
		start := len(before) - len(mark)
		return start >= 0 && strings.EqualFold(before[start:], mark) && (mark[0] != 'i' || !isAlnum(byteAt(before, start-1)))
	})
}

// isInName reports whether text[start:end] is part of a host name or an address. These can look like a session's id.
func isInName(text string, start, end int) bool {
	joins := func(sign, beyond int) bool {
		return strings.IndexByte(".-_+@", byteAt(text, sign)) >= 0 && isAlnum(byteAt(text, beyond))
	}
	return joins(start-1, start-2) || joins(end, end+1)
}

func appendNew(ids []string, id string) []string {
	if len(ids) == maxIDs || slices.Contains(ids, id) {
		return ids
	}
	return append(ids, id)
}
