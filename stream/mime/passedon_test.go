package mime

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// foldedAfter returns a line in which PAD is stretched, so that Postfix folds it between before and after.
func foldedAfter(before, after string) string {
	return strings.Replace(before, "PAD", strings.Repeat("a", 998+len("PAD")-len(before)), 1) + after
}

func numbered(format string, n int) (text string) {
	for i := range n {
		text += fmt.Sprintf(format, i)
	}
	return text
}

func (s *told) hasName(name string) bool {
	return slices.ContainsFunc(s.parts, func(p *toldPart) bool {
		return slices.ContainsFunc(p.Names, func(n string) bool { return strings.TrimSpace(n) == name })
	})
}

func (s *told) isExhausted() bool {
	return slices.ContainsFunc(s.defects, func(d Defect) bool { return d.Class == Exhausted })
}

// A name is judged in each form that a server or a mail program makes of it, and is no reason to refuse the message.
func TestNamesThatOthersRead(t *testing.T) {
	for parameters, want := range map[string]bool{
		foldedAfter("Content-Disposition: a; p=PAD; filename=x.exe", ".txt")[len("Content-Disposition: a;"):]: true,
		" \x00 p=\"\n filename=x.exe\x00\"":                              true,
		" filename=\"=\x00utf-8?q?x=2Eexe?=\"":                           true,
		" filename=\"x.exe" + strings.Repeat(" ", 2000) + ".txt\"":       true,
		" filename*0=x.exe; filename*1 =.txt":                            true,
		" filename*0=x.exe; filename*1=.txt'":                            true,
		" filename*0=x.exe; filename*1=":                                 true,
		" filename*0=x.exe filename*1=.txt":                              true,
		" filename*0=x.exe(; filename*1=.txt":                            true,
		" filename*0=x.; filename*1 =a; filename*2=exe":                  true,
		" filename=x.; filename*1=exe":                                   true,
		" filename*0=x.; filename*1=a'b'exe":                             true,
		" filename=x.exe=.txt":                                           true,
		" filename=x.exe*.txt":                                           true,
		" filename*=utf-8''(a) x%2Eexe'.txt":                             true,
		" =?utf-8?q?(?=; (a) filename=x.exe(\\)).txt":                    true,
		" filename*1*=x.exe; filename*2=.txt":                            true,
		" filename*0\x1c=x.exe":                                          true,
		" filename\u00a0*0=x.exe; filename*1=.txt":                       true,
		" filename*0*=a; filename*1*=x.exe; filename*2=.txt":             true,
		" filename\x1c=x.; filename*1=exe].txt":                          true,
		" filename=\"=?" + strings.Repeat("a", 200) + "?q?x=2Eexe?=\"":   true,
		" filename*0=x.exe=?utf-8?q?\"?=@[\"]; filename*1=.txt":          true,
		" filename*0=x.exe; filename*1=.txt":                             false,
		" filename*0=\"x.exe\";\n\tfilename*1=\".txt\"":                  false,
		" filename*0*=utf-8''x.exe; filename*1*=%2Etxt (a comment)":      false,
		" filename=\"x.exe=.txt\"":                                       false,
		" filename*=utf-8''" + strings.Repeat("%E8%AD%B0", 250) + ".txt": false,
	} {
		s := readCuts(t, []byte(crlf("Content-Disposition: a;"+parameters+"\n\nx\n")))
		if s.hasName("x.exe") != want || s.isExhausted() {
			t.Errorf("%.80q: names %.80q; %s", parameters, s.parts[1].Names, s.rules())
		}
	}
}

