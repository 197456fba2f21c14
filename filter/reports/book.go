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

	"sluice/cluster/numbering"
	"sluice/cluster/seal"
	"sluice/filter/reports/reported"
	"sluice/fingerprint"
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
	// mostWrong is the largest number of wrong votes of one opinion with which a user is still heard with that opinion: 1.
	mostWrong = 1
	// mostVotes is the number of a voter's votes from which he gets no more without a record: 200. It stops a
	// single voter from filling the registers.
	mostVotes = 200
	// renewEvery is the least time between two readings of all votes: 500 ms. Reading 10,000 votes
	// takes some 15 ms.
	renewEvery = 500 * time.Millisecond
	// expireEvery is how often expired votes are removed.
	expireEvery = time.Hour
)

// A book has the votes and records of all pods, and updates the catalogue and the index from them.
type book struct {
	registers Memory
	catalogue *fingerprint.Catalogue
	archive   Archive
	keys      atomic.Pointer[[]Keys]    // its own, then those of Accept
	seals     atomic.Pointer[seal.Keys] // of records, from keys
	records   *reported.Index           // those in force
	tenants   sync.Map                  // fingerprint.ID -> standing, if it differs between tenants

	mu        sync.Mutex // guards the rest
	all       map[voteKey]*entry
	votes     map[fingerprint.ID]map[voteKey]*entry // the same, by campaign
	standings map[fingerprint.ID]standing
	voters    map[subject]int             // votes, but for gentle ones
	wrong     map[reported.Voice]int      // campaigns on which it is overruled
	listed    map[string]voteKey          // the registers of what records has
	dormant   map[fingerprint.ID][]*entry // records that are not in force, by their first campaign
	evidence  int                         // votes that are evidence
	reading   int                         // counts readings of all registers
	followed  followed
	room      room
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

// A voteKey identifies a vote by voter, campaign, opinion and sender.
type voteKey = [16]byte

// newBook returns a book without votes. Renew reads them.
func newBook(c Config) *book {
	b := &book{
		registers: c.Memory, catalogue: c.Catalogue, archive: cmp.Or[Archive](c.Archive, noArchive{}),
		all: map[voteKey]*entry{}, votes: map[fingerprint.ID]map[voteKey]*entry{},
		standings: map[fingerprint.ID]standing{}, voters: map[subject]int{}, wrong: map[reported.Voice]int{},
		records: c.Records, listed: map[string]voteKey{}, dormant: map[fingerprint.ID][]*entry{},
	}
	b.setKeys([]Keys{{c.Seed, c.Memory.Keys(VotersPurpose)[0]}})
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
	e.reading = b.reading
	if e.record != nil {
		old := b.all[e.key]
		b.all[e.key] = e
		b.list(e.key, e.record)
		if old != nil && !slices.Equal(old.campaigns(), e.campaigns()) {
			b.settle(cmp.Or(old.campaigns()...))
		}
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
	b.unlist(key)
	if e.record != nil {
		return
	}
	delete(b.votes[e.Campaign], key)
	if len(b.votes[e.Campaign]) == 0 {
		delete(b.votes, e.Campaign)
	}
	b.count(e, -1)
}

// count adds a vote to the counts if n is 1, and removes it if n is -1.
func (b *book) count(e *entry, n int) {
	if e.Source == byGentle { // records have their own limit
		return
	}
	if e.Source.isEvidence() {
		b.evidence += n
	}
	b.voters[e.Voter] += n
	if b.voters[e.Voter] == 0 {
		delete(b.voters, e.Voter)
	}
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

// keyOf returns the key of a new vote in the registers.
func (b *book) keyOf(v *vote) voteKey {
	of := binary.BigEndian.AppendUint64([]byte{byte(v.Source), 0}, uint64(v.Campaign))
	if v.Ham {
		of[1] = 1
	}
	of = binary.BigEndian.AppendUint32(of, uint32(v.link().owner))
	sum := (*b.keys.Load())[0].mac(ofVote, append(of, v.Voter[:]...))
	return voteKey(sum[:])
}

// keyOfRecord returns the key of a new record. A report that two pods get at once, or that is made again, has the same.
func (b *book) keyOfRecord(r *reported.Record) voteKey {
	kind := byte(ofRecord)
	if r.Neutral {
		kind = ofNeutral
	}
	sum := (*b.keys.Load())[0].mac(kind, fmt.Appendf(nil, "0 %d %t %q %q %d", r.Role, r.Ham, r.Reporter(), r.Message, r.Text))
	return voteKey(sum[:])
}
