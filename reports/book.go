package reports

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"sluice/fingerprint"
	"sluice/internal/cluster/numbering"
	"sluice/internal/filter/reported"
	"sluice/store/seal"
)

const (
	// register is the kind of registers that hold votes.
	register = numbering.VoteRegister
	// voteLife is how long a vote counts: 30 days.
	voteLife = reported.Life
	// evidenceLife is how long evidence counts: 7 days. There is much of it, and it is renewed as
	// long as the campaign lasts.
	evidenceLife = 7 * 24 * time.Hour
	// mostEvidence is the largest number of votes that are evidence: 10,000, a third of the room.
	// The rest stays free for people's reports, even during a flood of spam to traps.
	mostEvidence = 10_000
	// mostWrong is the largest number of wrong votes with which a user is still heard: 1.
	mostWrong = 1
	// mostVotes is the largest number of votes that one voter can have at a time: 200. It stops a
	// single voter from filling the registers.
	mostVotes = 200
	// renewEvery is the least time between two readings of all votes: 500 ms. Reading 10,000 votes
	// takes some 15 ms.
	renewEvery = 500 * time.Millisecond
	// expireEvery is how often expired votes are removed.
	expireEvery = time.Hour
)

// A book has the votes of all pods, and updates the catalogue from them.
type book struct {
	registers checkedMemory
	catalogue *fingerprint.Catalogue
	archive   Archive
	keys      atomic.Pointer[[]Keys]    // its own, then those of Accept
	seals     atomic.Pointer[seal.Keys] // of records, from keys
	records   *reported.Index           // nil: none are kept
	tenants   sync.Map                  // fingerprint.ID -> standing, if it differs between tenants

	mu        sync.Mutex // guards the rest
	all       map[voteKey]*entry
	votes     map[fingerprint.ID]map[voteKey]*entry // the same, by campaign
	standings map[fingerprint.ID]standing
	voters    map[subject]tally
	listed    map[string]voteKey // the registers of what records has
	evidence  int                // votes that are evidence
	reading   int                // counts readings of all registers
}

// An entry is a vote or a record, with what Renew needs to notice that it has changed or is gone.
type entry struct {
	key voteKey
	vote
	record  *reported.Record // nil: it is a vote
	made    time.Time        // roughly
	sum     uint64           // hash of its octets
	reading int              // number of the last reading that found it
}

// A voteKey identifies a vote by voter, campaign and opinion.
type voteKey = [16]byte

// A tally counts the votes of one voter, and those that an operator marked as wrong.
type tally struct{ votes, wrong int }

// heard reports whether the voter's votes are counted at all.
func (t tally) heard() bool { return t.wrong <= mostWrong }

// newBook returns a book without votes. Renew reads them.
func newBook(c Config, registers checkedMemory) *book {
	b := &book{
		registers: registers, catalogue: c.Catalogue, archive: cmp.Or[Archive](c.Archive, noArchive{}),
		all: map[voteKey]*entry{}, votes: map[fingerprint.ID]map[voteKey]*entry{},
		standings: map[fingerprint.ID]standing{}, voters: map[subject]tally{}, records: c.Records, listed: map[string]voteKey{},
	}
	b.setKeys([]Keys{{c.Seed, c.Memory.Key(VotersPurpose)}})
	return b
}

func (e *entry) campaigns() []fingerprint.ID {
	if e.record != nil {
		return e.record.Campaigns
	}
	return []fingerprint.ID{e.Campaign}
}

// enter adds an entry, in place of an earlier one with its key.
func (b *book) enter(e *entry) {
	if e.reading = b.reading; e.record != nil {
		b.all[e.key] = e
		b.list(e.key, e.record)
		return
	}
	b.remove(e.key)
	if b.votes[e.Campaign] == nil {
		b.votes[e.Campaign] = map[voteKey]*entry{}
	}
	b.all[e.key], b.votes[e.Campaign][e.key] = e, e
	b.count(e, 1)
}

// remove removes an entry, if there is one.
func (b *book) remove(key voteKey) {
	e := b.all[key]
	if e == nil {
		return
	}
	delete(b.all, key)
	if b.unlist(key); e.record != nil {
		return
	}
	delete(b.votes[e.Campaign], key)
	if len(b.votes[e.Campaign]) == 0 {
		delete(b.votes, e.Campaign)
	}
	b.count(e, -1)
}

// count adds a vote to its voter's tally if n is 1, and removes it if n is -1. If this changes
// whether a user is heard, the campaigns of that user's other votes are updated.
func (b *book) count(e *entry, n int) {
	if e.Source == byGentle { // records have their own limit
		return
	}
	if e.Source.isEvidence() {
		b.evidence += n
	}
	t := b.voters[e.Voter]
	before := t.heard()
	t.votes += n
	if e.Wrong {
		t.wrong += n
	}
	if b.voters[e.Voter] = t; t.votes == 0 {
		delete(b.voters, e.Voter)
	}
	if t.heard() == before || e.Source != byUser {
		return
	}
	for id, votes := range b.votes {
		for _, other := range votes {
			if other.Voter == e.Voter {
				b.settle(id)
				break
			}
		}
	}
}