func TestFieldsThatCannotBeJudged(t *testing.T) {
	const multipart, attached = "Content-Type: multipart/mixed; boundary=b", "Content-Type: message/rfc822\n\n"
	long := " (" + strings.Repeat("a", 1000) + ")"
	for _, c := range []struct{ name, header, rule string }{
		{"a long From", "From: a@x.test" + long, RuleLine},
		{"a NUL in From", "From: a@x.test\x00", RuleLine},
		{"a long encoding", "Content-Transfer-Encoding: 7bit" + long, RuleLine},
		{"a long multipart", multipart + long, RuleLine},
		{"a multipart behind NULs", "Content-Type: \x00text/plain; p=\"\n multipart/mixed; boundary=b\x00\"", RuleLine},
		{"an attached one", attached + multipart + long, RuleLine},
		{"a large field", "Content-Disposition: a;" + strings.Repeat("\n (a)", 20_000), RuleLost},
		{"many fields", strings.Repeat("Content-Type: text/plain\n", 2200) + "Content-Name: x.exe", RuleLost},
		{"many names", numbered("Content-Name: a%d.txt\n", readingsKept) + "Content-Name: x.exe", RuleLost},
		{"many boundaries", numbered(multipart+"%d\n", readingsKept) + multipart, RuleLost},
		{"many parameters", "Content-Disposition: a" + strings.Repeat(";\n name=a", DefaultParams) + "; filename=x.exe", RuleLost},
		{"a colon far along a line", "Content-Name" + strings.Repeat(" ", 3000) + ": x.exe", RuleLost},
		{"many long lines", strings.Repeat("Content-Name: a"+long+"\n", 300) + "A: b", RuleLost},

		{"another long field", "References:" + long + "\x00", ""},
		{"many semicolons", "Content-Type: text/plain" + strings.Repeat(";", 300), ""},
		{"a long type", "Content-Type: text/plain" + long, ""},
		{"a multipart's long name", multipart + "\nContent-Disposition: inline" + long, ""},
		{"a From of many short lines", "From: a@x.test" + strings.Repeat("\n (a)", 500), ""},
		{"a From behind many fields", strings.Repeat("A: b\n", 3000) + "From: a@x.test", ""},
		{"an attached message's From", attached + "From: a@x.test" + long + "\n" + multipart, ""},
		{"text like a multipart", "\n" + multipart + long, ""},
		{"text like a From", "\nFrom: the committee" + long, ""},
	} {
		got := ""
		for _, d := range read(new(Parser), []byte(crlf(c.header+"\n\n--b\n\nx\n--b--\n"))).defects {
			if d.Class == Exhausted && d.Rule != RuleViews {
				got = d.Rule
			}
		}
		if got != c.rule {
			t.Errorf("%s: %q, want %q", c.name, got, c.rule)
		}
	}
}

// Dovecot and Python end a boundary that lacks its quotes at the first octet that needs them.
func TestCutBoundary(t *testing.T) {
	const header = "Content-Type: multipart/mixed; boundary=in=side\n\n--in=side\n\nx\n"
	if s := readCuts(t, []byte(crlf(header+"--in\n\ntext\n--inx\nno field\nContent-Name: x.exe\n\nx\n--in=side--\n"))); !s.hasName("x.exe") {
		t.Errorf("the file is not found: %q", s.events)
	}
	if s := read(new(Parser), []byte(crlf(strings.ReplaceAll(header, "in=", "in\u00a0=")+"--in\nContent-Name: x.exe\n\nx\n"))); !s.hasName("x.exe") {
		t.Errorf("the file is not found if the cut boundary ends in white space: %q", s.events)
	}
	pasted := strings.Repeat("--in Original Message\nContent-Type: text/plain\n\ntext\n", 20)
	if s := readCuts(t, []byte(crlf(header+pasted+"--in=side--\n"))); len(s.defects) > 0 {
		t.Errorf("pasted messages: %s", s.rules())
	}
	rules := strings.Repeat("--in------\nSubject: text\n", 20) + strings.Repeat("--in------\n\n", 2000)
	if s := read(new(Parser), []byte(crlf(header+rules+"--in=side\n\nx\n--in=side--\n--in------\nfooter\n"))); len(s.defects) > 0 || len(s.parts) != 5 {
		t.Errorf("good mail has %d parts; %s", len(s.parts), s.rules())
	}
}
