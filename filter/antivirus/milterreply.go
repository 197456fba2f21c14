package antivirus

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	protocol "github.com/d--j/go-milter"

	"sluice/policy"
)

// Names in findings for changes that advisers may ask for and that are not made.
const (
	changeBody       = "body"
	changeSender     = "sender"
	changeRecipients = "recipients"
)

// judged records an answer for the whole message. when names the command that was answered.
func (t *milterTalk) judged(a *protocol.Action, when string) {
	f, word := milterFinding(a)
	if f.Rule == "" {
		return
	}
	t.advice.word, t.advice.detail = word, "at "+when
	f.Detail = t.advice.detail
	t.advice.words = append(t.advice.words, f.Text)
	t.advice.findings = append(t.advice.findings, f)
}

// refused records that the milter refuses one recipient.
func (t *milterTalk) refused(recipient int, a *protocol.Action) {
	f, word := milterFinding(a)
	f.Detail = "at RCPT"
	t.advice.word, t.advice.detail = word, f.Detail
	if t.advice.about == nil {
		t.advice.about = make(map[int]policy.Finding)
	}
	t.advice.about[recipient] = f
}

// milterFinding returns the finding for an answer, and the log's word for it. Both are empty if the
// milter does not object.
func milterFinding(a *protocol.Action) (f policy.Finding, word string) {
	switch a.Type {
	case protocol.ActionReject:
		word = "reject"
	case protocol.ActionTempFail:
		word = "tempfail"
	case protocol.ActionDiscard:
		word = "discard"
	case protocol.ActionRejectWithCode:
		word = "tempfail"
		if a.SMTPCode >= 500 {
			word = "reject"
		}
	default:
		return f, ""
	}
	f = MilterRules.Finding("milter."+word, "")
	if a.Type == protocol.ActionRejectWithCode {
		f.Enhanced, f.Text = milterWords(a.SMTPReply)
	}
	return f, word
}

// replyStart matches the codes at the start of a reply line (RFC 5321 section 4.2, RFC 2034 section
// 4).
var replyStart = regexp.MustCompile(`^[45][0-9][0-9](?:[ -](?:([45]\.[0-9]{1,3}\.[0-9]{1,3})(?: |$))?|$)`)

// milterWords returns the enhanced status code of a reply, or "" if it has none, and its text.
func milterWords(reply string) (enhanced, text string) {
	var words []string
	for line := range strings.Lines(reply) {
		line = strings.TrimRight(line, "\r\n")
		if start := replyStart.FindStringSubmatch(line); start != nil {
			if enhanced == "" {
				enhanced = start[1]
			}
			line = line[len(start[0]):]
		}
		words = append(words, line)
	}
	// Milters write "%%" for "%", which begins a macro in Sendmail.
	return enhanced, replyText(strings.ReplaceAll(strings.Join(words, " "), "%%", "%"))
}

// maxReplyText bounds an adviser's text for the sender, in octets: 200, which leaves room in
// a line of 512 (RFC 5321 section 4.5.3.1.5).
const maxReplyText = 200

// replyText makes an adviser's text safe for a reply: one line of ASCII.
func replyText(text string) string {
	text = strings.Map(func(c rune) rune {
		if c < ' ' || c > '~' {
			return ' '
		}
		return c
	}, text)
	text = strings.Join(strings.Fields(text), " ")
	return text[:min(len(text), maxReplyText)]
}

// markFields are the fields with which advisers mark spam. They are not added, because policy
// decides whether the message is tagged, and a tagged message has these fields anyway.
var markFields = []string{"x-spam-flag", "x-spam"}

// change records a change that the milter asks for at the end. Only header fields are added. If the
// milter wants to change a field, the new one is added above the original.
func (t *milterTalk) change(c *protocol.ModifyAction) {
	o := t.advice
	switch c.Type {
	case protocol.ActionAddHeader, protocol.ActionInsertHeader, protocol.ActionChangeHeader:
		if strings.EqualFold(c.HeaderName, "X-Spamd-Result") {
			o.symbols = append(o.symbols, readSymbols(c.HeaderValue)...)
		}
		marks := slices.Contains(markFields, strings.ToLower(c.HeaderName))
		switch {
		case c.HeaderValue == "": // to delete the field, but fields of the sender stay
		case marks && strings.HasPrefix(strings.ToLower(strings.TrimSpace(c.HeaderValue)), "yes"):
			f := MilterRules.Finding(ruleMilterSpam, "")
			f.Class = policy.Sender
			o.findings = append(o.findings, f)
		case !marks:
			o.fields = append(o.fields, headerField{c.HeaderName, c.HeaderValue})
		}
	case protocol.ActionQuarantine:
		o.word = "quarantine"
		o.words = append(o.words, c.Reason)
		o.findings = append(o.findings, MilterRules.Finding(ruleMilterQuarantine, ""))
	case protocol.ActionChangeFrom:
		o.changes = append(o.changes, changeSender)
	case protocol.ActionAddRcpt, protocol.ActionDelRcpt:
		o.changes = append(o.changes, changeRecipients)
	}
}

// How milters write scores into header fields: "Yes, score=7.3 required=5.0 tests=A,B" like
// SpamAssassin, or "7.3".
var (
	scoreInStatus = regexp.MustCompile(`\b(?:score|hits)=(-?[0-9]+(?:\.[0-9]+)?)`)
	testsInStatus = regexp.MustCompile(`\btests=([A-Za-z0-9_]+(?:,\s*[A-Za-z0-9_]+)*)`)
	scoreAlone    = regexp.MustCompile(`^\s*(-?[0-9]+(?:\.[0-9]+)?)`)
)

// score adds a finding with the score in the milter's header fields, if any, multiplied by factor.
func (t *milterTalk) score(factor float64) {
	score, tests := "", ""
	for _, f := range t.advice.fields {
		var found []string
		switch strings.ToLower(f.name) {
		case "x-spam-status":
			found = scoreInStatus.FindStringSubmatch(f.value)
			if m := testsInStatus.FindStringSubmatch(f.value); m != nil {
				tests = m[1]
			}
		case "x-spam-score":
			found = scoreAlone.FindStringSubmatch(f.value)
		}
		if found != nil && score == "" {
			score = found[1]
		}
	}
	n, err := strconv.ParseFloat(score, 64)
	if err != nil {
		return
	}
	names := strings.FieldsFunc(tests, func(c rune) bool { return c == ',' || c <= ' ' })
	names = slices.DeleteFunc(names, func(name string) bool { return name == "none" })
	t.advice.noteTests(names)
	f := MilterRules.Finding(ruleMilterScore, listed(names))
	f.Score = n * factor
	t.advice.findings = append(t.advice.findings, f)
	t.advice.detail = strings.TrimSpace(t.advice.detail + " " + listed(append([]string{points(n)}, names...)))
}
