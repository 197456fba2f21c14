package reported

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"sluice/cluster/decay"
	"sluice/filter"
	"sluice/filter/sender"
	"sluice/fingerprint"
	"sluice/policy/catalog"
	"sluice/policy/tenure"
)

// Rules whose findings have the ID of a report as their detail.
const (
	RuleCopy   = "reports.copy"
	RuleSender = "reports.sender"
	RuleStaff  = "reports.staff"
)

// JunkForField names a person who has reported such mail to an address that she may share. Her server expands that
// address, so only its Sieve script can tell her copy from her colleagues'.
const JunkForField = "X-Sluice-Junk-For"

// Matched has an event with the campaigns that a message resembles, if there are any.
var Matched = filter.NewTopic[[]fingerprint.Match]()

// Welcomes has an event if a language model reads along. Its function is Index.IsWelcome for the message so far.
var Welcomes = filter.NewKeptTopic[func(from sender.Sender, recipient int) bool]()

// IsWelcome reports whether a recipient has said "not spam" of mail with a message's author, or with its text, which is 0
// if unknown. Her word about a proven sender covers nobody else: phishing copies both his From and his text.
func (x *Index) IsWelcome(text fingerprint.ID, from sender.Sender, recipient string) bool {
	author, account := Hide(cmp.Or(from.Writer(), from.Author)), Hide(from.Account())
	return slices.ContainsFunc(x.listOwn(x.Names.Mailbox(recipient), key{kind: ofHam}), func(r *Record) bool {
		isLike := text != 0 && r.Text == text || author != "" && Hide(r.Author) == author && from.Role != sender.Crowd
		return isLike && (r.Relayed || r.Claimed || Hide(r.Sender) == account)
	})
}

// A Message is what decides whether reports apply to incoming mail.
type Message struct {
	Matches []fingerprint.Match
	Sender  string // as sender.Sender.Proven
	Author  string // as sender.Sender.Writer, and then as Hide returns it
	Account string // as sender.Sender.Account
	// MayBeImitated means that its sender is known, or owns the text or the link of a lure that it resembles.
	MayBeImitated bool
}

// ChooseSender returns Message.Sender for an account (sender.Sender.Account). A service's text is spared in all its
// customers' mail, unless the report was about one of them.
func ChooseSender(matches []fingerprint.Match, account string, seed *fingerprint.Seed) string {
	service := sender.Carrier(account)
	owner := seed.Owner(service)
	if slices.ContainsFunc(matches, func(m fingerprint.Match) bool { return m.Facts.Owner == owner }) {
		return account
	}
	return service
}

// MayTag reports whether FindTag can find anything for any recipient. It is much faster.
func (x *Index) MayTag(m Message) bool {
	return len(m.Matches) > 0 || m.Author != "" && x.count(key{kind: ofAuthor, what: m.Author})+x.count(key{kind: ofCustomer, what: m.Author}) > 0
}

// FindTag returns the report for which a message is tagged for a recipient, and its rule, or nil.
func (x *Index) FindTag(m Message, recipient string) (_ *Record, rule string) {
	mailbox := x.Names.Mailbox(recipient)
	if own := x.listOwn(mailbox, key{kind: ofAuthor, what: m.Author}); len(own) > 0 {
		return own[len(own)-1], RuleSender
	}
	for _, match := range m.Matches {
		if match.Kind != fingerprint.Campaign && match.Kind != lureKind {
			continue
		}
		// The recipient's own word comes first, and else the latest of staff.
		k, rule := key{kind: ofCopies, campaign: match.ID}, RuleCopy
		decides := func(r *Record) bool { return r.Ham || (!r.Rejects() || match.Kind == lureKind) && m.isCopy(match, r) }
		var latest *Record
		if own := slices.DeleteFunc(x.listOwn(mailbox, k), func(r *Record) bool { return !decides(r) }); len(own) > 0 {
			latest = own[len(own)-1]
		} else {
			latest, rule = x.findLatestOfStaff(match.ID, mailbox, decides), RuleStaff
		}
		if latest != nil && !latest.Ham {
			return latest, rule
		}
	}
	if r := x.findCustomerReport(m, mailbox); r != nil && len(x.listOwn(mailbox, key{kind: ofCustomer, what: m.Author})) == 0 {
		return r, RuleStaff
	}
	return nil, ""
}

