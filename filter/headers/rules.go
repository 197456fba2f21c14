package headers

import (
	"bytes"
	"slices"
	"time"

	"sluice/filter"
	"sluice/filter/sites"
	"sluice/mail/dnsname"
	"sluice/policy/catalog"
)

// A rule is a row of catalog.Headers with its test. find reports whether a message breaks the rule, with a detail that
// does not quote the message.
type rule struct {
	filter.Rule
	find func(*message) (detail string, hit bool)
}

func named(name string) filter.Rule { return catalog.Get[filter.Rule](name) }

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
	{named("headers.no_from"), missing(from)},
	{named("headers.no_date"), missing(date)},
	{named("headers.no_subject"), is(func(m *message) bool { return len(m.value[subject]) == 0 })},
	{named("headers.no_to"), is(func(m *message) bool { return m.count[to]+m.count[cc]+m.count[bcc] == 0 && !m.isFreeBlind() })},
	{named("headers.no_mime_version"),
		is(func(m *message) bool {
			return m.count[mimeVersion] == 0 && m.count[contentType]+m.count[contentEncoding] > 0
		})},
	{named("headers.duplicate"), duplicate},

	// The sender.
	{named("headers.from_malformed"), is(func(m *message) bool { return len(m.from.Domain) > 0 && !m.from.wellFormed() })},
	{named("headers.from_address"), is(func(m *message) bool { return m.showsOther(true) && !m.namesReplyAddress() })},
	{named("headers.from_domain"), is(func(m *message) bool { return m.showsOther(false) })},
	{named("headers.from_disguise"),
		func(m *message) (string, bool) {
			d := max(m.authorWriting.disguise, disguiseOf(m.from.Local), disguiseOf(m.from.Domain))
			return disguiseWords[d], d != plainText
		}},
	{named("headers.from_base64"), is(func(m *message) bool { return needlessWord(m.from.Name, m.authorWriting) })},
	{named("headers.reply_freemail"), is((*message).divertsToFreemail)},
	{named("headers.reply_other"),
		is(func(m *message) bool {
			return len(m.replyTo.Domain) > 0 && len(m.from.Domain) > 0 && !sameOwner(m.replyTo.Domain, m.from.Domain)
		})},
	{named("headers.reply_malformed"), is(func(m *message) bool { return len(m.value[replyTo]) > 0 && !m.replyTo.wellFormed() })},

	// The recipients.
	{named("headers.to_undisclosed"), is(func(m *message) bool { return m.count[to]+m.count[cc] > 0 && m.isBlind() && !m.isFreeBlind() })},
	{named("headers.to_is_from"), is(func(m *message) bool { return sameAddress(&m.to, &m.from) && m.to.wellFormed() && !m.isForm() })},
	{named("headers.to_malformed"),
		// QUIRK: a computer writes to itself by the short name it has: root@web1.
		is(func(m *message) bool {
			return len(m.to.Domain) > 0 && !m.to.wellFormed() && !bytes.EqualFold(m.to.Domain, m.from.Domain)
		})},

	// The date.
	{named("headers.date_malformed"), is(func(m *message) bool { return m.count[date] > 0 && !m.dated })},
	{named("headers.date_zone"), is(func(m *message) bool { return m.dated && !m.date.zone })},
	{named("headers.date_future"), is(func(m *message) bool { return m.dated && m.date.time.Sub(m.now) > aheadMost })},
	{named("headers.date_past"), is(func(m *message) bool { return m.dated && m.now.Sub(m.date.time) > behindMost })},

	// The subject.
	{named("headers.subject_capitals"), is(func(m *message) bool { return capitals(m.subject) })},
	{named("headers.subject_disguise"),
		func(m *message) (string, bool) {
			d := m.subjectWriting.disguise
			return disguiseWords[d], d != plainText
		}},
	{named("headers.subject_base64"), is(func(m *message) bool { return needlessWord(m.value[subject], m.subjectWriting) })},
	{named("headers.subject_gap"), is(func(m *message) bool { return gapped(m.value[subject]) })},
	{named("headers.subject_reply"), is((*message).claimsReply)},

	// The program that wrote the message.
	{named("headers.message_id_malformed"), is(func(m *message) bool { return m.count[messageID] > 0 && !messageIDForm(m.value[messageID]) })},
	{named("headers.tight"), is(func(m *message) bool { return m.tight })},
	{named("headers.mailer_forged"), is(forgedOutlook)},
	{named("headers.php_eval"), is(func(m *message) bool { return bytes.Contains(m.value[originatingScript], []byte("eval()'d code")) })},

	// The way of the message.
	{named("headers.received_many"), is(func(m *message) bool { return m.count[received] > mostHops })},
	{named("headers.received_forged"), is(func(m *message) bool { return m.ours })},
}

// bodyRules are checked when the message has ended.
var bodyRules = []rule{
	{named("headers.empty"), is(func(m *message) bool { return m.blank && !m.file })},
	{named("headers.page_type"), is(func(m *message) bool { return m.isPage() && m.oddType })},
	{named("headers.reply_only"), is(func(m *message) bool {
		return (!m.linked || m.onlyDecoys) && !m.calendar && m.leadsAway() && !m.repliesToFreemail() && (!m.isBlind() || m.fromIs(sites.Mailbox))
	})},
	{named("headers.base64_text"), is(func(m *message) bool { return m.base64 && !m.needed })},
	{named("headers.html_only"), is(func(m *message) bool { return m.isPage() && m.linked })},
	{named("headers.lone_page"), is(func(m *message) bool { return m.isPage() && m.multipart })},
}

// Rules of the module.
var Rules = func() (all filter.Rules) {
	for _, table := range [][]rule{headerRules, traitRules, bodyRules} {
		for i := range table {
			all = append(all, table[i].Rule)
		}
	}
	return append(all, calledByAddress)
}()

// isPage reports whether the message consists of HTML alone, without plain text or files.
func (m *message) isPage() bool { return m.html && !m.plain && !m.file }

// claimsReply reports whether only the subject says that the message is a reply.
func (m *message) claimsReply() bool {
	return isReply(m.subject) && m.count[inReplyTo]+m.count[references] == 0
}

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
	if len(m.from.Domain) == 0 || m.isCertified() {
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
	return m.divertsToFreemail() && m.showsReplyAddress()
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
