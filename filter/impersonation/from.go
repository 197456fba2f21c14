package impersonation

import (
	"bytes"
	"slices"
	"strings"

	"sluice/filter/sender"
	"sluice/mail/dkim"
	"sluice/mail/lookalike"
	"sluice/policy"
	"sluice/stream/mime"
)

// mostWords is the largest number of words that are compared with names: 200, more than mail programs
// show.
const mostWords = 200

// from is what a From field shows.
type from struct {
	value     []byte         // unfolded
	boxes     []mime.Mailbox // those with a domain
	addresses []string       // of boxes, as policy compares them
	domains   []string       // of boxes, those that are valid
}

// newFrom returns what a field shows. In a long From, what was not read counts as an address of nobody's.
func newFrom(field *sender.Field, long bool) from {
	f := from{value: field.Value}
	if long {
		f.addresses = append(f.addresses, "")
	}
	if field.Encoded {
		return f
	}
	for _, m := range field.Boxes[:min(len(field.Boxes), sender.MostPlain)] {
		box := policy.Mailbox{Local: strings.Trim(string(m.Local), `"`), Domain: string(m.Domain)}
		f.boxes, f.addresses = append(f.boxes, m), append(f.addresses, string(box.AppendTo(nil)))
		if d := dkim.Domain(box.Domain); d != "" {
			f.domains = append(f.domains, d)
		}
	}
	return f
}

// readWords returns the words that readers see as the sender's name: all but the addresses, so also
// comments and the names of groups. Without any, mail programs show the address.
func (f *from) readWords() []string {
	text := f.value
	var locals []byte
	for _, m := range f.boxes {
		locals = slices.Concat(locals, m.Local, []byte(" "))
		address := slices.Concat(m.Local, []byte("@"), m.Domain)
		if at := bytes.LastIndex(text, address); at >= 0 && !bytes.Contains(m.Local, []byte(" ")) {
			text = slices.Concat(text[:at], []byte(" "), text[at+len(address):])
		}
	}
	shown := string(mime.AppendWords(nil, bytes.ReplaceAll(text, []byte(`\`), nil)))
	if before, after, overridden := strings.Cut(shown, "\u202e"); overridden { // shown from right to left
		reversed := []rune(after)
		slices.Reverse(reversed)
		shown = before + string(reversed) + " " + shown
	}
	words := lookalike.Words(shown)
	if len(words) == 0 {
		words = lookalike.Words(string(locals))
	}
	return words[:min(len(words), mostWords)]
}