// findCustomerReport returns the report that tags all mail of m's author for a mailbox, or nil.
func (x *Index) findCustomerReport(m Message, mailbox string) *Record {
	for r := range x.walk(key{kind: ofCustomer, what: m.Author}, nil) {
		if _, standing := tenure.Place(x.Names, mailbox, tenure.Filing{Tenant: r.CustomerTenant, Time: r.Time}); standing != tenure.Stray {
			return r
		}
	}
	return nil
}

// findLatestOfStaff returns the latest report of staff or an operator about a campaign that counts for a mailbox and
// decides, or nil.
func (x *Index) findLatestOfStaff(id fingerprint.ID, mailbox string, decides func(*Record) bool) *Record {
	for r := range x.walk(key{kind: ofCopies, campaign: id}, nil) {
		if !r.Bare && decides(r) && x.speaksFor(r, mailbox) {
			return r
		}
	}
	return nil
}

// MayWarn reports whether Warns can be true of any message for a mailbox.
func (x *Index) MayWarn(mailbox string) bool {
	hasReports := func(tenant string) bool { return x.count(key{kind: ofWarning, who: tenant}) > 0 }
	return hasReports("") || slices.ContainsFunc(x.Names.TenureOf(mailbox).Names, hasReports)
}

// Warns reports whether m is a copy of what an operator, or the staff of a mailbox, have reported as spam. Unlike FindTag
// it also counts reports that reject, and ignores the recipient's own word: she may be the one who is deceived.
func (x *Index) Warns(m Message, mailbox string) bool {
	return slices.ContainsFunc(m.Matches, func(match fingerprint.Match) bool {
		latest := x.findLatestOfStaff(match.ID, mailbox, func(r *Record) bool { return r.Ham || m.isCopy(match, r) })
		return latest != nil && !latest.Ham
	})
}

// isCopy reports whether a match makes m a copy of a reported message. Phishing copies a bank's letter, which stays the
// bank's own.
func (m Message) isCopy(match fingerprint.Match, r *Record) bool {
	if match.Kind != fingerprint.Campaign {
		return match.Kind == lureKind && r.Thorough && (!m.MayBeImitated || !r.Claimed && m.Account != "" && Hide(r.Sender) == Hide(m.Account))
	}
	return !match.WrittenBy(m.Sender) || Hide(r.Sender) == Hide(m.Sender) || r.Thorough && m.Account != "" && Hide(r.Sender) == Hide(m.Account)
}

// FindSharers returns the mailboxes that have reported mail like m when it came to an address that is not theirs alone,
// once for each report. It lacks those whose name is hidden.
func (x *Index) FindSharers(m Message, recipient string) (sharers []string) {
	to := Hide(x.Names.Mailbox(recipient))
	var found []*Record
	for _, match := range m.Matches {
		all := x.copyList(key{kind: ofShared, who: to, campaign: match.ID})
		found = append(found, slices.DeleteFunc(all, func(r *Record) bool { return !m.isCopy(match, r) })...)
	}
	for _, r := range append(found, x.copyList(key{kind: ofShared, who: to, what: m.Author})...) {
		if mailbox := x.findHolder(r.Who, r); mailbox != "" && Show(r.Who) == r.Who {
			sharers = append(sharers, mailbox)
		}
	}
	return sharers
}

// IsReported reports whether any person has reported a campaign.
func (x *Index) IsReported(id fingerprint.ID) bool {
	return x.count(key{kind: ofCampaign, campaign: id}) > 0
}

