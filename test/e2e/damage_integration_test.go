//go:build integration

package e2e

import (
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"sluice/test/smtptest"
)

// The templates of a damager mark the places where damage is most likely to change a reading. A joint is between two
// tokens. A seam is where something harmless becomes harmful if the rest is lost, as in x.exe^.txt.
const joint, seam = "~", "^"

var unmarker = strings.NewReplacer(joint, "", seam, "")

var (
	plainAuthors  = []string{"From~:~ Eve Low ~<~eve~@~other.test~>~"}
	forgedAuthors = []string{
		"From~:~ ~Kim Boss~ ~<~kim~@~y~.~te~st~>~",
		"From~:~ ~kim~@~y~.~test~",
		"From~:~ ~Kim Boss~ ~<~kim~@~y.test^ing.test~>~",
		"From~:~ ~kim~@~y.test^ing.test~",
		"From~:~ ~\"~Kim Boss~ ~<~kim~@~y.test~>^\"~ ~<~eve@other.test~>~",
		"From~:~ ~(~Kim Boss~ ~<~kim~@~y.test~>^)~ ~<~eve@other.test~>~",
		"From~:~ ~kim~@~y~.~test^ ~<~eve@other.test~>~",
		"From~:~ ~<~kim~@~y~.~test~>^ ~eve@other.test~",
		"From~:~ ~kim~@~y~.~test~:~ ~eve@other.test~;~",
		"From~:~ ~Eve~ ~<~eve@other.test~>~,~ ~kim~@~y~.~test~",
		"From~:~ ~Kim Boss~ ~<~kim~@~=?utf-8?q?y.test?=~>~",
	}
	bannedNames = []string{
		"Content-Disposition~:~ ~attachment~;~ ~filename~=~\"~x~.exe~\"~",
		"Content-Disposition~:~ ~attachment~;~ ~filename~=~x~.~exe~",
		"Content-Disposition~:~ ~attachment~;~ ~filename~=~x.exe^.txt~",
		"Content-Disposition~:~ ~attachment~;~ ~filename~=~\"~x.exe^.txt~\"~",
		"Content-Disposition~:~ ~attachment~;~ ~filename~*~=~utf-8''~x%2Eexe^.txt~",
		"Content-Disposition~:~ ~attachment~;~ ~filename~*~0~=~x.exe^;~ ~filename~*~1~=~.txt~",
		"Content-Disposition~:~ ~attachment~;~ ~filename~*~0~=~\"x.\"~;~ ~filename~*~1~*~=~exe^.txt~",
		"Content-Disposition~:~ ~attachment~;~ ~filename~=~x.~;~ ~filename~*~1~=~exe^.txt~",
		"Content-Disposition~:~ ~attachment~;~ ~filename*0*=utf-8''~a~;~ ~filename*1*~=~x.exe^;~ ~filename*2~=~.txt~",
		"Content-Disposition~:~ ~attachment~;~ ~p~=~\"~;~ ~filename~=~x.exe^\"~",
		"Content-Type~:~ ~application~/~octet-stream~;~ ~name~=~x.exe^.txt~",
		"Content-Type~:~ ~application~/~octet-stream~;~ ~name~=~\"~=~?utf-8~?q?~x=2Eexe~?=^\"~",
	}
	multiparts = []string{
		"Content-Type~:~ ~multipart~/~mixed~;~ ~boundary~=~\"~in^side~\"~",
		"Content-Type~:~ ~multipart~/~mixed~;~ ~boundary~=~in^side~",
		"Content-Type~:~ ~multipart~/~mixed~;~ ~boundary~*~0~=~in^;~ ~boundary~*~1~=~side~",
	}

	// scraps are the pieces that damage consists of.
	scraps = []string{
		" ", "\t", "\r\n ", "\r\n\t", "\r\n \r\n ", "\x00", ".", "(a)", "(>)", "(\")", "(a;b)", "(\\))", "(a(b))", "(", ")", "\"", "\\",
		";", ",", ":", "=", "*", "'", "@", "/", "<", ">", "[", "]", "=?utf-8?q?(?=", "=?utf-8?q?\"?=", "\u00a0", "\v", "\x1c", "@[(]", "@[\"]",
	}
	noFields = []string{"no field", "word", ": x", " ", "\x00", "\x00 x", "..", "Sübject: x", "X-A : b", "From eve", "--", strings.Repeat("X", 1000) + ": y"}
	// decoys has the harmless value with which a field is repeated.
	decoys = map[string]string{
		"From":                      "From: eve#@other.test",
		"Content-Type":              "Content-Type: text/plain; name=a#.txt",
		"Content-Disposition":       "Content-Disposition: attachment; filename=a#.txt",
		"Content-Transfer-Encoding": "Content-Transfer-Encoding: 7bit",
	}
)

// A damager makes messages with a banned file, EICAR or a forged From, and damages the fields that show them.
type damager struct{ *rand.Rand }

func (d damager) pick(list ...string) string { return list[d.IntN(len(list))] }

// makeMessage returns a message as it is sent after DATA. A dot at the beginning of a line is not doubled.
func (d damager) makeMessage() string {
	author, content := d.pick(plainAuthors...), "Content-Type: text/plain\r\n\r\nHello\r\n"
	switch d.IntN(5) {
	case 0, 1:
		author = d.damage(d.pick(forgedAuthors...))
	case 2:
		content = d.wrap(d.damage(d.pick(bannedNames...)) + "\r\n\r\ndummy\r\n")
	case 3:
		content = d.wrap(d.makeEICAR(d.damage))
	case 4:
		content = d.wrap(d.hideInText())
	}
	return makeLetter(unmarker.Replace(author), content)
}

