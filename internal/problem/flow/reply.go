package flow

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"sluice/internal/mail/bounce"
	"sluice/stream"
	"sluice/stream/wire"
)

// Failures show trouble when their weights add up to enough. A server may have a filter of its own, which rightly refuses
// several messages in a row on a quiet night. So it takes 3 messages with a plain fault, 6 that are refused by some policy,
// or 12 that are called spam.
const (
	enoughWeight = 12
	plainWeight  = 4
	policyWeight = 2
	filterWeight = 1
)

var (
	replyForm    = regexp.MustCompile(`^(\d{3})(?: ([245]\.\d{1,3}\.\d{1,3})\b)? ?(.*)`)
	aboutFilter  = regexp.MustCompile(`(?i)spam|virus|malware|infected|gr[ae]y-?list`)
	aboutMailbox = regexp.MustCompile(`(?i)quota|mailbox (is )?full|recipient address rejected`)
)

func parseReply(line string) wire.Reply {
	parts := replyForm.FindStringSubmatch(line)
	if parts == nil {
		return wire.Reply{}
	}
	code, _ := strconv.Atoi(parts[1]) // three digits
	return wire.Reply{Code: code, Enhanced: parts[2], Text: parts[3]}
}

// cutText returns the codes of a reply. A rule stays as it is.
func cutText(line string) string {
	if r := parseReply(line); r.Code != 0 {
		return bounce.FormatReply(wire.Reply{Code: r.Code, Enhanced: r.Enhanced})
	}
	return line
}

// readReply returns what a server's refusal says about the flow of mail: nothing, if the recipient is unknown or has to
// come separately.
func readReply(r *stream.Record, to *stream.RecordRecipient) failure {
	if to.Unknown {
		return failure{}
	}
	line := cmp.Or(to.Reply, r.Reply)
	if line == "" {
		line = findOwnReply(r)
	}
	reply := parseReply(line)
	_, detail, _ := strings.Cut(reply.Enhanced, ".")
	if detail == "1.1" || detail == "5.3" || bounce.IsNoMailbox(reply, bounce.AtEnd) || bounce.IsNoMailbox(wire.Reply{Code: 550, Text: reply.Text}, bounce.AtEnd) {
		return failure{}
	}
	names := []string{r.Helo, r.From.Local()}
	for _, one := range r.Recipients {
		names = append(names, one.To.Local())
	}
	f := failure{reply: QuoteReply(line, names...), weight: plainWeight, isFinal: r.Verdict == stream.RefusedByServer}
	subject, _, _ := strings.Cut(detail, ".")
	text := wire.WithoutAddresses(reply.Text)
	f.isOfOne = subject == "2" || aboutMailbox.MatchString(text)
	switch {
	case aboutFilter.MatchString(text):
		f.weight = filterWeight
	case subject != "2" && (f.isFinal || subject == "1" || subject == "7"):
		f.weight = policyWeight
	}
	return f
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
