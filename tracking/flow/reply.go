package flow

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"sluice/mail/bounce"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/stream"
)

var (
	replyForm    = regexp.MustCompile(`^(\d{3})(?: ([245]\.\d{1,3}\.\d{1,3})\b)? ?`)
	aboutMailbox = regexp.MustCompile(`(?i)quota|mailbox|user|recipient address`)
)

// A blame is what a refusal says of the mailbox.
type blame int

const (
	blamesOther   blame = iota
	blamesMailbox       // it is full or closed, or the words leave that open
	noMailbox
)

func parseReply(line string) wire.Reply {
	parts := replyForm.FindStringSubmatch(line)
	if parts == nil {
		return wire.Reply{}
	}
	code, _ := strconv.Atoi(parts[1]) // three digits
	return wire.Reply{Code: code, Enhanced: parts[2], Text: line[len(parts[0]):]}
}

// CutText returns the codes of a reply. A rule stays as it is.
func CutText(line string) string {
	if r := parseReply(line); r.Code != 0 {
		return bounce.FormatReply(wire.Reply{Code: r.Code, Enhanced: r.Enhanced})
	}
	return line
}

// readReply returns what a server's refusal says about the flow of mail: nothing, if the recipient has to come separately.
func readReply(r *stream.Record, to *stream.RecordRecipient) failure {
	said := cmp.Or(to.Reply, r.Reply)
	if r.Direction != policy.Outgoing && r.Upstream == "" { // the recipient's reply is ours
		said = r.Reply
	}
	line := said
	if said == "" {
		line = findOwnReply(r)
	}
	reply := parseReply(line)
	_, detail, _ := strings.Cut(reply.Enhanced, ".")
	if detail == "5.3" {
		return failure{}
	}
	f := failure{symptom: symptom{Stage: atData, Code: reply.Code, Enhanced: reply.Enhanced}, reply: line}
	if said == "" && reply.Class() == 4 || reply.Code == 421 {
		f.Stage = atConnect
	} else if r.Stage == "rcpt" || to.Code >= 400 {
		f.Stage = atRCPT
	}
	subject, _, _ := strings.Cut(detail, ".") // 2 is the mailbox, 3 the system, 4 the network (RFC 3463 section 2)
	f.IsFault = f.Stage == atConnect || reply.Class() == 4 && (subject == "3" || subject == "4")
	words := wire.Reply{Code: 550, Text: reply.Text} // some servers say it with the code of a policy
	switch {
	case f.IsFault:
	case to.Unknown, detail == "1.1", bounce.IsNoMailbox(reply, bounce.AtEnd), bounce.IsNoMailbox(words, bounce.AtEnd):
		f.blame, f.leastMailboxes = noMailbox, 2
	case subject == "2", aboutMailbox.MatchString(wire.WithoutAddresses(reply.Text)):
		f.blame, f.leastMailboxes = blamesMailbox, 2
	}
	return f
}

// QuoteFor is QuoteReply without the names in a record.
func QuoteFor(r *stream.Record, line string) string {
	names := []string{r.Helo, r.From.Local()}
	for _, one := range r.Recipients {
		names = append(names, one.To.Local())
	}
	return QuoteReply(line, names...)
}

// longestQuote is how much of a reply is quoted: 140 octets.
const longestQuote = 140

const omission = "…"

var (
	enclosed = regexp.MustCompile(`<[^>]*>?|"[^"]*"?|\[[^\]]*\]?|\([^)]*\)?|(^|\s)'[^']*'?|(?i:subject|file ?name)\b.*`)
	// plainWord matches a word of a sentence, but no address, host, path, number or id.
	plainWord = regexp.MustCompile(`^([A-Z]?[a-z]+|[A-Z]{1,8})([-'][A-Za-z]+)?[.,:;!]?$`)
)

// QuoteReply returns a server's reply for people who may not see the message. It keeps the codes and the plain words, and
// leaves out all that the server may have taken from the message, and these names.
func QuoteReply(line string, names ...string) string {
	reply := parseReply(strings.Join(strings.Fields(line), " "))
	var kept []string
	for _, word := range strings.Fields(enclosed.ReplaceAllString(reply.Text, " "+omission+" ")) {
		bare := strings.TrimRightFunc(word, unicode.IsPunct)
		if !plainWord.MatchString(word) || slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, bare) }) {
			word = omission
		}
		if word != omission || len(kept) > 0 && kept[len(kept)-1] != omission {
			kept = append(kept, word)
		}
	}
	reply.Text = strings.Join(kept, " ")
	return wire.OneLine(bounce.FormatReply(reply), longestQuote)
}
