package mail

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"sluice/console/internal/web"
	"sluice/internal/language"
	"sluice/mail/bounce"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/catalog"
	"sluice/tracking"
	"sluice/tracking/explain"
	"sluice/tracking/remedy"
)

// because returns the reason for an outcome, worded to follow "because", or "" if there is none.
func because(o *tracking.Outcome) string {
	switch o.Verdict {
	case "delivered":
		if !o.Tagged {
			return ""
		}
		parts := o.Split() // the transaction's rule may be that of a recipient without a tag
		o = parts[max(0, slices.IndexFunc(parts, func(part *tracking.Outcome) bool { return part.Tagged }))]
	case "refused_by_server":
		return "the mail server did not accept it"
	case "deferred_by_server":
		return "the mail server could not accept it just then"
	case spooled:
		return "the mail server was down"
	case "aborted":
		return "its sender’s server stopped halfway"
	case "taken", "diverted":
		return ""
	}
	return explain.Of(o, o.Rule).Why
}

// Headline says what happened to the message.
func (s *story) Headline() string {
	why := because(s.Outcome)
	switch {
	case len(s.Parts()) > 1:
		return joinHeadlines(s.TellParts())
	case why == "", s.isRetried():
		return s.nameEnding()
	case s.isTooMuchLikeSpam():
		why = "it looked too much like spam"
	}
	return s.nameEnding() + ": " + why
}

// isTooMuchLikeSpam reports whether the sum of its points has rejected a message, of which nobody needs a warning.
func (s *story) isTooMuchLikeSpam() bool {
	return s.Outcome.Threshold > 0 && s.Ending == tracking.Refused && s.Verdict != "discarded" && !s.Phishing
}

// isRetried reports whether the story is that of a deferral which another attempt has followed.
func (s *story) isRetried() bool { return s.RetryPath() != "" && s.Ending == tracking.Waiting }

// nameEnding returns Headline without the reason.
func (s *story) nameEnding() string {
	switch {
	case s.Verdict == "diverted":
		return "Delivered to another server"
	case s.isRetried():
		return "Deferred at first"
	case s.isDrained():
		return "Delivered later"
	case s.Verdict == spooled:
		return "Kept for later"
	case s.Verdict == "discarded":
		return "Deleted"
	}
	return map[tracking.Ending]string{
		tracking.Delivered: "Delivered", tracking.Marked: "Delivered with a mark", tracking.Held: "Held",
		tracking.Waiting: "Not yet delivered", tracking.Refused: "Refused",
	}[s.Ending]
}

// joinHeadlines returns the headline that all parts of a story share, or says that they differ.
func joinHeadlines(parts []*story) string {
	first := parts[0].Headline()
	for _, part := range parts[1:] {
		if part.Headline() != first {
			return "The result differs by recipient"
		}
	}
	return first
}

// ServerReply returns the reply of a mail server, or "" if Sluice's vault or its mailbox for reports stood in for one.
func (s *story) ServerReply() string {
	if server := s.Outcome.Server; server == "vault" || server == "reports" {
		return ""
	}
	return s.Reply
}

// Then says what the outcome means for the recipients.
func (s *story) Then() string {
	if then := s.thenAfterWaiting(); then != "" {
		return then
	}
	if s.Verdict == spooled {
		return "It was stored here, to be delivered as soon as the mail server takes it."
	}
	if s.IsOwn() && !s.hasArrived() {
		return "Nobody has received it."
	}
	switch findToldEnding(s.Outcome) {
	case tracking.Delivered, tracking.Marked:
		return "The mail server has accepted it. If it is not in the inbox, look in the spam folder."
	case tracking.Held:
		return "" // only the quarantine knows what has become of it
	case tracking.Waiting:
		return "Its sender’s server will try again by itself, mostly within half an hour."
	}
	if s.Outcome.Verdict == "discarded" {
		return "Its sender was not told."
	}
	return "Its sender was told."
}

// answerIn returns a text that staff can send to the sender. For each recipient for whom an allow entry would help, invite
// returns the words that ask for the message again, or "" to give the reason.
func (c *Pages) answerIn(l *language.Language, o *tracking.Outcome, k course, invite func(remedy.Case) string) string {
	var texts []string
	whom := map[string][]string{} // by text
	byPart := map[*tracking.Outcome]string{}
	invited := map[string]string{} // replaces the text of its part, by address
	when := web.DateWithZone(l, o.Time.In(cmp.Or(c.setup.Tenant(o.Tenant).Zone, time.UTC)))
	for n, to := range MessageOf(o).To {
		part := to.part
		// The vault's failed attempts are not the sender's concern.
		if last := k.later[o.To[n].Address].part; last != nil && (last.Arrival() == "" || last.Ending() == tracking.Delivered) {
			part = last
		}
		if byPart[part] == "" {
			byPart[part] = answerPart(l, part, when, "")
			for _, one := range c.listAllowable(part) {
				if invitation := invite(one); invitation != "" {
					invited[one.Recipient()] = answerPart(l, part, when, invitation)
				}
			}
		}
		text := cmp.Or(invited[o.To[n].Address], byPart[part])
		if whom[text] == nil {
			texts = append(texts, text)
		}
		whom[text] = append(whom[text], to.Address)
	}
	if len(texts) > 1 {
		for i, text := range texts {
			texts[i] = l.Text("To {1}", strings.Join(whom[text], ", ")) + "\n" + language.Capitalise(text)
		}
	}
	text := cmp.Or(strings.Join(texts, "\n\n"), answerPart(l, o, when, "")) // it may have no recipient
	return l.Text("Hello,") + "\n\n" + text + "\n\n" + l.Text("Kind regards") + "\n" + cmp.Or(c.setup.BrandOf(policy.TenantOwner+o.Tenant).Name, c.nameOrganisation(o))
}

