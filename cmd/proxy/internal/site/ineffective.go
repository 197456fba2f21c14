package site

import (
	"encoding/json"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"sluice/console"
	"sluice/internal/problem/ineffective"
	"sluice/internal/tenant/factor"
	"sluice/policy"
	"sluice/settings"
	"sluice/tracking"
)

// Review returns what lists the settings that are not in force in a State, those of people too.
func (s *Site) Review(state *State) *ineffective.Review {
	r := state.Config.Review(state.Setup.Policy)
	r.Saved, r.MayLackDomains = savedKeys{s}, s.Incomplete()
	return r
}

// mostTold is how many settings that are not in force the answer to a change names: 20.
const mostTold = 20

// ListIneffective implements backend.OwnPolicy.
func (s *Site) ListIneffective(owner string, withFile bool) (all []string) {
	state := s.State()
	list := slices.DeleteFunc(s.Review(state).ListOf(owner), func(one ineffective.Setting) bool { return one.Path != "" && !withFile })
	for _, note := range state.Config.Locate(list, nil, mostTold) {
		all = append(all, tracking.Sentence(note.Text))
	}
	return all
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

// overriders tell for each key outside policy.Level whether people have saved another value than the file has.
var overriders = []struct {
	key     string
	differs func(s savedKeys, owner, tenant string) bool
}{
	{"allow", func(s savedKeys, owner, _ string) bool { return s.hasEntry(owner, settings.Block, s.File(owner).Allow) }},
	{"block", func(s savedKeys, owner, _ string) bool { return s.hasEntry(owner, settings.Allow, s.File(owner).Block) }},
	{"aliases", savedKeys.hasOtherAlias},
	{"language", func(s savedKeys, owner, _ string) bool {
		written, _ := s.fileLook(owner)
		return s.hasOther(owner, settings.Language, written)
	}},
	{"brand", func(s savedKeys, owner, _ string) bool {
		_, written := s.fileLook(owner)
		_, saved := console.ChangedLook(s.book, owner)
		return saved.Over(written) != written.Over(saved)
	}},
	{"recipients", func(s savedKeys, owner, tenant string) bool {
		return s.hasOther(owner, settings.Recipients, s.FileRecipients(tenant))
	}},
	{"second_factor", func(s savedKeys, owner, tenant string) bool {
		return !s.conf().RequiresFactor[tenant] && s.hasOther(owner, factor.Setting, "optional")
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

// hasEntry reports whether people have put one of the entries on an owner's list.
func (s savedKeys) hasEntry(owner, list string, entries []string) bool {
	saved := map[string]bool{}
	for _, r := range s.book.Of(owner, list) {
		saved[r.Name] = true
	}
	return len(saved) > 0 && slices.ContainsFunc(entries, func(text string) bool {
		entry, _ := policy.NormalEntry(text) // none for the name of a file
		return saved[entry]
	})
}

// hasOtherAlias reports whether one of a tenant's aliases in the file leads elsewhere now.
func (s savedKeys) hasOtherAlias(owner, _ string) bool {
	for alias := range s.File(owner).Aliases {
		m, _ := policy.ParseMailbox(alias) // checked with the file
		written, _ := s.FilePolicy().NextHop(m)
		if now, _ := s.Policy().NextHop(m); now != written {
			return true
		}
	}
	return false
}
