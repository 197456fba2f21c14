package headers

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"sluice/filter"
	"sluice/filter/sites"
	"sluice/internal/mail/dnsname"
	"sluice/policy"
)

// A rule is a row of the tables. find reports whether a message breaks the rule, with a detail that
// does not quote the message.
type rule struct {
	filter.Rule
	find func(*message) (detail string, hit bool)
}

// judge returns the rule's finding about a message, if there is one.
func (r *rule) judge(m *message) (f policy.Finding, hit bool) {
	m.excused = false
	detail, hit := r.find(m)
	if hit {
		f = r.Finding(nil)
		f.Detail = detail
	}
	return f, hit
}

// Limits for honest mail.
const (
	// mostHops is the largest number of servers that a message may have passed: 25. Forwarded
	// list mail has half of that.
	mostHops = 25
	// aheadMost is the most that a clock may be ahead: 1 day, to allow for a wrong time zone.
	aheadMost = 24 * time.Hour
	// behindMost is the greatest age of a message: 8 days. Servers try to deliver it for 5 (RFC
	// 5321 section 4.5.4.1), and a computer may be switched off for a few more.
	behindMost = 8 * 24 * time.Hour
)

// headerRules are checked in this order when the header has ended. The scores follow from the
// matches of each rule in public mail. README.md lists those in one corpus, which TestCorpus checks.
var headerRules = []rule{
	// Required fields.
	{filter.Rule{Name: "headers.no_from", Score: 2, Text: "There is no From field."}, missing(from)},
	{filter.Rule{Name: "headers.no_date", Score: 1.5, Text: "There is no Date field."}, missing(date)},
	{filter.Rule{Name: "headers.no_subject", Score: 0.5, Text: "There is no Subject field, or it is empty."},
		is(func(m *message) bool { return len(m.value[subject]) == 0 })},
	{filter.Rule{Name: "headers.no_to", Score: 1, Text: "There is no To, Cc or Bcc field. Does not apply beside headers.free_blind."},
		is(func(m *message) bool { return m.count[to]+m.count[cc]+m.count[bcc] == 0 && !m.isFreeBlind() })},
	{filter.Rule{Name: "headers.no_mime_version", Score: 0.2, Text: "There is a content type or encoding but no MIME-Version field."},
		is(func(m *message) bool {
			return m.count[mimeVersion] == 0 && m.count[contentType]+m.count[contentEncoding] > 0
		})},
	{filter.Rule{Name: "headers.duplicate", Score: 0.5, Text: "A field that is allowed only once appears several times. The detail names it."}, duplicate},

	// The sender.
	{filter.Rule{Name: "headers.from_malformed", Score: 2, Text: "The address in From is not valid."},
		is(func(m *message) bool { return len(m.from.Domain) > 0 && !m.from.wellFormed() })},
	{filter.Rule{Name: "headers.from_address", Score: 2, Text: "The name in From contains a mail address of another domain."},
		unless((*message).isPosted, func(m *message) bool { return m.showsOther(true) && !m.namesReplyAddress() })},
	{filter.Rule{Name: "headers.from_domain", Score: 0.7, Text: "The name in From contains the name of another domain."},
		unless((*message).isPosted, func(m *message) bool { return m.showsOther(false) })},
	{filter.Rule{Name: "headers.from_disguise", Score: 3, Text: "The name or address in From has invisible characters, reversed text, mixed alphabets or styled letters. The detail says which."},
		func(m *message) (string, bool) {
			d := max(disguiseOf(m.author), disguiseOf(m.from.Local), disguiseOf(m.from.Domain))
			return disguiseWords[d], d != plainText
		}},
	{filter.Rule{Name: "headers.from_base64", Score: 1, Text: "The name in From is encoded in base64, although it is ASCII."},
		is(func(m *message) bool { return needlessWord(m.from.Name, m.author) })},
	{filter.Rule{Name: "headers.reply_freemail", Score: 2, Text: "Replies go to a freemail address, but the message is not from one."},
		unless((*message).isPosted, (*message).divertsToFreemail)},
	{filter.Rule{Name: "headers.reply_other", Score: 0, Text: "Replies go to another domain than the one in From."},
		is(func(m *message) bool {
			return len(m.replyTo.Domain) > 0 && len(m.from.Domain) > 0 && !sameOwner(m.replyTo.Domain, m.from.Domain)
		})},
	{filter.Rule{Name: "headers.reply_malformed", Score: 0.5, Text: "Reply-To has no valid address."},
		is(func(m *message) bool { return len(m.value[replyTo]) > 0 && !m.replyTo.wellFormed() })},

	// The recipients.
	{filter.Rule{Name: "headers.to_undisclosed", Score: 1.8, Text: "To and Cc contain no address (undisclosed recipients). Does not apply beside headers.free_blind."},
		is(func(m *message) bool { return m.count[to]+m.count[cc] > 0 && m.isBlind() && !m.isFreeBlind() })},
	{filter.Rule{Name: "headers.to_is_from", Score: 0.7, Text: "To and From have the same address."},
		unless((*message).isPosted, func(m *message) bool { return sameAddress(&m.to, &m.from) && m.to.wellFormed() && !m.isForm() })},
	{filter.Rule{Name: "headers.to_malformed", Score: 1, Text: "The first address in To is not valid."},
		// QUIRK: a computer writes to itself by the short name it has: root@web1.
		is(func(m *message) bool {
			return len(m.to.Domain) > 0 && !m.to.wellFormed() && !bytes.EqualFold(m.to.Domain, m.from.Domain)
		})},

	// The date.
	{filter.Rule{Name: "headers.date_malformed", Score: 1.5, Text: "Date cannot be read."},
		is(func(m *message) bool { return m.count[date] > 0 && !m.dated })},
	{filter.Rule{Name: "headers.date_zone", Score: 1, Text: "Date has no time zone, or one that does not exist."},
		is(func(m *message) bool { return m.dated && !m.date.zone })},
	{filter.Rule{Name: "headers.date_future", Score: 2, Text: "Date is more than a day in the future."},
		is(func(m *message) bool { return m.dated && m.date.time.Sub(m.now) > aheadMost })},
	{filter.Rule{Name: "headers.date_past", Score: 1, Text: "Date is more than eight days in the past."},
		is(func(m *message) bool { return m.dated && m.now.Sub(m.date.time) > behindMost })},

	// The subject.
	{filter.Rule{Name: "headers.subject_capitals", Score: 1.2, Text: "The subject is in capitals."},
		is(func(m *message) bool { return capitals(m.subject) })},
	{filter.Rule{Name: "headers.subject_disguise", Score: 2.5, Text: "The subject has invisible characters, reversed text, mixed alphabets or styled letters. The detail says which."},
		func(m *message) (string, bool) {
			d := disguiseOf(m.subject)
			return disguiseWords[d], d != plainText
		}},
	{filter.Rule{Name: "headers.subject_base64", Score: 0.5, Text: "The subject is encoded in base64, although it is ASCII."},
		is(func(m *message) bool { return needlessWord(m.value[subject], m.subject) })},
	{filter.Rule{Name: "headers.subject_gap", Score: 1.6, Text: "The subject continues after five or more spaces."},
		is(func(m *message) bool { return gapped(m.value[subject]) })},
	{filter.Rule{Name: "headers.subject_reply", Score: 0.3, Text: "The subject begins with Re:, but no field names the message that is answered."},
		unless((*message).isPosted, func(m *message) bool { return isReply(m.subject) && m.count[inReplyTo]+m.count[references] == 0 })},

	// The program that wrote the message.
	{filter.Rule{Name: "headers.message_id_malformed", Score: 1.5, Text: "Message-ID does not have the form <left@right>."},
		is(func(m *message) bool { return m.count[messageID] > 0 && !messageIDForm(m.value[messageID]) })},
	{filter.Rule{Name: "headers.tight", Score: 0.5, Text: "A field has no space after its colon."},
		is(func(m *message) bool { return m.tight })},
	{filter.Rule{Name: "headers.mailer_forged", Score: 3.5, Text: "X-Mailer names Outlook Express, but other fields contradict it."}, is(forgedOutlook)},
	{filter.Rule{Name: "headers.php_eval", Score: 3, Text: "The message was sent by PHP code inside eval(), which is typical of hacked web sites."},
		is(func(m *message) bool { return bytes.Contains(m.value[originatingScript], []byte("eval()'d code")) })},

	// The way of the message.
	{filter.Rule{Name: "headers.received_many", Score: 0.5, Text: "The message has passed more than 25 servers."},
		is(func(m *message) bool { return m.count[received] > mostHops })},
	{filter.Rule{Name: "headers.received_forged", Score: 2.5, Text: "The topmost Received field pretends to be from this server."},
		is(func(m *message) bool { return m.ours })},
}

