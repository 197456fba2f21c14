// Package ineffective lists the settings that are not in force, and those that may not do what was meant.
//
// It reads the levels of a policy, so it judges the configuration file and people's changes alike. It changes no
// setting's meaning.
package ineffective

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"sluice/policy"
)

// A Setting is an entry of the list.
type Setting struct {
	Owner  string // whose level has it
	Key    string // within that level; "": all of it
	Path   string // in the configuration file; "": it was saved in the console or by the API
	Reason string // with what to write instead
	// IsWarning is set if it fails "check-config --strict". A file that has passed must keep passing, so new entries do not.
	IsWarning bool
	// IsIdle is set only if removing all of Key changes the result of no message, as people delete what is called
	// "not in force". Any other entry is a plain note.
	IsIdle bool
}

// An entry's text begins with one of these.
const (
	IdlePrefix = "not in force: "
	NotePrefix = "check "
)

// String returns the entry without its position.
func (s Setting) String() string {
	name := s.Key
	if s.Owner != policy.Everybody {
		name = cmp.Or(s.Key, "the settings") + " of " + s.Owner
	}
	if s.IsIdle {
		return IdlePrefix + name + ": " + s.Reason
	}
	return NotePrefix + name + ": " + s.Reason
}

// A File is the configuration file.
type File interface {
	// FindLevel returns what the file has for an owner, or nil, and the prefix of its keys' paths.
	FindLevel(owner string) (level *policy.Level, prefix string)
	// IsSet reports whether a key is written, with whatever value.
	IsSet(prefix, key string) bool
	// ListOthers returns the entries for its other sections, and for lists of which a policy keeps no text.
	ListOthers(inForce *policy.Snapshot) []Setting
}

// Saved has those changes of people that no policy.Level shows.
type Saved interface {
	// ListOverridden returns such keys of an owner in the file for which people have saved other values.
	ListOverridden(owner string, isWritten func(key string) bool) []string
	// HasKey reports whether people have saved a key, with whatever value.
	HasKey(owner, key string) bool
	// IsCarried reports whether an owner is the old address of a renamed mailbox that has got its saved settings.
	IsCarried(owner string) bool
}

// A Review makes the list for one policy. It is not for concurrent use.
type Review struct {
	Policy *policy.Snapshot // in force
	File   File
	Saved  Saved // nil: people's changes are not known
	// Modules has what runs each built-in rule. Nil: that is not known.
	Modules map[string]Module
	Relays  bool // a listener takes outgoing mail
	// MayLackChanges is set if people can have saved domains or settings that Policy does not have.
	MayLackChanges bool

	conditions map[string]condition               // by text
	switchedOn map[string]map[string]bool         // by feature; see isOnBelow
	classes    map[classSettings]*policy.Snapshot // see findDefaultAction
}

// NewReview returns a Review of the policy in force, and of the file from which it was made.
func NewReview(inForce *policy.Snapshot, file File) *Review {
	return &Review{
		Policy: inForce, File: file,
		conditions: map[string]condition{}, switchedOn: map[string]map[string]bool{}, classes: map[classSettings]*policy.Snapshot{},
	}
}

// List returns all entries, the gravest first.
func (r *Review) List() []Setting {
	return sorted(append(r.File.ListOthers(r.Policy), r.ListLevels()...))
}

// ListLevels returns the entries of all levels.
func (r *Review) ListLevels() (all []Setting) {
	for owner := range r.Policy.Owners() {
		all = append(all, r.checkLevel(owner)...)
	}
	return sorted(all)
}

// ListOf returns the entries of an owner's own level, and of the groups that it defines.
func (r *Review) ListOf(owner string) []Setting {
	all := r.checkLevel(owner)
	if own, _ := r.Policy.Own(owner); own != nil {
		for i := range own.Groups {
			all = append(all, r.checkLevel(policy.GroupOwner(strings.TrimPrefix(owner, policy.TenantOwner), own.Groups[i].Name))...)
		}
	}
	return sorted(all)
}

