package reported

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"sync"
	"time"

	"sluice/fingerprint"
	"sluice/policy/tenure"
)

// An Index has the records of all pods in memory. Only its methods for hits wait for anything.
type Index struct {
	Names  tenure.Names     // required
	Counts Counts           // required
	Now    func() time.Time // required
	Hashed bool             // new records have no local parts
	// Rejudged is called by the pod at which a message gets its first report as not spam, or loses its last one before
	// that expires. It may be nil, and must not wait.
	Rejudged func(message string, isHam bool)

	mu    sync.RWMutex // guards the maps
	byID  map[string]*Record
	lists map[key][]*Record // each with the oldest first
	muted map[Voice]bool
	lures map[uint64]map[fingerprint.ID][]uint32 // the texts of campaigns, by hashLure
}

// A Voice is a voter with one of the two opinions.
type Voice struct {
	Voter [8]byte
	Ham   bool
}

// Mute sets whether the reports of a Voice count only for their reporter, as it was overruled too often.
func (x *Index) Mute(v Voice, muted bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.muted == nil {
		x.muted = map[Voice]bool{}
	}
	x.muted[v] = true
	if !muted {
		delete(x.muted, v)
	}
}

// IsMuted returns what Mute has set.
func (x *Index) IsMuted(v Voice) bool {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return x.muted[v]
}

// A key names one of the lists in which a record is found.
type key struct {
	kind      keyKind
	campaign  fingerprint.ID
	who, what string
}

type keyKind uint8

const (
	ofAll      keyKind = iota
	ofTenant           // who
	ofSpam             // who
	ofHam              // likewise
	ofNeutral          // likewise
	ofMessage          // what
	ofReview           // what; those of staff and operators, also the neutral ones
	ofCampaign         // campaign
	ofCopies           // campaign, and a user as who; without one, those of staff and operators
	ofAuthor           // what, and a user as who; without one, those of all users
	ofSender           // what, and a tenant as who; without one, those of operators
	ofShared           // To as who, and either campaign or an author as what
	ofWarning          // a tenant as who, or none for all tenants; staff's and operators' reports of spam that has copies
	ofCustomer         // an author as what, and who as for ofCopies; the reports that tag a customer, and users' of ham
	ofWave             // see waveKey
)

// waveKey is the same for the reports of one member of staff that tag one campaign, or one customer.
func (r *Record) waveKey() (_ key, ok bool) {
	k := key{kind: ofWave, who: r.Role.String() + "\x00" + Hide(r.Who) + "\x00" + r.Tenant, campaign: cmp.Or(r.Campaigns...)}
	if r.TagsCustomer {
		k.campaign, k.what = 0, Hide(r.Author)+"\x00"+r.CustomerTenant
	}
	return k, r.Role != User && r.Gentle && (r.TagsCustomer || k.campaign != 0)
}

// OfWave returns a report and the others of its wave, the oldest first.
func (x *Index) OfWave(r *Record) []*Record {
	if k, ok := r.waveKey(); ok {
		return x.copyList(k)
	}
	return []*Record{r}
}

func (r *Record) quotaKey() key {
	if r.Neutral {
		return key{kind: ofNeutral, who: r.Reporter()}
	}
	if r.Ham {
		return key{kind: ofHam, who: r.Reporter()}
	}
	return key{kind: ofSpam, who: r.Reporter()}
}

func (r *Record) listKeys() []key {
	if r.Neutral {
		return []key{{kind: ofReview, what: r.Message}, r.quotaKey()}
	}
	keys, user := []key{{kind: ofAll}}, ""
	if r.Role == User {
		user = cmp.Or(r.Reporter(), "unknown")
	}
	for _, id := range r.Campaigns {
		keys = append(keys, key{kind: ofCampaign, campaign: id}, key{kind: ofCopies, campaign: id, who: user})
	}
	if r.Bare {
		return keys
	}
	if r.Role != Operator {
		keys = append(keys, key{kind: ofTenant, who: r.Tenant})
	}
	if r.Role != User && !r.Ham && len(r.Campaigns) > 0 {
		k := key{kind: ofWarning}
		if !r.Everywhere {
			k.who = r.Tenant
		}
		keys = append(keys, k)
	}
	if r.Message != "" {
		keys = append(keys, key{kind: ofMessage, what: r.Message})
	}
	if r.IsReview() {
		keys = append(keys, key{kind: ofReview, what: r.Message})
	}
	if r.TagsAuthor() {
		keys = append(keys, key{kind: ofAuthor, what: Hide(r.Author)}, key{kind: ofAuthor, who: user, what: Hide(r.Author)})
	}
	if r.To != "" && len(r.Campaigns) > 0 {
		keys = append(keys, key{kind: ofShared, who: Hide(r.To), campaign: r.Campaigns[0]})
	}
	if r.To != "" && r.TagsAuthor() {
		keys = append(keys, key{kind: ofShared, who: Hide(r.To), what: Hide(r.Author)})
	}
	if r.TagsCustomer || r.Role == User && r.Ham && r.Author != "" {
		keys = append(keys, key{kind: ofCustomer, who: user, what: Hide(r.Author)})
	}
	if k, ok := r.waveKey(); ok {
		keys = append(keys, k)
	}
	if r.Weighs {
		keys = append(keys, senderKey(r.TenantOrDomain(), r.Sender))
	}
	return append(keys, r.quotaKey())
}

