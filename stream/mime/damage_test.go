//go:build integration

package mime

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"sluice/mail/wire"
	"sluice/test/hostile"
)

// A damaged is a message with files, and the changes that were made to its structure.
type damaged struct {
	message []byte
	files   [][]byte // decoded
	steps   []string
}

// damageable returns messages to damage: good mail, hostile mail, and the smaller messages of the
// corpora.
func damageable(t *testing.T) (list []damaged) {
	file := []byte("MZ\x90\x00 this is a program \xff\xfe and nothing that runs")
	for _, s := range sound(string(file)) {
		for range soundWeight {
			list = append(list, damaged{message: []byte(strings.ReplaceAll(s, "\n", "\r\n")), files: [][]byte{file}})
		}
	}
	p := new(Parser)
	for _, c := range hostile.Cases() {
		// The content of other containers, such as OpenPGP packets, is not found by the Parser but
		// by others.
		if c.Want.Found && len(c.Message) < damagedSize && holds(read(p, c.Message).parts, []byte(hostile.EICAR())) {
			list = append(list, damaged{message: c.Message, files: [][]byte{[]byte(hostile.EICAR())}})
		}
	}
	if os.Getenv("SLUICE_CORPORA") != "" {
		corpora(t, func(_ *testing.T, _ string, message []byte) {
			if len(message) > damagedSize {
				return
			}
			d := damaged{message: bytes.Clone(message)}
			for _, part := range read(p, message).parts {
				if part.Kind == Leaf && len(part.Names) > 0 && len(part.data) > 20 {
					d.files = append(d.files, part.data)
				}
			}
			if len(d.files) > 0 {
				list = append(list, d)
			}
		})
	}
	return list
}

const (
	// damagedSize is the largest message that is damaged: 20 KiB.
	damagedSize = 20 << 10
	// soundWeight is how often each good message is in the list: 40 times, so that good mail is
	// about half of it.
	soundWeight = 40
)

// sound returns good messages of the usual kinds with one file.
func sound(file string) []string {
	const head = "From: a@x.test\nTo: b@y.test\nSubject: s\nDate: Thu, 01 Jan 2026 12:00:00 +0000\nMIME-Version: 1.0\n"
	const text = "Content-Type: text/plain; charset=utf-8\n\nhello\n"
	attached := "Content-Type: application/octet-stream; name=\"run.exe\"\nContent-Transfer-Encoding: base64\n" +
		"Content-Disposition: attachment; filename=\"run.exe\"\n\n" + lines64(file)
	mixed := "Content-Type: multipart/mixed; boundary=\"=_b1\"\n\n--=_b1\n" + text + "--=_b1\n" + attached + "--=_b1--\n"
	return []string{
		head + mixed,
		head + "Content-Type: multipart/mixed;\n boundary=b1\n\nold programs read this\n\n--b1\n" + text +
			"--b1\nContent-Type: application/octet-stream\nContent-Disposition: attachment;\n filename=run.exe\nContent-Transfer-Encoding: base64\n\n" + lines64(file) + "\n--b1--\n",
		head + attached,
		head + "Content-Type: multipart/mixed; boundary=out\n\n--out\nContent-Type: multipart/related; type=\"text/html\"; boundary=in\n\n" +
			"--in\nContent-Type: text/html\n\n<p>hello</p>\n--in\n" + attached + "--in--\n\n--out\n" + text + "--out--\n",
		head + "Content-Type: multipart/mixed; boundary=out\n\n--out\n" + text + "--out\nContent-Type: message/rfc822\n\n" + head + mixed + "--out--\n",
		head + "Content-Type: multipart/mixed; boundary=b1\n\n--b1\n" + text + "--b1\nContent-Type: application/octet-stream;\n name*0*=utf-8''r%75n;\n name*1=.exe\n" +
			"Content-Disposition: attachment; filename*=utf-8''r%C3%BCn.exe\nContent-Transfer-Encoding: quoted-printable\n\n" + allQP(file) + "\n--b1--\n",
	}
}

// damage returns the message with one to three changes to its structure.
func (d damaged) damage(random *rand.Rand) damaged {
	lines := bytes.SplitAfter(d.message, []byte{'\n'})
	d.steps = nil
	for range 1 + random.IntN(3) {
		var places []int
		for i, line := range lines {
			if isStructure(line) {
				places = append(places, i)
			}
		}
		if len(places) == 0 {
			break
		}
		at := places[random.IntN(len(places))]
		line, step := spoil(random, lines[at])
		switch random.IntN(12) {
		case 0:
			line, step = nil, "leave out"
		case 1:
			line, step = slices.Concat(lines[at], lines[at]), "repeat"
		case 2:
			other := lines[places[random.IntN(len(places))]]
			line, step = slices.Concat(other, lines[at]), fmt.Sprintf("%q before", other)
		}
		d.steps = append(d.steps, fmt.Sprintf("%s: %q", step, lines[at]))
		lines[at] = line
	}
	d.message = wire.Normalise(nil, bytes.Join(lines, nil)) // as servers get it
	return d
}

// isStructure reports whether a line describes the structure of a message.
func isStructure(line []byte) bool {
	line = trimEOL(line)
	if len(line) == 0 || line[0] == ' ' || line[0] == '\t' || isDelimiter(line) {
		return true
	}
	name, _, ok := bytes.Cut(line, []byte(":"))
	return ok && (len(name) > 7 && strings.EqualFold(string(name[:8]), "content-"))
}

// oddities are strings that programs read differently.
var oddities = []string{
	`"`, `"`, `'`, `\`, "(", ")", "(x)", ";", ";", ",", "=", "=", "?", ":", " ", " ", "\t", "\x00", "\x01", "\v", "\f", "\r", "\n", "\r\n", "\r\n ", "\r\n\t", "\n ",
	"/", "*", "%", "%20", "<", ">", "[", "@", ".", "-", "--", "x", "\x7f", "\x80", "\xa0", "\xc2\xa0", "\xff", "\xe2\x80\x8b", "\xef\xbb\xbf",
	"=?", "?=", "=?utf-8?q?", "=?utf-8?Q?x?=", "*0", "*", "*0*", "''", "utf-8''", "boundary=x;", "name=x;", "text/plain", "multipart/mixed", "base64", "7bit",
}

// blanks are what some program skips between tokens, also when several stand together.
var blanks = []string{" ", "\t", "\x00", "\v", "\f", "\r", "\r\n ", "\r\n\t", "\r\n\x00 ", "\n "}

// spoil makes one change to a line, and describes it.
func spoil(random *rand.Rand, line []byte) ([]byte, string) {
	text := trimEOL(line)
	end := line[len(text):]
	at := random.IntN(len(text) + 1)
	// Half of the changes are at the border between two tokens.
	if random.IntN(2) == 0 {
		for i := range text {
			if j := (at + i) % len(text); !tokenOctets[text[j]] {
				at = j + random.IntN(2)
				break
			}
		}
	}
	odd := oddities[random.IntN(len(oddities))]
	if random.IntN(8) == 0 {
		odd = ""
		for range 2 + random.IntN(3) {
			odd += blanks[random.IntN(len(blanks))]
		}
	}
	switch {
	case at == len(text) || random.IntN(3) > 0:
		return slices.Concat(text[:at], []byte(odd), text[at:], end), fmt.Sprintf("%q at %d", odd, at)
	case random.IntN(2) == 0:
		return slices.Concat(text[:at], text[at+1:], end), fmt.Sprintf("cut at %d", at)
	}
	return slices.Concat(text[:at], []byte(odd), text[at+1:], end), fmt.Sprintf("%q for one at %d", odd, at)
}
