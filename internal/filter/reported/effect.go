package reported

import (
	"strconv"
	"time"

	"sluice/filter"
	"sluice/fingerprint"
	"sluice/internal/cluster/decay"
	"sluice/internal/filter/catalog"
)

// Rules whose findings have the ID of a report as their detail.
const (
	RuleCopy   = "reports.copy"
	RuleSender = "reports.sender"
	RuleStaff  = "reports.staff"
)

// Matched has an event with the campaigns that a message resembles, if there are any.
var Matched = filter.NewTopic[[]fingerprint.Match]()

// A Message is what decides whether reports apply to incoming mail.
type Message struct {
	Matches []fingerprint.Match
	Sender  string // as sender.Sender.Proven
	Author  string // the address in From as Hide returns it, if that is authenticated
}

// MayTag reports whether FindTag can find anything for any recipient. It is much faster.
func (x *Index) MayTag(m Message) bool {
	return len(m.Matches) > 0 || m.Author != "" && x.count(key{kind: ofAuthor, what: m.Author}) > 0
}

// FindTag returns the report for which a message is tagged for a recipient, and its rule, or nil.
func (x *Index) FindTag(m Message, recipient string) (_ *Record, rule string) {
	mailbox := x.Names.Mailbox(recipient)
	user := Hide(mailbox)
	findLatest := func(k key) *Record {
		for r := range x.walk(k, nil) {
			if !r.Bare && x.speaksFor(r, mailbox) {
				return r
			}
		}
		return nil
	}
	if r := findLatest(key{kind: ofAuthor, who: user, what: m.Author}); r != nil {
		return r, RuleSender
	}
	for _, match := range m.Matches {
		if match.Kind != fingerprint.Campaign {
			continue
		}
		r, rule := findLatest(key{kind: ofCopies, campaign: match.ID, who: user}), RuleCopy
		if r == nil { // the recipient's own word comes first
			r, rule = findLatest(key{kind: ofCopies, campaign: match.ID}), RuleStaff
		}
		// Phishing copies a bank's letter, which stays the bank's own.
		if r != nil && !r.Ham && !r.Rejects() && (!match.WrittenBy(m.Sender) || Hide(r.Sender) == Hide(m.Sender)) {
			return r, rule
		}
	}
	return nil, ""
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
				if causes = append(causes, r); len(causes) == mostCauses {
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
		if !r.Relayed {
			return r.Ham, x.ageOf(r), true
		}
	}
	return false, 0, false
}

// enoughReports is the count beyond which further reports hardly change a reputation: 100.
const enoughReports = 100

// CountReports returns how many reports of spam a sender has, likewise. They fade like the counts of its reputation.
func (x *Index) CountReports(tenant, sender string) (n float32) {
	if x == nil {
		return 0
	}
	for r := range x.walk(senderKey(tenant, sender), nil) {
		if !r.Ham {
			if n += x.fade(r); n >= enoughReports {
				break
			}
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