// bodyRules are checked when the message has ended. Their scores count towards the limit for
// traits.
var bodyRules = []rule{
	{filter.Rule{Name: "headers.empty", Score: 0.5, Text: "The message has no content, or only spaces."},
		is(func(m *message) bool { return m.blank && !m.file })},
	{filter.Rule{Name: "headers.page_type", Score: 3, Text: "The message has only an HTML page, but is sent as multipart/digest, multipart/report or multipart/parallel."},
		is(func(m *message) bool { return m.isPage() && m.oddType })},
	{filter.Rule{Name: "headers.reply_only", Score: 1.6, Text: "The message has no link, and a person asks for replies at another domain, which is no freemail domain. Does not apply to lists, or beside headers.blind_reply."},
		unless((*message).isPosted, func(m *message) bool {
			return !m.linked && !m.calendar && m.leadsAway() && !m.repliesToFreemail() && (!m.isBlind() || m.fromIs(sites.Mailbox))
		})},
	{filter.Rule{Name: "headers.base64_text", Score: 0.5, Text: "Text is encoded in base64, although it is declared as ASCII."},
		is(func(m *message) bool { return m.base64 && !m.needed })},
}

// templateRules are the traits that ordinary templates have. They are checked last.
var templateRules = []rule{
	{filter.Rule{Name: "headers.html_only", Score: 1.2, Text: "The message is an HTML page with links and has no plain text version. Does not apply if the reader can unsubscribe."},
		unless((*message).canLeave, func(m *message) bool { return m.isPage() && m.linked })},
	{filter.Rule{Name: "headers.lone_page", Score: 1, Text: "The message is a multipart, but has only an HTML page and no plain text version."},
		is(func(m *message) bool { return m.isPage() && m.multipart })},
}

