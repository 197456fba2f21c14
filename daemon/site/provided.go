package site

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"net/netip"
	"slices"
	"strings"

	lru "github.com/hashicorp/golang-lru/v2"

	"sluice/config"
	"sluice/config/settings"
	"sluice/config/tenant/provision"
	"sluice/config/tenant/ruleset"
	"sluice/daemon/assemble"
	"sluice/mail/dkim/signing"
	"sluice/policy"
	"sluice/quarantine/vault"
)

// This file connects package provision to the configuration, the policy, the vault and the export.

func (s *Site) store() provision.Store { return provision.Store{Book: s.book, File: providedFile{s}} }

// Provided returns the Store for the console. ok is false without provision.route.
func (s *Site) Provided() (_ provision.Store, ok bool) { return s.store(), s.Provisions() }

// addedClients returns policy.RelaySettings.Added for a configuration.
func (s *Site) addedClients(conf *assemble.Loaded) policy.AddedClients {
	if conf.Provision.Route == "" {
		return nil
	}
	return s.store()
}

// AddedKeys returns the DKIM keys that a domain's present tenant has added to it.
func (s *Site) AddedKeys(domain string) []signing.Added {
	if tenant, ours := s.Policy().HolderOf(domain); ours && s.Provisions() {
		return s.store().AddedKeys(tenant, domain)
	}
	return nil
}

// SealTo is vault.Options.SealTo. It reads the records, so it is never behind the policy that makes a copy.
func (s *Site) SealTo(tenant string) (publicKeys []string, isSet bool) {
	value := s.store().Value(policy.TenantOwner+tenant, "seal_to")
	if value == "" {
		return nil, false
	}
	return provision.ReadSealTo([]byte(value)), true
}

// withProvided returns a tenant's section with the may and the contact that were set at run time.
func (s *Site) withProvided(t *config.Tenant) *config.Tenant {
	may, contact := s.store().Value(policy.TenantOwner+t.Name, "may"), s.store().Value(policy.TenantOwner+t.Name, "contact")
	if may == "" && contact == "" {
		return t
	}
	changed := *t
	changed.May = config.May{Users: slices.Clone(t.May.Users), Admins: slices.Clone(t.May.Admins)} // Unmarshal writes into them
	_ = json.Unmarshal([]byte(may), &changed.May)                                                  // each is checked, or empty
	_ = json.Unmarshal([]byte(contact), &changed.Contact)
	return &changed
}

// A providedFile implements provision.File.
type providedFile struct{ *Site }

func (f providedFile) CheckKey(name string, value []byte) ([]string, error) {
	_, found := f.conf().ReadGiven(expandRuleKey(name, value))
	warnings, err := splitGiven(found, name)
	if err != nil {
		return nil, err
	}
	if name == "groups" {
		return warnings, checkGroupFilters(value)
	}
	if name == "seal_to" {
		if err := vault.CheckSealTo(provision.ReadSealTo(value)); err != nil {
			return nil, &provision.Wrong{Field: name, Text: err.Error()}
		}
	}
	return warnings, nil
}

func (f providedFile) CheckClient(user string, networks []string, hasPassword bool) ([]netip.Prefix, []string, error) {
	conf, entry := f.conf(), map[string]any{"name": user, "networks": networks}
	if slices.ContainsFunc(conf.Relay.Clients, func(c config.RelayClient) bool { return c.Name == user }) {
		return nil, nil, &provision.Wrong{Field: ".name", Text: "a client in the configuration file has this user name"}
	}
	if hasPassword {
		entry["password"] = strings.Repeat("x", 64) // the real one may be known only by its hash
	}
	text, _ := json.Marshal(entry) // texts always can be
	given, found := conf.ReadGiven("client", text)
	warnings, err := splitGiven(found, "client")
	if wrong, is := err.(*provision.Wrong); is {
		wrong.Field = strings.TrimPrefix(wrong.Field, "client")
	}
	return given.Networks, warnings, err
}

// splitGiven returns the warnings about a key's value, or its first error.
func splitGiven(found config.Problems, key string) (warnings []string, err error) {
	for _, p := range found {
		if p.At.File == "" {
			p.At.File = key
		}
		if !p.Warning {
			return nil, &provision.Wrong{Field: p.At.File, Text: p.Text}
		}
		warnings = append(warnings, p.At.File+": "+p.Text)
	}
	return warnings, nil
}

func (f providedFile) HasToken(token string) bool {
	return slices.ContainsFunc(f.conf().Console.Tokens, func(t config.Token) bool { return policy.SameSecret(token, string(t.Token)) })
}