// rank puts warnings first, and last what people have overridden, mostly on purpose.
func (s Setting) rank() int {
	switch {
	case s.IsWarning:
		return 0
	case s.Reason == isOverridden, s.Reason == isPartlyOverridden:
		return 2
	}
	return 1
}

func sorted(all []Setting) []Setting {
	slices.SortStableFunc(all, func(a, b Setting) int {
		return cmp.Or(a.rank()-b.rank(), strings.Compare(a.Owner, b.Owner), strings.Compare(a.Key, b.Key))
	})
	return slices.Compact(all)
}

// A level is an owner's own settings under review.
type level struct {
	*Review
	owner   string
	own     *policy.Level   // in force
	above   []*policy.Level // the most specific first
	written *policy.Level   // in the file; nil: nothing is
	prefix  string          // of the paths in written

	overridden []string
	found      []Setting
}

func (r *Review) checkLevel(owner string) []Setting {
	own, source := r.Policy.Own(owner)
	if own == nil {
		return nil
	}
	l := level{Review: r, owner: owner, own: own}
	l.written, l.prefix = r.File.FindLevel(owner)
	if l.written == nil && policy.IsPattern(source.Key) {
		if ofPattern, _ := r.Policy.Own(source.Key); ofPattern == own {
			return nil // the pattern has its own turn
		}
	}
	if l.written == nil && r.Saved != nil && r.Saved.IsCarried(owner) {
		return nil // these records stay only for older pods, and their copies have their own turn
	}
	owners := r.listLevelsOf(owner)
	for _, name := range slices.Backward(owners[:len(owners)-1]) {
		if above, _ := r.Policy.Own(name); above != nil {
			l.above = append(l.above, above)
		}
	}
	l.checkOverrides()
	l.checkReach()
	l.checkMembers()
	l.checkGreylist()
	l.checkLists()
	l.checkDirection(direction{own: own, above: l.above})
	l.checkOutgoing()
	return l.found
}

// listLevelsOf is Policy.LevelsOf, but also finds the tenant of a pattern: that of any name below it.
func (r *Review) listLevelsOf(owner string) []string {
	if policy.IsPattern(owner) {
		return policy.Levels(owner, r.Policy.TenantOf("_"+owner))
	}
	return r.Policy.LevelsOf(owner)
}

// add puts a key on the list as a plain note, and returns its entry.
func (l *level) add(key, format string, args ...any) *Setting {
	s := Setting{Owner: l.owner, Key: key, Reason: fmt.Sprintf(format, args...)}
	isReplaced := slices.ContainsFunc(l.overridden, func(other string) bool { return strings.HasPrefix(key, other) })
	if !isReplaced && l.isWritten(key) {
		s.Path = strings.TrimSuffix(l.prefix+key, ".")
	}
	l.found = append(l.found, s)
	return &l.found[len(l.found)-1]
}

// isWritten reports whether the file has a key of the level.
func (l *level) isWritten(key string) bool { return l.written != nil && l.File.IsSet(l.prefix, key) }

// mailbox returns the owner as an address, if it is one.
func (l *level) mailbox() (m policy.Mailbox, ok bool) {
	if !l.hasDomain() {
		return m, false
	}
	m, err := policy.ParseMailbox(l.owner)
	return m, err == nil
}

// hasDomain reports whether the owner is a mailbox, a domain or a pattern of domains.
func (l *level) hasDomain() bool {
	return !strings.HasPrefix(l.owner, policy.TenantOwner) && !policy.IsGroupOwner(l.owner)
}

// inherit returns the value of the first level that has one.
func inherit[T comparable](own *policy.Level, above []*policy.Level, get func(*policy.Level) T) T {
	value := get(own)
	for _, level := range above {
		value = cmp.Or(value, get(level))
	}
	return value
}