// Rules of the module.
var Rules = func() (all filter.Rules) {
	for _, table := range [][]rule{headerRules, traitRules, bodyRules, templateRules} {
		for i := range table {
			all = append(all, table[i].Rule)
		}
	}
	return append(all, calledByAddress)
}()

// isPage reports whether the message consists of HTML alone, without plain text or files.
func (m *message) isPage() bool { return m.html && !m.plain && !m.file }

// is returns a find function for a condition.
func is(condition func(*message) bool) func(*message) (string, bool) {
	return func(m *message) (string, bool) { return "", condition(m) }
}

// missing returns a find function for messages that have none of these fields.
func missing(some ...field) func(*message) (string, bool) {
	return is(func(m *message) bool {
		return !slices.ContainsFunc(some, func(f field) bool { return m.count[f] > 0 })
	})
}

// duplicate returns the name of the first field that occurs too often, and whether there is one.
func duplicate(m *message) (string, bool) {
	for f, n := range m.count {
		if n > 1 && fieldTable[f].once {
			return fieldTable[f].name, true
		}
	}
	return "", false
}

// showsOther reports whether the name in From contains the domain of somebody else: in a mail
// address if wantAddress is true, or else alone.
// QUIRK: mailing lists put the author's address into the name before their own.
func (m *message) showsOther(wantAddress bool) bool {
	if len(m.from.Domain) == 0 {
		return false
	}
	domain, address := claimedDomain(m.author)
	return domain != "" && address == wantAddress && !sameOwner([]byte(domain), m.from.Domain)
}

// repliesToFreemail reports whether Reply-To has an address that anybody can get.
func (m *message) repliesToFreemail() bool {
	return m.count[replyTo] > 0 && m.sites.Of(dnsname.Fold(string(m.replyTo.Domain)))&sites.Mailbox != 0
}

// divertsToFreemail reports whether replies go to a freemail address, and From has none.
func (m *message) divertsToFreemail() bool {
	return len(m.from.Domain) > 0 && m.repliesToFreemail() && !m.fromIs(sites.Mailbox) && !m.isForm()
}

// namesReplyAddress reports whether the name in From contains the freemail address that replies go
// to. That is one fact, which headers.reply_freemail counts.
// QUIRK: calendars and shared documents write so for a user who has not given a name.
func (m *message) namesReplyAddress() bool {
	return m.divertsToFreemail() && bytes.Contains(bytes.ToLower(m.author), []byte(strings.ToLower(m.replyTo.address())))
}

// isForm reports whether a program of the recipient's own site sent the message for the person in Reply-To.
// QUIRK: forms on web sites write to the site's owner from his own domain, since the visitor's would fail DMARC.
func (m *message) isForm() bool {
	if m.count[replyTo] == 0 {
		return false
	}
	if isMachine(m.from.Local) && sameOwner(m.from.Domain, m.to.Domain) {
		return true
	}
	// Scams have the same address in From and To as well, but it is not the recipient's.
	e := m.envelope
	return sameAddress(&m.to, &m.from) && (e == nil || len(e.Recipients) == 0 || sameOwner([]byte(e.Recipients[0].To.Domain()), m.to.Domain))
}

// addedID reports whether a server on the way added a missing message-id.
// QUIRK: Exchange Online puts the name of its host there. Messages written in it have ids of
// another form.
func addedID(id []byte) bool { return bytes.HasSuffix(id, []byte(".prod.protection.outlook.com>")) }

// messageIDForm reports whether id is "<left@right>" without blanks (RFC 5322 section 3.6.4).
func messageIDForm(id []byte) bool {
	if len(id) < 5 || id[0] != '<' || id[len(id)-1] != '>' {
		return false
	}
	inside := id[1 : len(id)-1]
	at := bytes.LastIndexByte(inside, '@')
	return at > 0 && at < len(inside)-1 && !bytes.ContainsAny(inside, " \t<>")
}

// forgedOutlook reports whether X-Mailer wrongly names Outlook Express for Windows. That program
// always wrote X-MimeOLE as well, and message-ids like <000001c1$0a2b3c4d$0100a8c0@host>. QUIRK:
// Hotmail replaced its message-ids.
func forgedOutlook(m *message) bool {
	mailer := m.value[xMailer]
	if !bytes.HasPrefix(mailer, []byte("Microsoft Outlook Express")) || bytes.Contains(mailer, []byte("Macintosh")) {
		return false
	}
	id := m.value[messageID]
	return m.count[xMimeOLE] == 0 || bytes.Count(id, []byte("$")) != 2 && !bytes.HasSuffix(id, []byte("@hotmail.com>"))
}
