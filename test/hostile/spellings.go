package hostile

import "strings"

// spellingCases have Row 35: malformed structure that some mail program accepts.
func spellingCases() []Case {
	typed := func(field string) []byte { return inside(field+"\n", "b") }
	coding := func(value string) []byte {
		return mail(mixed("boundary=b") + "\n" + between("b", text, "Content-Type: application/octet-stream\nContent-Transfer-Encoding: "+value+"\n"+coded()))
	}
	named := func(fields string) []byte {
		return mail(mixed("boundary=b") + "\n" + between("b", text, fields+"\n\nvar a = 1\n"))
	}
	attachment := "Content-Type: application/octet-stream\nContent-Disposition: "
	banned := refused("attachment.banned")
	behind := func(fields, boundary string) []byte {
		return mail(mixed(`boundary="`+boundary+`"`) + "\n--" + boundary + "\n" + fields + "--" + boundary + "--\n")
	}
	return []Case{
		// Thunderbird, mutt, GMime and Python accept every type that begins like a multipart.
		// Thunderbird also ignores a question mark before it.
		{35, "type, equals sign", typed("Content-Type: multipart/mixed=; boundary=b"), found()},
		{35, "type, equals sign inside", typed("Content-Type: multipart/mi=xed; boundary=b"), found()},
		{35, "type, question mark", typed("Content-Type: ?multipart/mixed; boundary=b"), found()},
		{35, "type, words before it", typed("Content-Type: =?utf-8?Q?multipart/mixed; boundary=b"), found()},
		{35, "type, encoded word", typed("Content-Type: =?utf-8?B?" + b64("multipart/mixed") + "?=; boundary=b"), found()},
		{35, "type, brackets", typed("Content-Type: <multipart/mixed>; boundary=b"), found()},
		{35, "type, at sign", typed("Content-Type: multipart/@; boundary=b"), found()},
		{35, "type, quote", typed(`Content-Type: multipart/mixed"; boundary=b`), found()},
		{35, "type, quote inside", typed(`Content-Type: multi"part/mixed; boundary=b`), found()},
		{35, "type of a message", mail(mixed("boundary=b") + "\n" + between("b", text, "Content-Type: ?message/rfc822=\n\n"+is64+coded())), found()},

		// Thunderbird removes all white space before a colon, line ends included.
		{35, "name folded", typed("Content-Type\n : multipart/mixed; boundary=b"), found()},
		{35, "name folded twice", typed("Content-Type \n \t\n\t: multipart/mixed; boundary=b"), found()},
		{35, "name folded, form feed", typed("Content-Type\n \t\f: multipart/mixed; boundary=b"), found()},
		{35, "name folded, NUL before a colon", typed("Content-Type\n \x00\t: multipart/mixed; boundary=b"), found()},
		{35, "name folded, NUL before the blanks", typed("Content-Type \n\x00 \t\n\t: multipart/mixed; boundary=b"), found()},
		{35, "blank and NUL before a colon", typed("Content-Type \x00: multipart/mixed; boundary=b"), found()},
		{35, "name folded, of an encoding", mail("Content-Transfer-Encoding\n\t:base64\n" + coded()), found()},
		{35, "name folded, of a disposition", named("Content-Type: application/octet-stream\nContent-Disposition\n : attachment; filename=run.js"), banned},

		// Thunderbird and mutt look for the first semicolon, whatever precedes it.
		{35, "quote in the disposition", named(attachment + `attach"ment; filename="run.js"`), banned},
		{35, "quote before the disposition", named(attachment + `"attachment; filename=run.js`), banned},
		{35, "quote before another parameter", named(attachment + `attachment; "x=y; filename="run.js"`), banned},
		{35, "quote around a parameter", named(attachment + `attachment; x="; filename=run.js; y="`), banned},
		{35, "comment around a parameter", named(attachment + `attachment (; filename=run.js; )`), banned},
		{35, "quote before the boundary", typed(`Content-Type: multipart/mixed"; boundary="b"`), found()},
		{35, "quote around the boundary", typed(`Content-Type: multipart/mixed; x="; boundary=b; y="`), found()},
		{35, "quote that opens a boundary and belongs to it", inside(`Content-Type: multipart/mixed; boundary="b`+"\n", `"b`), found()},
		{35, "blank in a parameter's name", named(attachment + "attachment; filename\n *=utf-8''run.js"), banned},
		{35, "quote before a name in the type", named(`Content-Type: application/octet"-stream; name="run.js"`), banned},

		// mutt and Go's packages do not look for boundary lines in a header.
		{35, "outer boundary in a header", behind(mixed("boundary=in")+"--out:1\n\n"+between("in", eicarPart()), "out:1"), found()},
		{35, "outer boundary in the header of a file", behind("Content-Type: application/octet-stream\n"+is64+"--out:1\n"+coded(), "out:1"), found()},

		// Python skips a malformed line at the top, and ends the header at the next one.
		{35, "malformed lines at the top and after the fields", raw(" X: y\n" + envelope + is64 + ")\n" + lines64(EICAR())), found()},
		{35, "message of an unknown kind", mail(mixed("boundary=b") + "\n" + between("b", "Content-Type: message/rfc\n\n"+is64+coded())), found()},

		// GMime and Python decode encoded words in this field.
		{35, "encoding, base64 word", coding("=?UTF-8?B?" + b64("base64") + "?="), found()},
		{35, "encoding, Q word", coding("=?UTF-8?Q?b=61se64?="), found()},
		{35, "encoding, percent", coding("b%61se64"), found()},
		{35, "encoding, quote inside", coding(`ba"se64`), found()},

		// Thunderbird ignores every NUL.
		{35, "NUL before a boundary", nulBoundary("\x00--b"), found()},
		{35, "NULs before a boundary", nulBoundary(strings.Repeat("\x00", 100) + "--b"), found()},
		{35, "NUL between the hyphens", nulBoundary("-\x00-b"), found()},
		{35, "NUL after the hyphens", nulBoundary("--\x00b"), found()},
		{35, "CR CR LF for an empty line", mail(is64 + "no field\n\r" + coded()), found()},
		{35, "NUL for an empty line", mail(mixed("boundary=b") + "\n--b\nno field\n" + is64 + "\x00" + coded() + "--b--\n"), found()},
		{35, "CR for a blank that folds", named(attachment + "attachment;\n\rfilename=run.js"), banned},
		{35, "NUL before a blank that folds", named(attachment + "attachment;\n\x00 filename=run.js"), banned},
		{35, "NUL in a parameter's name", named(attachment + "attachment; file\x00name=run.js"), banned},
		{35, "NUL in a field's name", named("Content-Type: application/octet-stream\nContent-Dispo\x00sition: attachment; filename=run.js"), banned},
		{35, "NUL in a name", named(attachment + "attachment; filename=run.j\x00s"), banned},
	}
}

// nulBoundary returns a message in which a file follows the given line.
func nulBoundary(line string) []byte {
	return mail(mixed("boundary=b") + "\n--b\n" + text + line + "\n" + eicarPart() + "--b--\n")
}
