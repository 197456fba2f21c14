package settings

import (
	"bytes"
	"encoding/json"
	"iter"
	"regexp"
	"slices"

	"sluice/config/tenant/ruleset"
	"sluice/policy"
)

// Kinds of changes that give a tenant what otherwise only the configuration file can. Their values are JSON.
const (
	Key    = "key"    // anybody; Name: a key of the file, such as copies
	Spool  = "spool"  // a tenant; for the route of its provisioned domains, false for none
	Token  = "token"  // a tenant; Name: that of a token for the API
	Client = "client" // a tenant; Name: that of a relay client
	DKIM   = "dkim"   // a domain; Name: the selector
)

const (
	keyNumber    = 40
	spoolNumber  = 41
	tokenNumber  = 42
	clientNumber = 43
)

// A KeyReader knows what the keys of the configuration file mean. Its results are not changed.
type KeyReader interface {
	// ReadKey returns the edit that a record of the kind Key makes, or nil if it makes none.
	ReadKey(name, value string) func(*policy.Level)
	// ReadSpool returns what a record of the kind Spool says, or nil for no spool.
	ReadSpool(value string) *policy.Spool
}

// maxKeyValue is the longest value of the kind Key, in bytes: 64 KiB, some hundred rules or names.
const maxKeyValue = 64 << 10

var plainName = regexp.MustCompile(`^[a-z0-9][a-z0-9._-]{0,62}$`)

func checkNamedJSON(owner, name, value string) (string, string, error) {
	if !plainName.MatchString(name) {
		return "", "", invalid("name", "a name has up to 63 small letters, digits, dots, hyphens and underscores, and begins with a letter or digit")
	}
	if owner == policy.Everybody && ruleset.AreEveryday(name) {
		owner = ""
	}
	return name, value, checkJSON(owner, value)
}

func checkSpool(owner, name, value string) (string, string, error) {
	if err := checkNoName(name); err != nil {
		return "", "", err
	}
	return "", value, checkJSON(owner, value)
}

func checkJSON(owner, value string) error {
	switch {
	case owner == policy.Everybody:
		return invalid("owner", "only the configuration file sets this for the whole installation")
	case len(value) > maxKeyValue:
		return invalid("value", "longer than 64 KiB")
	case value != "" && !json.Valid([]byte(value)):
		return invalid("value", "not JSON")
	}
	return nil
}

// readKeys sets what p's records mean, if it takes a KeyReader to know.
func (b *Book) readKeys(p *part) {
	switch reader := b.config.Reader; {
	case reader == nil:
	case p.kind == spoolNumber:
		p.spool = reader.ReadSpool(string(p.records[0].value))
	case p.kind == keyNumber:
		for _, r := range p.records {
			if edit := reader.ReadKey(string(r.name), string(r.value)); edit != nil {
				p.edits = append(p.edits, edit)
			}
		}
	}
}

// keysFirst moves the parts of the kind Key to the front. Parts are tried in turn, and a threshold may need a key.
func keysFirst(parts []part) []part {
	if !slices.ContainsFunc(parts, func(p part) bool { return p.kind == keyNumber }) {
		return parts
	}
	others, keys := partition(parts, func(p part) bool { return p.kind == keyNumber })
	return append(keys, others...)
}

// Secrets is Of with the values of secret records. Like Secret it is only for the code that uses them.
func (b *Book) Secrets(owner, kind string) (all []Change) {
	k := kindOf(kind)
	owner, _, err := normalOwner(owner)
	if k == nil || err != nil {
		return nil
	}
	for _, r := range recordsFrom(&b.memory, owner, k.number).ofKind(k.number) {
		if r.holds(b.now().UnixMicro()) {
			all = append(all, Change{Owner: owner, Kind: kind, Name: string(r.name), Value: string(r.value)})
		}
	}
	return all
}

// termPrefix sets terms apart from the owners in a belowIndex.
const termPrefix = "term "

// terms returns the terms by which Find finds a record.
func (r record) terms(owner string) []string {
	switch {
	case len(r.value) == 0:
	case r.kind == tokenNumber, r.kind == clientNumber:
		var v struct{ Terms []string }
		_ = json.Unmarshal(r.value, &v) // without terms it is not found
		return v.Terms
	case r.kind == spoolNumber:
		return []string{Spool}
	case r.kind == keyNumber && string(r.name) == "greylist":
		return []string{"greylist"}
	case r.kind == keyNumber && string(r.name) == "copies":
		return []string{"copies", "copies " + policy.DomainOf(owner)}
	case r.kind == keyNumber && string(r.name) == "rules" && bytes.Contains(r.value, []byte(`"llm.`)):
		return []string{llmKind}
	}
	return nil
}

// Find yields the owners that have, or had, a record with a term, without reading all records. Tokens and clients
// list their terms in their values, under "terms". A Spool has the term "spool". The Key copies has "copies", and
// "copies " followed by its owner's domain. The Key rules has "llm" if it names a rule of that module.
// The Key greylist has its name. The loop's body must not call Find or anything about claims.
func (b *Book) Find(term string) iter.Seq[string] {
	return func(yield func(string) bool) {
		b.below.mu.RLock()
		defer b.below.mu.RUnlock()
		for owner := range b.below.owners[termPrefix+term] {
			if !yield(owner) {
				return
			}
		}
	}
}
