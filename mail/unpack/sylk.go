package unpack

import (
	"bytes"
	"strings"
)

// SYLK is a table as text, which Excel opens with the macros in it. Each line
// is a record, with semicolons between its fields. Excel only checks that a
// file begins with ID.
//
//	ID;PWXL             the program that wrote it
//	O;E                 it is a sheet of macros
//	NN;NAuto_open;ER1C1 a name for a place, here one that runs by itself
//	C;X1;Y1;EEXEC("x")  a cell, with an expression

// sylkMark begins a SYLK file.
const sylkMark = "ID;"

// readSYLK notes the macros of a table.
func readSYLK(out *emitter, b []byte) {
	for len(b) > 0 && out.alive() {
		n := bytes.IndexAny(b, "\r\n")
		if n < 0 {
			n = len(b)
		}
		sylkRecord(out, b[:n])
		b = b[min(n+1, len(b)):]
	}
}

// sylkRecord notes macros and DDE in one record.
func sylkRecord(out *emitter, line []byte) {
	kind, fields, _ := strings.Cut(sylkText(line), ";")
	kind = strings.ToUpper(strings.TrimSpace(kind))
	for field := range strings.SplitSeq(fields, ";") {
		switch {
		case field == "":
		case kind == "O" && strings.EqualFold(strings.TrimSpace(field), "e"):
			out.note(RuleMacro, Middle, "excel4")
		case kind == "NN" && field[0]|0x20 == 'n' && runsAlone([]byte(field[1:])):
			out.note(RuleAutoRun, Middle, "excel4")
		case kind == "C" && field[0]|0x20 == 'e':
			text := strings.ToLower(field[1:])
			if strings.Contains(text, "exec(") || strings.Contains(text, "call(") || strings.Contains(text, "register(") {
				out.note(RuleMacroCalls, Middle, "excel4")
			}
			// program|topic!item
			if _, topic, ok := strings.Cut(text, "|"); ok && strings.Contains(topic, "!") {
				out.note(RuleDDE, Middle, "")
			}
		}
	}
}

// sylkText decodes the escapes of a line: ESC and two characters, each of which
// has four bits of the byte.
func sylkText(line []byte) string {
	const escape = 0x1B
	if bytes.IndexByte(line, escape) < 0 {
		return string(line)
	}
	text := make([]byte, 0, len(line))
	for i := 0; i < len(line); i++ {
		c := line[i]
		if c == escape && i+2 < len(line) && line[i+1]>>4 == 2 && line[i+2]>>4 == 3 {
			c = line[i+1]<<4 | line[i+2]&15
			i += 2
		}
		text = append(text, c)
	}
	return string(text)
}