// CampaignOf returns the campaign that a finding names, or 0.
func CampaignOf(rule, detail string) fingerprint.ID {
	if !catalog.Find(rule).IsIn(catalog.Fuzzy) {
		return 0
	}
	id, _ := strconv.ParseUint(detail, 16, 64) // 0 for the module's failure
	return fingerprint.ID(id)
}

// mostCauses is the largest number of reports that are named for one finding: 5. A wave can have thousands.
const mostCauses = 5

// ListCauses returns the reports on which a finding about a tenant's mail rests, the newest first.
func (x *Index) ListCauses(rule, detail, tenant string) (causes []*Record) {
	if rule == RuleCopy || rule == RuleSender || rule == RuleStaff {
		if r := x.Get(detail); r != nil {
			causes = append(causes, r)
		}
		return causes
	}
	id := CampaignOf(rule, detail)
	for _, kind := range [...]keyKind{ofCopies, ofCampaign} { // an operator's report leaves nothing to those of users
		if id == 0 || len(causes) > 0 {
			break
		}
		for r := range x.walk(key{kind: kind, campaign: id}, nil) {
			if !r.Ham && !r.Gentle && (r.Role == Operator || r.Bare || r.Tenant == tenant) {
				causes = append(causes, r)
				if len(causes) == mostCauses {
					break
				}
			}
		}
	}
	return causes
}

// LastReport returns what a tenant's people have last said of a sender, and how long ago. The tenant "" stands for
// operators. x may be nil.
func (x *Index) LastReport(tenant, sender string) (ham bool, age time.Duration, found bool) {
	if x == nil {
		return false, 0, false
	}
	for r := range x.walk(senderKey(tenant, sender), nil) {
		if !r.Relayed && !x.IsMuted(Voice{r.Voter, r.Ham}) {
			return r.Ham, x.ageOf(r), true
		}
	}
	return false, 0, false
}

// enoughReports is the count beyond which further reports hardly change a reputation: 100.
const enoughReports = 100

// CountReports returns how many reports of spam a sender has, likewise, and a user's copies as one. They fade like the
// counts of its reputation.
func (x *Index) CountReports(tenant, sender string) (n float32) {
	if x == nil {
		return 0
	}
	var counted []*Record
	for r := range x.walk(senderKey(tenant, sender), nil) {
		isRepeated := r.Role == User && slices.ContainsFunc(counted, func(c *Record) bool { return c.Voter == r.Voter && slices.Equal(c.Campaigns, r.Campaigns) })
		if r.Ham || isRepeated || x.IsMuted(Voice{r.Voter, r.Ham}) {
			continue
		}
		n, counted = n+x.fade(r), append(counted, r)
		if n >= enoughReports {
			break
		}
	}
	return n
}

func (x *Index) ageOf(r *Record) time.Duration { return max(0, x.Now().Sub(r.Time)) }

// Counts are shared by all pods, and halve each week. *cluster.Peer has them.
type Counts interface {
	Count(subject []byte, good, bad, unknown float32)
	Reputation(subject []byte) (good, bad, unknown float32)
}

// fade returns what is left of a count that is as old as a report.
func (x *Index) fade(r *Record) float32 { return float32(decay.Left(x.ageOf(r))) }

// AddHit counts a message that a report has affected. Each counts as if it were as old as the report, so that
// CountHits can make up for the fading.
func (x *Index) AddHit(r *Record) { x.Counts.Count(r.hitsSubject(), 0, x.fade(r), 0) }

// CountHits returns how many messages a report has affected. It is too low if a pod was killed, or memory was short.
func (x *Index) CountHits(r *Record) int {
	_, n, _ := x.Counts.Reputation(r.hitsSubject())
	return int(n/x.fade(r) + 0.5)
}

func (r *Record) hitsSubject() []byte {
	subject := []byte("hits 1\x00" + r.ID)
	if r.Bare { // pods do not agree on its time
		return subject
	}
	return strconv.AppendInt(subject, r.Time.UnixMicro(), 10) // a report that is made again has the same ID
}