// answerPart returns what the answer says about recipients who fared alike.
func answerPart(l *language.Language, o *tracking.Outcome, when, invitation string) string {
	var text string
	switch end := findToldEnding(o); {
	case end == tracking.Delivered || end == tracking.Marked:
		text = l.Text("your message of {1}, has arrived at our mail server.", when)
	case o.Verdict == spooled:
		text = l.Text("your message of {1}, has arrived here while our mail server was down, and is delivered when that is back. You need not do anything.", when)
	case end == tracking.Held:
		text = l.Text("your message of {1}, is held by our mail filter until its recipient has looked at it. You need not do anything.", when)
	case end == tracking.Waiting && o.Rule != "smtp.relay": // no retry helps against a wrong address
		text = l.Text("your message of {1}, is still on its way. Your mail server will try again by itself. You need not do anything.", when)
	case invitation != "":
		text = l.Text(invitation, when)
	default:
		why, helps := tellSender(o)
		text = l.Join(l.Text("your message of {1}, was not accepted.", when), l.Text(why))
		for _, h := range helps {
			text += "\n\n" + l.Text(h.Do+". "+h.How)
		}
	}
	return text
}

// isNoMailbox reports whether the server that has refused a message says that there is no such mailbox.
func isNoMailbox(o *tracking.Outcome) bool {
	at := bounce.AtRCPT
	if o.Size > 0 {
		at = bounce.AtEnd
	}
	visible := o.Enhanced != "" || o.Reply != "" // not if the transaction is another tenant's
	return visible && bounce.IsNoMailbox(wire.Reply{Code: o.Code, Enhanced: o.Enhanced, Text: o.Reply}, at)
}

// serverRefusals explain other refusals by a recipient's server, by status code (RFC 3463).
var serverRefusals = []struct {
	code, told string
	help       tracking.Help
}{
	{"5.2.2", "The mailbox is full.", tracking.Help{Do: "Send it again in some days", How: "Or tell the recipient in another way that the mailbox is full."}},
	{"5.2.3", "It is too large for this mailbox.", tracking.SendLink},
	{"5.3.4", "It is too large for the recipient’s mail server.", tracking.SendLink},
}

// tellSender explains to a message's sender why it was not delivered, and what he can do.
func tellSender(o *tracking.Outcome) (why string, helps []tracking.Help) {
	if o.Verdict == "refused_by_server" || o.Verdict == "deferred_by_server" {
		if isNoMailbox(o) {
			return "There is no such mailbox.", []tracking.Help{tracking.CheckAddress}
		}
		for _, r := range serverRefusals {
			if strings.HasPrefix(o.Enhanced, r.code) {
				return r.told, []tracking.Help{r.help}
			}
		}
		return "The recipient’s mail server did not accept it. The error message that you got contains its reason.", nil
	}
	if o.IsOutgoing() {
		return tellOwnSender(o)
	}
	e := explainFor(o)
	if o.Threshold > 0 {
		return strings.TrimSpace("It looked too much like spam. " + e.Told), e.Helps
	}
	return cmp.Or(e.Told, "A rule of the recipient’s organisation does not accept it."), e.Helps
}

// documentName matches the names of files that Word or Excel can save as a PDF.
var documentName = regexp.MustCompile(`(?i)\.(do[ct]|xl[st]|p[po][ts])[xmb]?$|\.(rtf|od[tsp]|csv|html?)$`)

// explainFor is tracking.Explain without the advice to send a PDF, unless the file is known to be a document.
func explainFor(o *tracking.Outcome) tracking.Explanation {
	e, file := tracking.Explain(o.Rule), ""
	if i := slices.IndexFunc(o.Findings, func(f tracking.Finding) bool { return f.Rule == o.Rule && f.File != "" }); i >= 0 {
		file = o.Findings[i].File
	}
	if documentName.MatchString(file) || catalog.Find(o.Rule).Has(catalog.AboutDocument) || file == "" && o.Rule != web.FileTypeRule {
		return e
	}
	helps := slices.DeleteFunc(slices.Clone(e.Helps), func(h tracking.Help) bool { return h == tracking.Help(catalog.AsPDF) })
	if len(helps) == 0 && len(e.Helps) > 0 {
		helps = []tracking.Help{tracking.SendLink}
	}
	e.Helps = helps
	return e
}

// answerLanguage returns the language of the text that staff can send to a sender.
func (v *view) answerLanguage() *language.Language {
	return cmp.Or(language.Named(v.Call.URL.Query().Get("answer")), language.Named(v.Language().Code)) // a sender gets no terms of staff
}

// An answerText is the text that staff can send to a sender.
type answerText struct {
	Code, Subject, Text string
	To                  string // "": the message has no sender
	Others              []web.LanguageLink
	IsWanted            bool // the reader has just chosen its language, or added a remedy
}

// answerTo returns the answer to a story's sender, in the language that the reader has chosen for it.
func (v *view) answerTo(s *story) answerText {
	l := v.answerLanguage()
	return answerText{
		Code: l.Code, Subject: l.Text("Your message"), Text: v.pages.answerIn(l, s.Outcome, s.course, v.chooseInvitation),
		To: s.Sender(), Others: v.LinkLanguages("answer", l), IsWanted: v.Asked("answer") != "" || s.Saved != nil,
	}
}
