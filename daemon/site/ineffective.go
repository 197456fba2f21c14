package site

import (
	"cmp"
	"encoding/json"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"
	"weak"

	"sluice/config"
	"sluice/config/ineffective"
	"sluice/config/settings"
	"sluice/config/tenant/factor"
	"sluice/console/backend"
	"sluice/policy"
	"sluice/tracking"
)

func (s *Site) review(state *State) *ineffective.Review {
	r := state.Config.Review(state.Setup.Policy)
	r.Saved, r.MayLackChanges = savedKeys{s}, s.Incomplete()
	return r
}

// An ineffectiveList is kept because making it takes time for each tenant.
type ineffectiveList struct {
	state weak.Pointer[State]
	made  time.Time
	all   []ineffective.Setting
}

// ineffectiveKeep is how long such a list can lack a change that makes no new State, as that of a language: 1 minute.
const ineffectiveKeep = time.Minute

// ListAllIneffective returns the settings that are not in force. The caller must not change them. Unless a person
// has asked, the list is made anew only after a change, and at most once a minute.
func (s *Site) ListAllIneffective(isAsked bool) []ineffective.Setting {
	state, last := s.State(), s.ineffective.Load()
	if last != nil {
		isSame, isRecent := last.state.Value() == state, time.Since(last.made) < ineffectiveKeep
		if isSame && isRecent || !isAsked && (isSame || isRecent) {
			return last.all
		}
	}
	last = &ineffectiveList{weak.Make(state), time.Now(), s.review(state).List()}
	s.ineffective.Store(last)
	return last.all
}

// mostTold is how many settings that are not in force the answer to a change names: 20.
const mostTold = 20

// ListIneffective implements backend.OwnPolicy.
func (s *Site) ListIneffective(owner string, withFile bool) (all []string) {
	if last := s.ineffective.Load(); last != nil { // something was saved just now
		s.ineffective.Store(&ineffectiveList{made: last.made, all: last.all})
	}
	state := s.State()
	var saved []ineffective.Setting
	var written []string
	for _, one := range s.review(state).ListOf(owner) {
		if one.Path == "" {
			saved = append(saved, one)
		} else if withFile && len(written) < mostTold {
			written = append(written, one.Path)
		}
	}
	for _, note := range state.Config.Locate(saved, nil, mostTold) {
		all = append(all, tracking.Sentence(note.Text))
	}
	if len(written) > 0 {
		all = append(all, "In the configuration file, these values are overridden or may not do what was meant: "+strings.Join(written, ", ")+". Status says why.")
	}
	if main := state.Setup.Policy.MainDomain(owner); main != "" {
		all = append(all, "As an alias of "+main+", this domain has that one's settings, lists and groups. Its own count only for addresses that are not joined.")
	}
	return append(all, s.warnOfOutageAddress(owner)...)
}

// savedKeys implements ineffective.Saved.
type savedKeys struct{ *Site }

// keyPart matches each name in a key such as outgoing.rules[leak.card].shadow.
var keyPart = regexp.MustCompile(`\[[^]]*]|[^.[]+`)

func (s savedKeys) HasKey(owner, key string) bool {
	end := strings.IndexAny(key+".", ".[")
	text := s.store().Value(owner, key[:end])
	if text == "" {
		return false
	}
	var value any
	_ = json.Unmarshal([]byte(text), &value) // checked when it was saved
	for _, part := range keyPart.FindAllString(key[end:], -1) {
		keys, _ := value.(map[string]any)
		value = keys[strings.Trim(part, "[]")]
	}
	return value != nil
}

func (s savedKeys) IsCarried(owner string) bool {
	return s.book.People().IsCarried(owner)
}