func (f providedFile) SigningKeys(domain string) []*signing.Key {
	return f.conf().Keyring.KeysOf(domain)
}

// A keyReader implements settings.KeyReader. Most tenants have the same values, so it remembers the last ones.
type keyReader struct {
	modules *config.Modules
	known   *lru.Cache[[2]string, config.Given]
}

// knownValues is the number of values that a keyReader remembers: 256.
const knownValues = 256

func newKeyReader() keyReader {
	known, _ := lru.New[[2]string, config.Given](knownValues) // fails only without a size
	return keyReader{&config.Modules{Attachments: assemble.RefusedFiles}, known}
}

func (r keyReader) read(key, value string) config.Given {
	given, is := r.known.Get([2]string{key, value})
	if !is {
		name, text := expandRuleKey(key, []byte(value))
		given = config.ReadChecked(name, text, r.modules)
		if name != key && given.Edit != nil {
			given.Edit = mergeRules(given.Edit)
		}
		r.known.Add([2]string{key, value}, given)
	}
	return given
}

func (r keyReader) ReadKey(name, value string) func(*policy.Level) { return r.read(name, value).Edit }
func (r keyReader) ReadSpool(value string) *policy.Spool           { return r.read(settings.Spool, value).Spool }

// expandRuleKey returns a key for a part of one rule as the key "rules", and any other as it is.
func expandRuleKey(name string, value []byte) (string, []byte) {
	if rule, part, is := ruleset.ParseRuleKey(name); is {
		return "rules", fmt.Appendf(nil, `{%q: {%q: %s}}`, rule, part, value)
	}
	return name, value
}

// mergeRules turns an edit that replaces a level's rules into one that lays its scores and actions over them.
func mergeRules(replace func(*policy.Level)) func(*policy.Level) {
	return func(level *policy.Level) {
		all := map[string]policy.RuleSetting{}
		maps.Copy(all, level.Rules) // the file's must not change
		replace(level)
		for name, set := range level.Rules {
			r := all[name]
			r.Score = cmp.Or(set.Score, r.Score)
			if set.Action != nil {
				r.Action, r.Route = set.Action, "" // the route went with the former action
			}
			all[name] = r
		}
		level.Rules = all
	}
}

// editRule returns what is exported for a rule, which begins as the level has it.
func (l *exportedLevel) editRule(name string) section {
	if _, isReplaced := l.changed["rules"]; !isReplaced {
		l.changed["rules"] = l.file["rules"]
	}
	return l.changed.below("rules").below(name)
}

// addKeys exports keys that were set as the file has them.
func (e *exporter) addKeys(l *exportedLevel, records []settings.Record) {
	for _, r := range records {
		var value any
		_ = json.Unmarshal([]byte(r.Value), &value) // checked when it was saved, also for "${file:"
		if rule, part, is := ruleset.ParseRuleKey(r.Name); is {
			l.editRule(rule)[part] = withWholeNumbers(value)
			if part == "action" {
				delete(l.editRule(rule), "route")
			}
			continue
		}
		if written, is := l.file["may"].(map[string]any); is && r.Name == "may" {
			for key, rights := range value.(map[string]any) {
				written[key] = rights
			}
			value = written
		}
		l.changed[r.Name] = withWholeNumbers(value)
	}
}

// withWholeNumbers returns parsed JSON in which 20 is not written as 20.0.
func withWholeNumbers(value any) any {
	switch v := value.(type) {
	case float64:
		if v == math.Trunc(v) && math.Abs(v) < 1<<53 {
			return int64(v)
		}
	case []any:
		for i := range v {
			v[i] = withWholeNumbers(v[i])
		}
	case map[string]any:
		for key := range v {
			v[key] = withWholeNumbers(v[key])
		}
	}
	return value
}

func (e *exporter) addSpool(l *exportedLevel, records []settings.Record) {
	e.remarks = append(e.remarks, fmt.Sprintf("Left out: the spool %q of %q. It belongs under routes.", records[0].Value, l.owner))
}

// addSecrets names the tokens, clients or DKIM keys of an owner.
func (e *exporter) addSecrets(l *exportedLevel, records []settings.Record) {
	key := map[string]string{settings.Token: "console.tokens", settings.Client: "relay.clients", settings.DKIM: "relay.dkim"}[records[0].Kind]
	for _, r := range records {
		e.remarks = append(e.remarks, fmt.Sprintf("Left out: %q of %q, as secrets are never exported. A new one belongs under %s.", r.Name, l.owner, key))
	}
}
