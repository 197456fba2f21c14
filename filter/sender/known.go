package sender

import (
	"strings"
	"time"
)

// A Memory has the labels of all pods. A *cluster.Peer is one.
type Memory interface {
	SetLabel(subject []byte, value byte)
	KeepLabel(subject []byte, value byte)
	// Labels returns negative ages if it could not find out.
	Labels(subjects ...[]byte) (values []byte, ages []time.Duration)
}

// Reports is a Memory that also has the records of people's reports. The tenant "" stands for operators.
type Reports interface {
	// LastReport returns what a tenant's people have last said of a sender, and how long ago.
	LastReport(tenant, name string) (ham bool, age time.Duration, found bool)
	// CountReports returns what their reports of spam add to the count of ReportsOf.
	CountReports(tenant, name string) float32
}

// Known decides which senders are known, by their Account. Only their mail counts as good mail: most
// spam is authenticated too, and some is delivered.
//
// People decide first: the latest report of the tenant, or of an operator. Without one,
// a sender is known After his first clean message, or once the tenant has written to him or has his mail in
// its folders, unless mail of his was stopped. Each of these facts is forgotten 36 days after it last happened.
//
// It has no state of its own, and its methods hardly wait. They ignore an empty name. The nil Known
// knows nobody.
type Known struct {
	Memory Memory // required
	After  time.Duration
	// Relays is set if tenants send mail through this installation. Otherwise WrittenTo is not looked up.
	Relays bool
}

// Values of labels. If memory is short, the lower ones are evicted first. Of two that are set at
// once, the higher one wins.
const (
	withdrawn = iota
	stopped
	seen
	vouched // stored up to 0.6.0, for a release or a report of ham. Nothing tells these apart, so it holds until it expires
	doubted

	// met is the value for a sender's clean mail to one tenant. There are many such labels, and a lost one only
	// costs a warning, so they have the lowest value.
	met = stopped
)

// A Standing is what is known of a sender.
type Standing uint8

const (
	Stranger Standing = iota // new, not authenticated, or mail of his was stopped
	Familiar                 // known
	Reported                 // the last word about him was a report of spam
)

// A Ground is what has made a sender known to one tenant. Unlike a Standing, it owes nothing to mail for other tenants
// or from a service's other customers, and a model's doubt does not change it.
type Ground uint8

const (
	ByNothing Ground = iota
	ByTime           // After has passed since his first clean message to the tenant
	ByPeople         // as Placing.Introduced
)

// By returns what has made a sender known to a tenant.
func (k *Known) By(tenant, name string) Ground {
	return k.lookUp(tenant, Sender{Name: name}, nil).findGround()
}

func (s status) findGround() Ground {
	switch {
	case s.standing != Familiar, s.hasNewCustomer, s.isNew && !s.introduced:
		return ByNothing
	case s.introduced && !s.hasCustomer:
		return ByPeople
	}
	return ByTime
}

// Is reports whether a sender is known to a tenant.
func (k *Known) Is(tenant, name string) bool { return k.Standing(tenant, name) == Familiar }

// Standing returns a sender's standing with a tenant, named as by filter.Recipient.Tenant. While
// Redis does not answer, everybody is a Stranger.
func (k *Known) Standing(tenant, name string) Standing {
	return k.lookUp(tenant, Sender{Name: name}, nil).standing
}

// The labels of a name that lookUp asks for, in their order.
const ofTenant, ofOperator, first, stop, pardon, filed, filedForAll, firstHere, written = 0, 1, 2, 3, 4, 5, 6, 7, 8

// A status is what a tenant knows of a sender.
type status struct {
	standing    Standing
	unreported  Standing // what that would be without the records of reports
	vouched     bool     // people have called his mail good
	introduced  bool     // as in Placing
	stopped     bool
	isCondemned bool // an operator has reported him
	// isNew holds until After has passed since his first clean message to the tenant, or somebody of it has written to
	// him, vouched for him or filed his mail. While Redis does not answer, nobody is new.
	isNew bool
	// The message claims a customer, though its sender is not known to be a service. The rest is about that sender.
	hasCustomer, hasNewCustomer bool
}

// lookUp returns the status of a sender, in one question to the Memory. If w is not nil, it fills that in, and takes the
// sender for the customer if w shows a service.
func (k *Known) lookUp(tenant string, s Sender, w *witness) status {
	if k == nil || s.Name == "" {
		return status{}
	}
	account := ""
	if w != nil {
		account = s.asLearned(w.claim).Account()
	} else if s.For != "" {
		account = s.Account()
	}
	asked := k.appendSubjects(make([][]byte, 0, written+1), tenant, s.Name)
	n := len(asked)
	if account != "" {
		asked = k.appendSubjects(asked, tenant, account)
	}
	if w != nil {
		asked = append(asked, w.subjects()...)
	}
	values, ages := k.Memory.Labels(asked...)
	if w != nil {
		w.read(values[2*n:])
	}
	own := k.readStatus(tenant, s.Name, values[:n], ages[:n])
	switch {
	case s.Role == Bounce: // or it would have the advantages of a known sender, and nothing could end them
		own.vouched, own.introduced, own.unreported = false, false, Stranger
		if own.standing == Familiar {
			own.standing = Stranger
		}
		return own
	case account == "":
		return own
	}
	behind := k.readStatus(tenant, account, values[n:2*n], ages[n:2*n])
	if w != nil && !w.isService {
		own.hasCustomer, own.hasNewCustomer = true, behind.isNew
		return own
	}
	if s.Role == PassedOn {
		return behind.inherit(own)
	}
	return behind
}