// overriders tell for each key outside policy.Level whether people have saved another value than the file has.
var overriders = []struct {
	key     string
	differs func(s savedKeys, owner, tenant string) bool
}{
	{"allow", func(s savedKeys, owner, _ string) bool { return s.contradicts(owner, settings.Block) }},
	{"block", func(s savedKeys, owner, _ string) bool { return s.contradicts(owner, settings.Allow) }},
	{"aliases", savedKeys.hasOtherAlias},
	{"language", func(s savedKeys, owner, _ string) bool {
		return slices.ContainsFunc(s.book.Of(owner, settings.Language), func(r settings.Record) bool {
			written, _ := s.fileLook(owner)
			return r.Value != written
		})
	}},
	{"brand", func(s savedKeys, owner, _ string) bool {
		_, written := s.fileLook(owner)
		_, saved := backend.ChangedLook(s.book.Of, owner)
		return saved.Over(written) != written.Over(saved)
	}},
	{"recipients", func(s savedKeys, owner, tenant string) bool {
		return s.hasOther(owner, settings.Recipients, s.FileRecipients(tenant))
	}},
	{"second_factor", func(s savedKeys, owner, tenant string) bool {
		return !s.conf().RequiresFactor[tenant] && s.hasOther(owner, factor.Setting, "optional")
	}},
	{backend.OutageKind, func(s savedKeys, _, tenant string) bool {
		t := s.tenantIndex().written(tenant)
		return t != nil && !strings.EqualFold(s.findOutageAddress(tenant), t.OutageAddress)
	}},
	{"ldap", func(s savedKeys, _, tenant string) bool {
		return s.DirectorySource(tenant) != s.conf().Directories.Sources[tenant]
	}},
	{"oidc", func(s savedKeys, _, tenant string) bool {
		inForce, _ := s.Issuers().Source(tenant)
		return !reflect.DeepEqual(inForce, s.conf().Issuers[tenant])
	}},
	{"may", func(s savedKeys, _, tenant string) bool {
		t := s.tenantIndex().written(tenant)
		return t != nil && !reflect.DeepEqual(s.withProvided(t).May, t.May)
	}},
	{"seal_to", func(s savedKeys, _, tenant string) bool {
		t := s.tenantIndex().written(tenant)
		saved, isSaved := s.SealTo(tenant)
		return t != nil && isSaved && !slices.Equal(saved, t.SealTo)
	}},
}

func (s savedKeys) ListOverridden(owner string, isWritten func(key string) bool) (keys []string) {
	for _, o := range overriders {
		if isWritten(o.key) && o.differs(s, owner, strings.TrimPrefix(owner, policy.TenantOwner)) {
			keys = append(keys, o.key)
		}
	}
	return keys
}

// hasOther reports whether a record of some kind has another value than the written one.
func (s savedKeys) hasOther(owner, kind, written string) bool {
	return slices.ContainsFunc(s.book.Of(owner, kind), func(r settings.Record) bool { return r.Value != written })
}

// contradicts reports whether people have put an entry on an owner's list that the file has on the opposite one.
func (s savedKeys) contradicts(owner, list string) bool {
	saved := map[string]bool{}
	for _, r := range s.book.Of(owner, list) {
		saved[r.Name] = true
	}
	if len(saved) == 0 {
		return false
	}
	entries := s.File(owner).Allow
	if list == settings.Allow {
		entries = s.File(owner).Block
	}
	return slices.ContainsFunc(entries, func(text string) bool {
		entry, _ := policy.NormalEntry(text) // none for the name of a file
		return saved[entry]
	})
}

// hasOtherAlias reports whether one of a tenant's aliases in the file leads elsewhere now.
func (s savedKeys) hasOtherAlias(_, tenant string) bool {
	for alias := range cmp.Or(s.tenantIndex().written(tenant), &config.Tenant{}).Aliases {
		m, _ := policy.ParseMailbox(alias) // checked with the file
		written, _ := s.FilePolicy().NextHop(m)
		if now, _ := s.Policy().NextHop(m); now != written {
			return true
		}
	}
	return false
}