func senderKey(tenant, name string) key {
	return key{kind: ofSender, who: strings.ToLower(tenant), what: Hide(name)}
}

// Compare orders records by time, the same on all pods.
func Compare(a, b *Record) int { return cmp.Or(a.Time.Compare(b.Time), strings.Compare(a.ID, b.ID)) }

// Put adds a record, in place of one with its ID. It is fastest with the oldest first.
func (x *Index) Put(r *Record) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.byID == nil {
		x.byID, x.lists = map[string]*Record{}, map[key][]*Record{}
	}
	x.remove(r.ID)
	x.byID[r.ID] = r
	for _, k := range r.listKeys() {
		at, _ := slices.BinarySearchFunc(x.lists[k], r, Compare)
		x.lists[k] = slices.Insert(x.lists[k], at, r)
	}
}

// Remove removes a record, if there is one.
func (x *Index) Remove(id string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.remove(id)
}

func (x *Index) remove(id string) {
	r := x.byID[id]
	if r == nil {
		return
	}
	delete(x.byID, id)
	for _, k := range r.listKeys() {
		at, _ := slices.BinarySearchFunc(x.lists[k], r, Compare)
		x.lists[k] = slices.Delete(x.lists[k], at, at+1)
		if len(x.lists[k]) == 0 {
			delete(x.lists, k)
		}
	}
}

// Get returns the record with an ID, or nil.
func (x *Index) Get(id string) *Record {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return x.byID[id]
}

func (x *Index) count(k key) int {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return len(x.lists[k])
}

// walk yields the records of a list that are older than one, which may be nil, the newest first. It holds no lock
// while it yields.
func (x *Index) walk(k key, before *Record) iter.Seq[*Record] {
	return func(yield func(*Record) bool) {
		for r := x.findOlder(k, before); r != nil && yield(r); {
			r = x.findOlder(k, r)
		}
	}
}

func (x *Index) findOlder(k key, than *Record) *Record {
	x.mu.RLock()
	defer x.mu.RUnlock()
	list := x.lists[k]
	at := len(list)
	if than != nil {
		at, _ = slices.BinarySearchFunc(list, than, Compare)
	}
	if at == 0 {
		return nil
	}
	return list[at-1]
}

func (x *Index) copyList(k key) []*Record {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return slices.Clone(x.lists[k])
}

// OfCampaign returns the reports of a campaign, the oldest first.
func (x *Index) OfCampaign(id fingerprint.ID) []*Record {
	return x.copyList(key{kind: ofCampaign, campaign: id})
}

// OfCustomer returns the reports of staff that tag all mail of an author.
func (x *Index) OfCustomer(author string) []*Record {
	return x.copyList(key{kind: ofCustomer, what: Hide(author)})
}

// OfMessage returns the reports of the message with an id, the oldest first.
func (x *Index) OfMessage(id string) []*Record { return x.copyList(key{kind: ofMessage, what: id}) }

// WatchHam notes whether the messages of some records are reported as not spam. Records may be nil. The result calls
// Rejudged for those of which that has changed since.
func (x *Index) WatchHam(records ...*Record) (tell func()) {
	isHam := func(message string) bool {
		return slices.ContainsFunc(x.OfMessage(message), func(r *Record) bool { return r.Ham })
	}
	before := map[string]bool{}
	for _, r := range records {
		if r != nil && r.Ham && r.Message != "" && x.Rejudged != nil {
			before[r.Message] = isHam(r.Message)
		}
	}
	return func() {
		for message, was := range before {
			if isHam(message) != was {
				x.Rejudged(message, !was)
			}
		}
	}
}

// FindReview returns the latest record in which staff have judged a message, or nil.
func (x *Index) FindReview(message string) *Record {
	return x.findOlder(key{kind: ofReview, what: message}, nil)
}

// OfAuthor returns the reports with one Who that tag an author's mail.
func (x *Index) OfAuthor(who, author string) []*Record {
	return x.copyList(key{kind: ofAuthor, who: Hide(who), what: Hide(author)})
}

// FindSurplus returns the oldest such report of r's reporter if he may not have one more, or else nil.
func (x *Index) FindSurplus(r *Record) *Record {
	most := r.Role.Limit()
	if r.Neutral {
		most = MostNeutral
	}
	x.mu.RLock()
	defer x.mu.RUnlock()
	if list := x.lists[r.quotaKey()]; len(list) >= most {
		return list[0]
	}
	return nil
}
