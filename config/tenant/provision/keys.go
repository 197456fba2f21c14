package provision

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"sluice/config/settings"
	"sluice/config/tenant/ruleset"
	"sluice/policy"
)

// A Key is a key of the configuration file that can be set at run time.
type Key struct {
	Name string
	// Admins is set if admins may have the right to it. The others cost storage, name routes, or can turn off
	// protection, and so are for operators.
	Admins bool
	// TenantsOnly is set if domains and mailboxes cannot have it.
	TenantsOnly bool
}

// Keys are all such keys.
var Keys = []Key{
	{Name: "quarantine"}, {Name: "copies"}, {Name: "seal_to", TenantsOnly: true}, {Name: settings.Spool, TenantsOnly: true},
	{Name: "outgoing"}, {Name: "may", TenantsOnly: true}, {Name: "groups", TenantsOnly: true},
	{Name: "protected_names", Admins: true}, {Name: "greylist", Admins: true}, {Name: "sensitivity", Admins: true}, {Name: "contact", Admins: true},
	{Name: "attachments"}, {Name: "rules"}, {Name: "user_rules"},
	{Name: "ambiguity"}, {Name: "over_limit"}, {Name: "unscannable"}, {Name: "shadow"}, {Name: "soft"},
}

// FindKey returns the key with a name, if an owner can have it. A mailbox's sensitivity is its user's, and no such key.
func FindKey(owner, name string) (Key, bool) {
	if _, _, is := ruleset.ParseRuleKey(name); is {
		return Key{Name: name}, true
	}
	i := slices.IndexFunc(Keys, func(k Key) bool { return k.Name == name })
	isTenant := strings.HasPrefix(owner, policy.TenantOwner)
	if i < 0 || Keys[i].TenantsOnly && !isTenant || name == "sensitivity" && !isTenant && strings.Contains(owner, "@") {
		return Key{}, false
	}
	return Keys[i], true
}

// Change returns the change that gives k a value. An empty one removes it.
func (k Key) Change(owner, value string) settings.Change {
	if k.Name == settings.Spool {
		return settings.Change{Owner: owner, Kind: settings.Spool, Value: value}
	}
	return settings.Change{Owner: owner, Kind: settings.Key, Name: k.Name, Value: value}
}

// Value returns the JSON that was set for an owner's key, or "".
func (s Store) Value(owner, name string) string {
	c := Key{Name: name}.Change(owner, "")
	return s.Book.Secret(owner, c.Kind, c.Name)
}

// CheckKey returns an error if a key cannot have a value.
func (s Store) CheckKey(name string, value []byte) (warnings []string, err error) {
	var contact string
	if name == "contact" && json.Unmarshal(value, &contact) == nil && strings.Contains(contact, "@") {
		return nil, wrong(name, "name a web page or a phone number; an address here takes mail from everybody, so only the configuration file can set one")
	}
	return s.File.CheckKey(name, value)
}

// mostRules is the limit of package policy for user_rules. Here it keeps more from being compiled.
const mostRules = 500

// checkRuleSizes refuses user_rules that would take too much memory to compile. CheckKey reports wrong types.
func checkRuleSizes(value any) error {
	rules, _ := value.([]any)
	for i, rule := range rules {
		keys, _ := rule.(map[string]any)
		when, _ := keys["when"].(string)
		if err := ruleset.CheckSize(when); err != nil {
			return wrong(fmt.Sprintf("user_rules[%d].when", i), "%v", err)
		}
	}
	return nil
}

// SetKey sets a key to some JSON. null removes what was set.
func (p *Plan) SetKey(k Key, text []byte) error {
	var value any
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	if !json.Valid(text) || d.Decode(&value) != nil {
		return wrong(k.Name, "this is not JSON")
	}
	if value == nil {
		p.Changes = append(p.Changes, k.Change(p.Owner, ""))
		return nil
	}
	if rules, _ := value.([]any); k.Name == "user_rules" && len(rules) > mostRules {
		return wrong(k.Name, "more than %d", mostRules)
	}
	var sorted bytes.Buffer // so that a repetition changes nothing
	e := json.NewEncoder(&sorted)
	e.SetEscapeHTML(false)
	_ = e.Encode(value) // it was JSON
	change := k.Change(p.Owner, strings.TrimSpace(sorted.String()))
	if long, is := settings.Validate(change).(*settings.Invalid); is && long.Field == "value" {
		return wrong(k.Name, "%s", long.Reason)
	}
	if k.Name == "user_rules" {
		if err := checkRuleSizes(value); err != nil {
			return err
		}
	}
	warnings, err := p.CheckKey(k.Name, sorted.Bytes())
	if err != nil {
		return err
	}
	p.Warnings = append(p.Warnings, warnings...)
	p.Changes = append(p.Changes, change)
	return nil
}

// ReadSealTo returns the public keys in a value of seal_to, which is a list or a single text.
func ReadSealTo(value []byte) (keys []string) {
	var one string
	if json.Unmarshal(value, &keys) != nil {
		_ = json.Unmarshal(value, &one) // if not, an empty key keeps copies from being sealed to another
		return []string{one}
	}
	return keys
}