// inherit returns the status of mail that was passed on, given that of its author.
func (s status) inherit(author status) status {
	if s.unreported == Stranger && !s.stopped {
		s.unreported, s.isCondemned = author.unreported, s.isCondemned || author.isCondemned
	}
	if s.standing == Stranger && !s.stopped || author.standing == Reported && !s.vouched {
		s.standing, s.vouched = author.standing, author.vouched
	}
	s.isNew, s.introduced = s.isNew && author.isNew, s.introduced || author.introduced
	return s
}

func (k *Known) appendSubjects(all [][]byte, tenant, name string) [][]byte {
	all = append(all,
		opinionOf(tenant, name), opinionOf("", name), subjectOf("seen", name), subjectOf("stopped", name), subjectOf("pardoned", name),
		subjectOf(filedBy(tenant), name), subjectOf(filedBy(""), name), subjectOf(metBy(tenant), name))
	if k.Relays {
		all = append(all, subjectOf(writtenBy(tenant), name))
	}
	return all
}

// readStatus returns what the labels of a name say, with the records of reports.
func (k *Known) readStatus(tenant, name string, values []byte, ages []time.Duration) (s status) {
	if values[ofTenant] == doubted && values[pardon] != withdrawn && ages[pardon] <= ages[ofTenant] {
		values[ofTenant] = withdrawn
	}
	s.unreported, s.stopped = k.standingBy(values, ages), values[stop] == stopped
	k.addReports(tenant, name, values, ages)
	acquainted := values[firstHere] == met && ages[firstHere] >= k.After || values[ofTenant] == vouched ||
		values[filed] == seen || k.Relays && values[written] == seen
	s.standing, s.isNew = k.standingBy(values, ages), !acquainted && ages[firstHere] >= 0
	s.vouched = s.standing == Familiar && (values[ofTenant] == vouched || values[ofOperator] == vouched)
	s.isCondemned = s.standing == Reported && values[ofOperator] == doubted
	s.introduced = s.vouched || k.isCorrespondent(values)
	return s
}

// knownAdvantage is the most that a known sender can gain: 10 points, by a good reputation, a good learned score and excuses
// for the wording of his mail.
const knownAdvantage = 10

// addReports replaces the labels of opinions where a report is newer.
func (k *Known) addReports(tenant, name string, values []byte, ages []time.Duration) {
	reports, has := k.Memory.(Reports)
	if !has {
		return
	}
	for i, by := range [...]string{ofTenant: tenant, ofOperator: ""} {
		if ham, age, found := reports.LastReport(by, name); found && (values[i] == withdrawn || age <= ages[i]) {
			values[i], ages[i] = doubted, age
			if ham {
				values[i] = vouched
			}
		}
	}
}

func (k *Known) standingBy(values []byte, ages []time.Duration) Standing {
	opinion := values[ofTenant]
	switch {
	case opinion == withdrawn || values[ofOperator] == withdrawn || ages[ofOperator] == ages[ofTenant]:
		opinion = max(opinion, values[ofOperator])
	case ages[ofOperator] < ages[ofTenant]:
		opinion = values[ofOperator]
	}
	switch {
	case opinion == doubted:
		return Reported
	case opinion == vouched:
		return Familiar
	case values[stop] == stopped:
	case values[first] == seen && ages[first] >= k.After, k.isCorrespondent(values):
		return Familiar
	}
	return Stranger
}

// isCorrespondent reports whether people have written to a sender, or have his mail in their folders.
func (k *Known) isCorrespondent(values []byte) bool {
	return k.Relays && values[written] == seen || values[filed] == seen || values[filedForAll] == seen
}

// Seen records that mail of a sender was delivered unmarked.
func (k *Known) Seen(name string) { k.keep(name, "seen", seen) }

// Stopped records that mail of a sender was tagged, held or refused.
func (k *Known) Stopped(name string) { k.keep(name, "stopped", stopped) }

// WrittenTo records that a person of a tenant has written to a sender. It outweighs neither a report
// nor stopped mail: people answer spam too, and the accounts of partners get stolen.
func (k *Known) WrittenTo(tenant, name string) { k.keep(name, writtenBy(tenant), seen) }

func writtenBy(tenant string) string { return "written\x00" + strings.ToLower(tenant) }

func metBy(tenant string) string { return "met\x00" + strings.ToLower(tenant) }

// Pardon ends the doubts that releases up to 0.5.0 have noted for reports without a record, in all tenants.
func (k *Known) Pardon(name string) {
	if k != nil && name != "" {
		k.set("", name, withdrawn)
		k.Memory.SetLabel(subjectOf("pardoned", name), doubted) // it must not be evicted before what it cancels
	}
}

// ReportsOf returns the subject under which reputation counts the reports of a tenant's users about a
// sender. They are kept from the sender's own counts, which all tenants see.
func ReportsOf(tenant, name string) []byte {
	return []byte("reported " + strings.ToLower(tenant) + "\x00" + name)
}

func (k *Known) keep(name, fact string, value byte) {
	if k != nil && name != "" {
		k.Memory.KeepLabel(subjectOf(fact, name), value)
	}
}

func (k *Known) set(tenant, name string, value byte) {
	if k != nil && name != "" {
		k.Memory.SetLabel(opinionOf(tenant, name), value)
	}
}

// subjectOf returns the subject of a label. Pods of different versions share it: it must never change.
func subjectOf(fact, name string) []byte { return []byte("sender 1 " + fact + "\x00" + name) }

func opinionOf(tenant, name string) []byte {
	return subjectOf("opinion\x00"+strings.ToLower(tenant), name)
}
