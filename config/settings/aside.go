package settings

import (
	"encoding/json"
	"slices"
	"strconv"

	"sluice/config/tenant/ruleset"
	"sluice/policy/tenure"
)

// This file keeps the settings of somebody whose address goes to another, and gives them to whoever turns out to be her.

const (
	// asideNumber is the kind of an aside. Its owner is the address, and its name the number of the next holder. Like
	// that of deeds it is not in kinds, so nothing shows it.
	asideNumber  = 63
	asideVersion = 1
)

// An aside has what was in force for an address when it changed hands.
type aside struct {
	Version  int            `json:"version"`
	Settings []asideSetting `json:"settings,omitempty"`
	// Factor is the second factor. That stays in force, unless Removed is true.
	Factor  string `json:"factor,omitempty"`
	Removed bool   `json:"removed,omitempty"`

	// Ends is true if no question can need it. Then it is kept only for a correction.
	Ends bool `json:"ends,omitempty"`
}

type asideSetting struct {
	Owner string `json:"owner,omitempty"` // of a role, or of an alias that names the address; "": the address
	Kind  string `json:"kind"`
	Name  string `json:"name,omitempty"`
	Value string `json:"value"`
	Until int64  `json:"until,omitempty"`
}

func (a *aside) add(owner string, r record) {
	if k := kindNumbered(r.kind); k != nil {
		a.Settings = append(a.Settings, asideSetting{owner, k.name, string(r.name), string(r.value), r.until})
	}
}

// listPersonal returns the records of an address that are its holder's settings.
func (p *passing) listPersonal(address string) (all []record) {
	for r, rest := recordsOf(&p.book.memory, address).next(); r.raw != nil; r, rest = rest.next() {
		isOfList := slices.Contains(entryNumbers[:], r.kind) || slices.Contains(groupNumbers[:], r.kind) || r.kind == idNumber
		if r.isSetting(p.now) && !isOfList && r.kind != asideNumber && r.kind != authenticatorNumber {
			all = append(all, r)
		}
	}
	return all
}

// readSettings returns what is in force for an address.
func (p *passing) readSettings(address string) *aside {
	a := &aside{Version: asideVersion, Factor: p.valueOf(address, authenticatorNumber, "")}
	for _, r := range p.listPersonal(address) {
		a.add("", r)
	}
	return a
}

// setAside takes an address's settings out of force. number is that of its next holder.
func (p *passing) setAside(address string, number int) *aside {
	a := p.readSettings(address)
	for _, r := range p.listPersonal(address) {
		p.replace(address, r, "")
	}
	p.asides[recordKey{address, asideNumber, strconv.Itoa(number)}] = a
	return a
}

// listAsides returns what was set aside for the holders of an address with the numbers above one and up to another,
// the latest first. Changes of them are saved.
func (p *passing) listAsides(address string, above, upTo int) (all []*aside) {
	stored := map[string][]byte{}
	for _, r := range recordsOf(&p.book.memory, address).ofKind(asideNumber) {
		if r.holds(p.now) {
			stored[string(r.name)] = r.value
		}
	}
	for number := upTo; number > above; number-- {
		key, a := recordKey{address, asideNumber, strconv.Itoa(number)}, new(aside)
		if p.asides[key] == nil && json.Unmarshal(stored[key.name], a) == nil && a.Version == asideVersion {
			p.asides[key] = a
		}
		a = p.asides[key]
		if a != nil {
			all = append(all, a)
		}
	}
	return all
}

func (p *passing) saveAsides() {
	for key, a := range p.asides {
		if len(a.Settings) == 0 && a.Factor == "" && p.valueOf(key.owner, key.kind, key.name) == "" {
			continue
		}
		number, _ := strconv.Atoi(key.name)
		a.Ends = p.deed(key.owner).isDecided(number)
		text, _ := json.Marshal(a) // texts and numbers always can be
		until := int64(0)
		if a.Ends {
			until = p.now + auditTime.Microseconds()
		}
		if string(text) != p.valueOf(key.owner, key.kind, key.name) {
			p.set(key.owner, key.kind, key.name, string(text), until)
		}
	}
}

// place returns the record as which a setting of one address is in force for a mailbox. ok is false if it does not go there.
func (s asideSetting) place(from, to string) (_ recordKey, ok bool) {
	k := kindOf(s.Kind)
	switch {
	case k == nil:
		return recordKey{}, false
	case s.Owner != "":
		return recordKey{s.Owner, k.number, s.Name}, true
	}
	return recordKey{to, k.number, s.Name}, from == to || k.isCarried()
}

// give puts the settings of an address in force for a mailbox, except where something else has been set since.
// allows says which roles and aliases may come back.
func (p *passing) give(a *aside, from, to string, allows func(*kind) bool) {
	for _, s := range a.Settings {
		key, ok := s.place(from, to)
		if !ok || s.Until != 0 && s.Until <= p.now || p.valueOf(key.owner, key.kind, key.name) != "" {
			continue
		}
		if other := kindOf(opposite[s.Kind]); other != nil && p.valueOf(to, other.number, s.Name) != "" {
			continue
		}
		if s.Kind == ruleset.Rule && p.book.replacesRule(s.Name, from, to) {
			continue
		}
		if s.Owner != "" && !allows(kindOf(s.Kind)) || s.Kind == Alias && p.withoutAliases {
			continue
		}
		p.set(key.owner, key.kind, key.name, s.Value, s.Until)
		if s.Kind == Alias {
			p.followAlias(s.Name, s.Value)
		}
	}
}

// withdraw undoes give.
func (p *passing) withdraw(a *aside, from, to string) {
	for _, s := range a.Settings {
		if key, ok := s.place(from, to); ok && p.valueOf(key.owner, key.kind, key.name) == s.Value {
			p.set(key.owner, key.kind, key.name, "", 0)
			if s.Kind == Alias {
				p.followAlias(s.Name, "")
			}
		}
	}
}

// valueOf returns the value of a record, as the changes so far leave it.
func (p *passing) valueOf(owner string, number byte, name string) string {
	key := recordKey{owner, number, name}
	if c, is := p.later[key]; is {
		return c.Value
	}
	if c, is := p.changes[key]; is {
		return c.Value
	}
	if number == authenticatorNumber {
		text, _ := p.book.People().Authenticator(owner)
		return text
	}
	if r := p.recordOf(key); r.holds(p.now) {
		return string(r.value)
	}
	return ""
}

// recordOf returns the latest record of a setting. It reads each owner once, as one can have thousands.
func (p *passing) recordOf(key recordKey) record {
	if p.records[key.owner] == nil {
		p.records[key.owner] = recordsOf(&p.book.memory, key.owner).latest()
	}
	return p.records[key.owner][string(rune(key.kind))+key.name]
}

// set has a record saved after the deeds, so that it is the next holder's.
func (p *passing) set(owner string, number byte, name, value string, until int64) {
	key := recordKey{owner, number, name}
	c := p.replacing(owner, record{kind: number, name: []byte(name), version: p.recordOf(key).version}, value)
	c.Until = tenure.Time(until)
	p.later[key] = c
}