// makeLetter returns a message with this From. content begins with the fields that describe it.
func makeLetter(from, content string) string {
	return "To: ann@y.test\r\nSubject: Minutes\r\nDate: Mon, 4 Jan 2027 10:00:00 +0000\r\nMIME-Version: 1.0\r\n" + from + "\r\n" + content
}

func (d damager) makeEICAR(damage func(template string) string) string {
	if d.IntN(2) == 0 {
		return damage("Content-Transfer-Encoding~:~ ~base~64^"+d.pick("", "x")) + "\r\n\r\n" + base64.StdEncoding.EncodeToString([]byte(smtptest.EICAR())) + "\r\n"
	}
	return damage("Content-Transfer-Encoding~:~ ~quoted~-printable^"+d.pick("", "x")) + "\r\n\r\n" + strings.ReplaceAll(smtptest.EICAR(), "A", "=41") + "\r\n"
}

// hideInText returns a multipart that has only text if its boundary is read as "inside".
func (d damager) hideInText() string {
	hidden := d.pick("Content-Disposition: attachment; filename=x.exe\r\n\r\ndummy\r\n",
		"Content-Transfer-Encoding: base64\r\n\r\n"+base64.StdEncoding.EncodeToString([]byte(smtptest.EICAR()))+"\r\n")
	field := d.damage(d.pick(multiparts...))
	// The text must not be mistaken for a part, so it begins with the boundary that Sluice is likely to read.
	_, rest, _ := strings.Cut(field, "=in")
	rest, _, _ = strings.Cut(rest, "\r")
	decoy := d.pick("inside", "in"+rest)
	return fmt.Sprintf("%s\r\n\r\n--%s\r\n\r\nHello\r\n\r\n--%s\r\n%s--%[3]s--\r\n--%[2]s--\r\n", field, decoy, d.pick("in", "in", "in side"), hidden)
}

// wrap returns an entity as it is, as a part, or as an attached message.
func (d damager) wrap(entity string) string {
	switch d.IntN(4) {
	case 0:
		return entity
	case 1:
		entity = "Content-Type: message/rfc822\r\n\r\nSubject: Fwd\r\n" + entity
	}
	return "Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\n\r\nHello\r\n--b\r\n" + entity + "--b--\r\n"
}

// damage returns the lines of a template with one to three kinds of damage, and without its marks.
func (d damager) damage(template string) string {
	name, _, _ := strings.Cut(template, joint)
	for range d.IntN(3) {
		at := d.findPlace(template)
		template = template[:at] + d.makeInsertion() + template[at:]
	}
	if d.IntN(4) == 0 {
		template = d.stretch(template)
	}
	field := unmarker.Replace(template)
	switch d.IntN(12) {
	case 0:
		return d.pick(".", "..", ". ") + field
	case 1, 2:
		return d.putBeside(field, d.pick(noFields...))
	case 3:
		return d.putBeside(field, d.repeat(decoys[name]))
	case 4:
		return d.putBeside(field, d.repeat(d.pick(name+":", "X-Pad: "+strings.Repeat("a", 120))))
	}
	return field
}

// findPlace returns the offset of the seam or of a joint, and now and then any other.
func (d damager) findPlace(template string) int {
	if at := strings.Index(template, seam); at >= 0 && d.IntN(3) == 0 {
		return at
	}
	for {
		if at := d.IntN(len(template)); template[at:at+1] == joint || d.IntN(20) == 0 {
			return at
		}
	}
}

func (d damager) makeInsertion() string {
	switch d.IntN(30) {
	case 0, 1, 2: // Postfix drops what stands between the NUL and the line's end
		return "\x00" + d.pick(scraps...) + "\r\n "
	case 3: // more than is kept of a field
		return d.repeat(d.pick(" (a comment of some length, as it is repeated)", " ; p#=a", " ; name=a#;", " eve#@other.test,")) + "\r\n "
	}
	return d.pick(scraps...)
}

// stretch lengthens a line so that Postfix folds it at one of its places.
func (d damager) stretch(template string) string {
	foldAt := d.findPlace(template)
	lineAt := strings.LastIndexByte(template[:foldAt], '\n') + 1
	padAt := lineAt + max(0, strings.LastIndex(template[lineAt:foldAt], " "))
	before := unmarker.Replace(template[lineAt:foldAt])
	size := max(2, 998+997*d.IntN(3)-len(before))
	return template[:padAt] + d.pick(strings.Repeat(" ", size), "("+strings.Repeat("a", size-2)+")") + template[padAt:]
}

// repeat returns one line or many, with their numbers in place of #.
func (d damager) repeat(line string) string {
	counts := []int{1, 1, 5, 40, 120, 2300}
	lines := make([]string, counts[d.IntN(len(counts))])
	for i := range lines {
		lines[i] = strings.ReplaceAll(line, "#", strconv.Itoa(i))
	}
	return strings.Join(lines, "\r\n")
}

func (d damager) putBeside(field, other string) string {
	lines := []string{other, field}
	if d.IntN(3) == 0 {
		slices.Reverse(lines)
	}
	return strings.Join(lines, "\r\n")
}
