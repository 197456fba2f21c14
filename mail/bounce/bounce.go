// Package bounce says whether a server's refusal means "no such mailbox". The suspension of senders, the
// defence against collecting addresses, the spool and the console all ask here.
//
// The status code decides where it is specific (RFC 3463). Many servers send none, or one that says nothing:
// then the reply code and a few English words decide. In doubt a refusal is about something else.
package bounce

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"sluice/mail/wire"
)

// A Stage is what a server has replied to.
type Stage int

const (
	AtRCPT Stage = iota
	AtEnd        // of data
)

var (
	// specificCodes say that there is no such mailbox or domain, or that the mailbox has moved or is closed.
	//
	// QUIRK: Exchange says 5.1.10, and Exchange Online 5.4.1.
	specificCodes = []string{"5.1.1", "5.1.2", "5.1.3", "5.1.6", "5.1.10", "5.2.1", "5.4.1"}
	// vagueCodes leave it open.
	//
	// QUIRK: Exim and qmail send none, Outlook.com says 5.5.0, and sendmail 5.3.0.
	vagueCodes = []string{"", "5.0.0", "5.1.0", "5.3.0", "5.5.0"}
	// mailboxCodes are the reply codes that RFC 5321 section 4.2.3 has for a mailbox that is not there.
	mailboxCodes = []int{550, 551, 553}
)

// These are looked for at the beginnings of words.
var (
	aboutSender = []string{"sender", "mail from", "return path"}
	aboutNobody = []string{
		"no such user", "no such mailbox", "no such recipient", "no mailbox", "unknown user", "unknown recipient", "user unknown",
		"recipient unknown", "user not found", "mailbox not found", "recipient not found", "invalid recipient", "user doesn t have",
	}
	aboutOther = []string{
		"full ", "quota", "storage", "size ", "too ", "limit", "spam", "virus", "listed", "black", "block", "banned", "rbl", "dnsbl",
		"reputation", "policy", "relay", "rcpthosts", "auth", "tls", "starttls", "encrypt", "spf", "dkim", "dmarc", "helo", "ehlo",
		"ptr ", "rdns", "reverse", "client", "ip ", "prohibit", "access denied",
	}
)

// IsNoMailbox reports whether a reply says that a recipient's mailbox does not exist. A refusal by policy
// (5.7.x), one of the client or the sender, and a full mailbox do not.
func IsNoMailbox(r wire.Reply, at Stage) bool {
	specific := slices.Contains(specificCodes, r.Enhanced)
	if r.Class() != 5 || !specific && !slices.Contains(vagueCodes, r.Enhanced) {
		return false
	}
	words := wordsOf(r.Text)
	has := func(some []string) bool {
		return slices.ContainsFunc(some, func(s string) bool { return strings.Contains(words, " "+s) })
	}
	switch {
	case has(aboutSender): // Postfix and Exim refuse a sender only at RCPT
		return false
	case specific, has(aboutNobody):
		return true
	}
	return at == AtRCPT && slices.Contains(mailboxCodes, r.Code) && !has(aboutOther)
}

// AcceptsDomain reports whether the reply to RCPT for a domain's postmaster shows that the server takes that domain's
// mail. "No such mailbox" does, as many domains have no postmaster, unless it speaks of relaying or of the domain.
func AcceptsDomain(r wire.Reply) bool {
	words := wordsOf(placeOfMailbox.ReplaceAllString(r.Text, ""))
	isAboutDomain := r.Enhanced == "5.1.2" || strings.Contains(words, " relay") || strings.Contains(words, " domain")
	return r.Class() == 2 || IsNoMailbox(r, AtRCPT) && !isAboutDomain
}

// placeOfMailbox matches words that only say where a mailbox is missing. That includes the names of hosts.
var placeOfMailbox = regexp.MustCompile(`(?i)relay recipient table|\b(in|at) this domain|\S+\.\w\S*`)

// wordsOf returns the words of a text in lower case, each between two spaces. It leaves out addresses, which
// the client has chosen.
func wordsOf(text string) string {
	kept := slices.DeleteFunc(strings.Fields(strings.ToLower(text)), func(s string) bool { return strings.Contains(s, "@") })
	words := strings.FieldsFunc(strings.Join(kept, " "), func(c rune) bool { return !unicode.IsLetter(c) })
	return " " + strings.Join(words, " ") + " "
}

// ForRecipients returns a server's refusal of MAIL as the reply to RCPT. If it could be taken for "no such
// mailbox" there, by us or by the client, its text says what it is about.
func ForRecipients(mail wire.Reply) wire.Reply {
	if IsNoMailbox(mail, AtRCPT) {
		mail.Text = strings.TrimSpace(mail.Text + " (in reply to MAIL FROM)")
	}
	return mail
}

// FormatReply returns a reply as one line, as records and problems quote it, or "" if there is none.
func FormatReply(r wire.Reply) string {
	if r.Code == 0 {
		return ""
	}
	return strings.Join(strings.Fields(strconv.Itoa(r.Code)+" "+r.Enhanced+" "+r.Text), " ")
}
