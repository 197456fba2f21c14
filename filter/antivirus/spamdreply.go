package antivirus

import (
	"io"
	"regexp"
	"strconv"
	"strings"

	"sluice/policy"
)

// spamdReply is the longest reply, in octets: 64 KiB, the names of some 3,000 rules.
const spamdReply = 64 << 10

var (
	spamdStatus = regexp.MustCompile(`^SPAMD/([0-9]{1,3}\.[0-9]{1,3}) +([0-9]+)\b`)
	// spamdVerdict matches "True ; 7.0 / 5.0": whether it is spam, the score, the required score.
	spamdVerdict = regexp.MustCompile(`^(?i:(true|yes)|false|no) *; *(-?[0-9]{1,15}(?:\.[0-9]+)?) */ *-?[0-9.]+$`)
)

// A spamdAnswer is spamd's reply to SYMBOLS.
type spamdAnswer struct {
	spam  bool
	score float64
	rules []string // of SpamAssassin
}

// readSpamdStatus reads the first line of a reply, and returns the version of the protocol.
func readSpamdStatus(c *connection) (version string, err error) {
	c.room = spamdReply
	line, err := c.until('\n')
	if err != nil {
		return "", err
	}
	status := spamdStatus.FindSubmatch(line)
	switch {
	case status == nil:
		return "", errGarbled
	case string(status[2]) != "0":
		return "", errRefused
	}
	return string(status[1]), nil
}

// readSpamd reads a reply. One without a verdict gives errGarbled.
func readSpamd(c *connection) (*spamdAnswer, error) {
	if _, err := readSpamdStatus(c); err != nil {
		return nil, err
	}
	var verdict []string
	length := int64(-1)
	for {
		line, err := c.until('\n')
		if err != nil {
			return nil, err
		}
		text := strings.TrimSpace(string(line))
		if text == "" {
			break
		}
		name, value, _ := strings.Cut(text, ":")
		switch value = strings.TrimSpace(value); strings.ToLower(name) {
		case "spam":
			verdict = spamdVerdict.FindStringSubmatch(value)
		case "content-length":
			if length, err = strconv.ParseInt(value, 10, 32); err != nil || length < 0 {
				return nil, errGarbled
			}
		}
	}
	if verdict == nil {
		return nil, errGarbled
	}
	a := &spamdAnswer{spam: verdict[1] != ""}
	a.score, _ = strconv.ParseFloat(verdict[2], 64) // the pattern allows only numbers
	var err error
	a.rules, err = readSpamdRules(c.in, length)
	return a, err
}

// readSpamdRules reads the names in a reply's body of this length; -1: up to the end.
func readSpamdRules(in io.Reader, length int64) (names []string, err error) {
	if length >= 0 {
		in = io.LimitReader(in, length)
	}
	body, err := io.ReadAll(in)
	if err == nil && int64(len(body)) < length {
		err = io.ErrUnexpectedEOF
	}
	for name := range strings.FieldsFuncSeq(string(body), func(c rune) bool { return c == ',' || c <= ' ' }) {
		names = append(names, sanitise([]byte(name)))
	}
	return names, err
}

// advice returns the advice in the answer. factor converts SpamAssassin's scores to ours.
func (a *spamdAnswer) advice(factor float64) *advice {
	score := SpamdRules.Finding(ruleSpamdScore, listed(a.rules))
	score.Score = a.score * factor
	o := &advice{word: "ham", detail: listed(append([]string{points(a.score)}, a.rules...)), findings: []policy.Finding{score}}
	o.noteTests(a.rules)
	if a.spam {
		f := SpamdRules.Finding(ruleSpamdSpam, "")
		f.Class = policy.Sender // an allow list overrides spamd's judgement
		o.word, o.findings = "spam", append(o.findings, f)
	}
	return o
}
