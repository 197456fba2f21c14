package console

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"sluice/internal/filter/catalog"
	"sluice/internal/mail/bounce"
	"sluice/internal/parse/banlist"
	"sluice/internal/tenant/factor"
	"sluice/internal/tenant/routing"
	"sluice/internal/tenant/ruleset"
	"sluice/internal/tenant/tenure"
	"sluice/internal/ui/backend"
	"sluice/internal/ui/language"
	"sluice/internal/ui/lesson"
	"sluice/policy"
	"sluice/quarantine"
	"sluice/settings"
	"sluice/stream/wire"
	"sluice/tracking"
)

// because returns the reason for an outcome, worded to follow "because", or "" if there is none.
func because(o *tracking.Outcome) string {
	switch o.Verdict {
	case "delivered":
		if !o.Tagged {
			return ""
		}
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
	return explainVerdict(o, o.Rule)
}

// Headline says what happened to the message.
func (s *story) Headline() string {
	o := s.Outcome
	word := map[tracking.Ending]string{
		tracking.Delivered: "Delivered", tracking.Marked: "Delivered with a mark", tracking.Held: "Held",
		tracking.Waiting: "Not yet delivered", tracking.Refused: "Refused",
	}[s.Ending]
	switch why := because(o); {
	case o.Verdict == "diverted":
		return "Delivered to another server"
	case s.retry != "":
		return "Deferred at first"
	case s.isDrained():
		return "Delivered later: " + why
	case o.Verdict == spooled:
		return "Kept for later: " + why
	case o.Verdict == "discarded":
		return "Deleted: " + why
	case o.Threshold > 0 && s.Ending == tracking.Refused && !s.Phishing:
		return "Refused: it looked too much like spam"
	case why != "":
		return word + ": " + why
	}
	return word
}

// Flow returns the class of the page's picture, which has a gate only if one has stopped the message.
func (s *story) Flow() string {
	if s.Ending == tracking.Delivered || s.Ending == tracking.Marked {
		return "through"
	}
	return string(s.Ending)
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
	switch s.Ending {
	case tracking.Delivered, tracking.Marked:
		return "The mail server has accepted it. If it is not in the inbox, look in the spam folder."
	case tracking.Held:
		return "It will be delivered if somebody wants it."
	case tracking.Waiting:
		return "Its sender’s server will try again by itself, mostly within half an hour."
	}
	if s.Outcome.Verdict == "discarded" {
		return "Its sender was not told."
	}
	return "Its sender was told."
}

// answerFor returns a text that staff can send to the sender. remedied: staff can allow the sender.
func (c *Console) answerFor(o *tracking.Outcome, remedied bool) string {
	return c.answerIn(language.English, o, remedied)
}

func (c *Console) answerIn(l *language.Language, o *tracking.Outcome, remedied bool) string {
	t := c.tenant(o.Tenant)
	when := dateWithZone(l, o.Time.In(cmp.Or(t.Zone, time.UTC)))
	var text string
	switch end := o.Ending(); {
	case end == tracking.Delivered || end == tracking.Marked:
		text = l.Text("your message of {1}, has arrived at our mail server.", when)
	case o.Verdict == spooled:
		text = l.Text("your message of {1}, has arrived here while our mail server was down, and is delivered when that is back. You need not do anything.", when)
	case end == tracking.Held:
		text = l.Text("your message of {1}, is held by our mail filter until its recipient has looked at it. You need not do anything.", when)
	case end == tracking.Waiting:
		text = l.Text("your message of {1}, is still on its way. Your mail server will try again by itself. You need not do anything.", when)
	case remedied:
		text = l.Text("our mail filter refused your message of {1}, by mistake. We have allowed your address. Please send the message again.", when)
	default:
		why, helps := tellSender(o)
		text = l.Join(l.Text("your message of {1}, was not accepted.", when), l.Text(why))
		for _, h := range helps {
			text += "\n\n" + l.Text(h.Do+". "+h.How)
		}
	}
	return l.Text("Hello,") + "\n\n" + text + "\n\n" + l.Text("Kind regards") + "\n" + cmp.Or(c.brandOf(policy.TenantOwner+o.Tenant).Name, titleOf(t))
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
	if documentName.MatchString(file) || catalog.Find(o.Rule).Has(catalog.AboutDocument) || file == "" && o.Rule != fileTypeRule {
		return e
	}
	helps := slices.DeleteFunc(slices.Clone(e.Helps), func(h tracking.Help) bool { return h == tracking.Help(catalog.AsPDF) })
	if len(helps) == 0 && len(e.Helps) > 0 {
		helps = []tracking.Help{tracking.SendLink}
	}
	e.Helps = helps
	return e
}

// A note is shown at the top of a page and says what has just happened.
type note struct {
	Class      string // "bad", "soon", "waiting" or "refused"; "": success
	Head, Text string
	Undo       *undoing // the change of lists that undoes it; nil: it cannot be undone
}

// An undoing reverses a change of lists.
type undoing struct {
	Owner       string
	Add, Remove listing
}

// saved returns the note for a change. It adds a warning if there is no store to keep the change.
func (c *Console) saved(q *call, n note) *note {
	switch {
	case c.Site.Durable():
	case q.who.all:
		n.Text = strings.TrimSpace(n.Text + " This lasts until all pods have stopped. To keep it longer, name a folder or a bucket under stores.")
	default:
		n.Text = strings.TrimSpace(n.Text + " This lasts until the mail filter is restarted.")
	}
	return &n
}

// noteOfLists describes a change of an owner's lists.
func noteOfLists(owner string, add, remove listing) note {
	mailFrom := func(entries []string) string {
		if len(entries) == 1 {
			return "Mail from " + plain(entries[0])
		}
		return "Mail from " + strconv.Itoa(len(entries)) + " senders"
	}
	n := note{Head: "Saved", Undo: &undoing{owner, remove, add}}
	switch {
	case len(add.Allow) > 0:
		n.Text = mailFrom(add.Allow) + " is now accepted."
	case len(add.Block) > 0:
		n.Text = mailFrom(add.Block) + " is now refused."
	case len(remove.Allow)+len(remove.Block) > 0:
		n.Text = mailFrom(append(remove.Allow, remove.Block...)) + " is now checked like all other mail."
	default:
		return note{Head: "Nothing to change", Text: "Write an address or a domain first."}
	}
	return n
}

// noteOfChosen describes what happened to held messages that somebody has selected.
// Of those that are done, delivered came from the vault.
func noteOfChosen(act string, done, delivered int, failed *failure) *note {
	n, messages := &note{}, countMessages(done)
	switch {
	case done == 0 && failed == nil:
		n.Head, n.Text = "Nothing is selected", "Tick the messages first."
	case done == 0:
		n.Class, n.Head = "bad", "That did not work"
	case act == "block":
		n.Head = messages + " deleted, and the senders blocked"
	case act == "spam":
		n.Head = messages + " reported as spam, and deleted"
	case act == "delete":
		n.Head = messages + " deleted"
	case delivered == done:
		n.Head = messages + " delivered"
	case delivered > 0:
		n.Head, n.Text = messages+" released", "Some are delivered. The others will arrive when their senders’ servers try again, mostly within half an hour."
	default:
		n.Head, n.Text = messages+" released", "They will arrive when their senders’ servers try again, mostly within half an hour."
	}
	switch {
	case failed == nil:
	case done == 0:
		n.Text = failed.Text
	default:
		n.Class, n.Text = "bad", strings.TrimSpace(n.Text+" As for the others: "+failed.Text)
	}
	return n
}

// A decided is a decision about a held message, and its result.
type decided struct {
	Answer  *quarantine.Answer `json:"-"` // nil: nothing yet
	Act     string             `json:"-"`
	stored  bool               // the message is in the vault
	stopped bool               // its sender seems to have given up
}

// IsRefused reports whether a message from the vault was to be delivered, and is still held.
func (d decided) IsRefused() bool {
	return d.Answer != nil && d.Answer.Failed
}

// Done returns the decision as a headline.
func (d decided) Done() string {
	switch a := d.Answer; {
	case d.Act == "delete" && a.Entry != "", d.Act == settings.Block:
		return "Its sender is blocked"
	case d.Act == settings.Allow:
		return "Its sender is allowed"
	case d.Act == "delete":
		return "The message is deleted"
	case a.Failed:
		return "The message was not delivered"
	case a.State == quarantine.Asked:
		return "You have asked for this message"
	case a.State == quarantine.Released && d.stored:
		return "The message is delivered"
	case a.State == quarantine.Released && d.stopped:
		return "Released, but it may never arrive"
	case a.State == quarantine.Released:
		return "The message is on its way"
	}
	return "Somebody has to forward it"
}

// Flow returns the ending that the picture on the page shows for the message.
func (d decided) Flow() tracking.Ending {
	switch a := d.Answer; {
	case a == nil || a.Failed || a.State == quarantine.Asked, d.Act == settings.Allow && a.State == quarantine.Waiting:
		return tracking.Held
	case d.Act == "delete":
		return tracking.Refused
	case a.State == quarantine.Released && !d.stopped:
		return tracking.Delivered
	}
	return tracking.Waiting
}

// kindWords describe changes by kind. %s is the name of what was changed.
var kindWords = map[string]struct {
	set     string
	removed string // "": as set
	values  bool   // the values before and after are shown as well
}{
	settings.Allow:        {"%s allowed", "%s no longer allowed", false},
	settings.Block:        {"%s blocked", "%s no longer blocked", false},
	banlist.Setting:       {"Banned", "No longer banned", false},
	ruleset.Rule:          {"Rule saved", "Rule removed", false},
	ruleset.Exception:     {"Exception saved", "Exception removed", false},
	ruleset.ProtectedName: {"Name protected", "Name no longer protected", false},
	routing.TLS:           {"TLS to the mail servers", "", true},
	routing.Domain:        {"Domain %s added", "Domain %s removed", false},
	settings.Threshold:    {"Points for %s", "", true},
	settings.Sensitivity:  {"How strict", "", true},
	settings.SubjectMark:  {"Mark in front of subjects", "", true},
	settings.Digest:       {"Digest", "", true},
	settings.Language:     {"Language", "", true},
	settings.Brand:        {"The brand’s %s set", "The brand’s %s reset", false},
	settings.OIDC:         {"Single sign-on changed", "", false},
	settings.Alias:        {"Alias %s", "Alias %s removed", true},
	settings.Servers:      {"Mail servers", "", true},
	settings.Admin:        {"%s is an admin", "%s is no longer an admin", false},
	settings.Helpdesk:     {"%s belongs to the helpdesk", "%s no longer belongs to the helpdesk", false},
	factor.Setting:        {"A second factor required of staff", "A second factor no longer required", false},
	factor.Kind:           {"Second factor set up", "Second factor removed", false},
	settings.Tenant:       {"Tenant added", "Tenant deleted", false},
	settings.Domain:       {"Domain added", "Domain removed", false},
	settings.Key:          {"The setting %s", "", true},
	settings.Spool:        {"Spool", "", true},
	settings.Token:        {"The token %s set", "The token %s revoked", false},
	settings.Client:       {"The client %s set", "The client %s removed", false},
	settings.DKIM:         {"The DKIM key %s set", "The DKIM key %s deleted", false},
	settings.Release:      {"A held message released", "", false},
	settings.Ask:          {"A held message asked for", "", false},
	settings.Delete:       {"A held message deleted", "A held message no longer deleted", false},
	settings.Read:         {"A message read", "", false},
	settings.Search:       {"Mail searched for “%s”", "", false},
	settings.Download:     {"A message downloaded", "", false},
	settings.Restore:      {"Restored: %s", "", false},
	settings.Erase:        {"All stored mail of %s erased", "", false},
	tenure.PassedOn:       {"Stored mail passed on: %s", "", false},
	settings.SignIn:       {"A sign-in link made for %s", "", false},
	settings.Resume:       {"The suspension of %s ended", "", false},
	lesson.Change:         {"Learning from stored mail: %s", "", false},
	settings.Mailboxes:    {"Mailboxes: %s", "", false},
	settings.Recipients:   {"Who says which recipients exist", "", true},
	settings.LDAP:         {"The settings of the directory changed", "", false},

	backend.ProtectionKind: {"Protection switched on", "Shadow mode as in the configuration file", false},
	backend.ForwardingKind: {"Forwarding allowed", "Forwarding as in the configuration file", false},
	backend.SummaryKind:    {"Weekly summary on", "Weekly summary off", false},
	backend.ChecklistKind:  {"Checklist: %s ticked off", "Checklist: %s open again", false},
	backend.LLMKind:        {"Language model turned off", "Language model as the operator has set it", false},
	backend.RejectionKind:  {"Copies of %s rejected", "Copies of %s no longer rejected", false},
	backend.AppealKind:     {"Operators asked to end a rejection", "Request to end a rejection declined or withdrawn", false},
}

// thresholdWords say what each threshold is for.
var thresholdWords = map[string]string{"tag": "tagging", "quarantine": "quarantining", "reject": "rejecting", "greylist": "greylisting"}

// Word describes the change.
func (c change) Word() string {
	k := kindWords[c.Kind]
	words := k.set
	if c.After == "" || c.Kind == backend.RejectionKind && c.After == backend.RejectionEnded {
		words = cmp.Or(k.removed, k.set)
	}
	if c.Kind == settings.Restore && c.MessagePath() != "" {
		return "A message restored"
	}
	if guards[c.Kind].access && c.Kind != backend.RejectionKind {
		return strings.ReplaceAll(words, "%s", plain(c.accessed()))
	}
	return strings.ReplaceAll(words, "%s", cmp.Or(thresholdWords[c.Name], plain(c.Name)))
}

// Values reports whether to show the values before and after.
func (c change) Values() bool {
	return kindWords[c.Kind].values && (c.Kind != settings.Alias || c.After != "")
}

// sensitivities are the choices for a mailbox.
var sensitivities = []sensitivity{
	{Value: "relaxed", Word: "Relaxed", Hint: "More mail is delivered, spam as well."},
	{Value: "normal", Word: "Normal", Hint: "The same as for everybody."},
	{Value: "strict", Word: "Strict", Hint: "More mail is held, wanted mail as well."},
}

// Headline names the ending with the largest increase under the other thresholds.
func (w *comparison) Headline() string {
	if len(w.Changed) == 0 {
		return "Nothing would have been different"
	}
	word, n := "", 0
	for _, e := range tracking.Endings {
		if more := w.sum(w.After, e) - w.sum(w.Before, e); more > n {
			word, n = nameEnding(e), more
		}
	}
	return strconv.Itoa(n) + " more would have been " + word
}

// ToDo says how many problems there are.
func (v *view) ToDo(p []Problem) string {
	switch len(p) {
	case 0:
		return "There is nothing to do."
	case 1:
		return "1 problem needs attention."
	}
	return strconv.Itoa(len(p)) + " problems need attention."
}