// settle updates one campaign in the catalogue from its votes.
func (b *book) settle(id fingerprint.ID) {
	b.listBareVotes(id)
	var votes []vote
	for _, e := range b.votes[id] {
		v := e.vote
		if v.Source == byUser && !b.voters[v.Voter].heard() {
			v.Source = byGentle
		}
		votes = append(votes, v)
	}
	before, known := b.standings[id]
	if len(votes) == 0 {
		if known {
			delete(b.standings, id)
			b.catalogue.Drop(id)
			b.tenants.Delete(id)
		}
		return
	}
	now := judge(votes)
	if now.audience != nil && b.catalogue.InFeed(id) {
		now.audience = nil // or a user's report would end the feed's effect on others
	}
	b.standings[id] = now
	if len(now.tenants) > 0 || now.audience != nil {
		b.tenants.Store(id, now)
	} else {
		b.tenants.Delete(id)
	}
	b.takeBack(now, votes)
	if known && now.state == before.state && now.facts == before.facts && now.sketch.ID() == before.sketch.ID() {
		return
	}
	b.catalogue.Set(id, now.sketch, now.state, now.facts)
}

// Refuses reports whether enough users of a tenant have reported a campaign for that tenant to
// refuse its mail, whatever its state is for others. It does not block.
func (b *book) Refuses(id fingerprint.ID, tenant string) bool {
	against, _ := b.tenants.Load(id)
	s, ok := against.(standing)
	return ok && b.anyHash(tenant, func(_ Keys, t subject) bool { return slices.Contains(s.tenants, t) })
}

// Spares reports whether a campaign has no effect on a tenant's mail, as only users of one or two
// other tenants have reported it. It does not block.
func (b *book) Spares(id fingerprint.ID, tenant string) bool {
	against, _ := b.tenants.Load(id)
	s, _ := against.(standing)
	return s.audience != nil && !b.anyHash(tenant, func(_ Keys, t subject) bool { return slices.Contains(s.audience, t) })
}

// IsLocal reports whether a campaign rests on the reports of one or two tenants' users. It does not block.
func (b *book) IsLocal(id fingerprint.ID) bool {
	against, _ := b.tenants.Load(id)
	s, _ := against.(standing)
	return s.audience != nil
}

// Objects reports whether enough users of a tenant have reported a campaign's mail from this very
// sender. It does not block.
func (b *book) Objects(id fingerprint.ID, tenant, sender string) bool {
	against, _ := b.tenants.Load(id)
	s, ok := against.(standing)
	return ok && b.anyHash(tenant, func(k Keys, t subject) bool {
		return slices.Contains(s.objections, objection{t, k.Seed.Owner(sender)})
	})
}

// takeBack makes this pod forget what it has learned from a campaign that people have reported.
// Only an operator's report takes a text from its owner; any report of him takes his links.
func (b *book) takeBack(s standing, votes []vote) {
	if s.state == fingerprint.Disputed || !slices.ContainsFunc(votes, vote.accuses) {
		return
	}
	reported := map[fingerprint.Owner]bool{} // true: by an operator; zero: the sender is not known
	for _, v := range votes {
		if !v.Ham && !v.Wrong {
			reported[v.Owner] = reported[v.Owner] || v.Source == byOperator
		}
	}
	good := b.catalogue.Good
	if slices.ContainsFunc(votes, func(v vote) bool { return !v.Ham && !v.Wrong && !v.Source.isEvidence() }) {
		good.TakeBack(s.sketch.WithoutLinks(), func(o fingerprint.Owner) bool { return reported[o] || reported[0] })
	}
	good.TakeBack(&fingerprint.Sketch{Marks: fingerprint.Marks{Links: s.sketch.Links}}, func(o fingerprint.Owner) bool {
		_, is := reported[o]
		return is || reported[0]
	})
}

// Kinds of hashes.
const (
	ofVote    = 'v'
	ofTenant  = 't'
	ofUser    = 'u'
	ofNetwork = 'n'
	ofRecord  = 'r'
	ofNeutral = 'j'
)

// mac returns a keyed hash of text. The same text has a different hash for each kind.
func (k *Keys) mac(kind byte, text []byte) [sha256.Size]byte {
	m := hmac.New(sha256.New, k.Voters[:])
	m.Write([]byte{kind})
	m.Write(text)
	return [sha256.Size]byte(m.Sum(nil))
}

func (k *Keys) subjectOf(kind byte, text string) subject {
	sum := k.mac(kind, []byte(text))
	return subject(sum[:])
}

// keyOf returns a vote's key in the registers. Each place below mostPlaces gives another key.
func (b *book) keyOf(v *vote, place byte) voteKey {
	of := binary.BigEndian.AppendUint64([]byte{place, byte(v.Source), 0}, uint64(v.Campaign))
	if v.Ham {
		of[2] = 1
	}
	sum := (*b.keys.Load())[0].mac(ofVote, append(of, v.Voter[:]...))
	return voteKey(sum[:])
}

// keyOfStep is keyOf, also for a record. A removed register keeps its room, so a report that is made again gets the
// same one.
func (b *book) keyOfStep(s *step, place byte) voteKey {
	r := s.record
	if r == nil {
		return b.keyOf(&s.vote, place)
	}
	kind := byte(ofRecord)
	if r.Neutral {
		kind = ofNeutral
	}
	sum := (*b.keys.Load())[0].mac(kind, fmt.Appendf(nil, "%d %d %t %q %q %d", place, r.Role, r.Ham, r.Reporter(), r.Message, r.Text))
	return voteKey(sum[:])
}
