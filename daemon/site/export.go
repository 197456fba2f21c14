package site

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml"

	"sluice/config"
	"sluice/config/settings"
	"sluice/config/tenant/factor"
	"sluice/config/tenant/ruleset"
	"sluice/console/backend"
	"sluice/console/lesson"
	"sluice/policy"
	"sluice/policy/banlist"
	"sluice/policy/routing"
	"sluice/policy/tenure"
)

// A section is a map in the configuration file. Its texts are as the file has them: "${file:…}" is
// not replaced, and people's texts have passed config.Literal.
type section map[string]any

// below returns the map at a key, which it adds if there is none.
func (s section) below(key string) section {
	if _, ok := s[key].(map[string]any); !ok {
		s[key] = map[string]any{}
	}
	return s[key].(map[string]any)
}

// An exporter collects the keys that people changed.
type exporter struct {
	*Site
	at      func(owner string) backend.Values
	index   *tenantIndex
	file    map[string]section       // see fileOf
	out     map[string]section       // the result, by tenant; "" is the top level
	aliases map[string]policy.Source // where the file has each alias; nil: not needed yet
	remarks []string                 // about changes that the file cannot have
}

// exports has for each kind of change how it gets into the file. Nil: it is no setting.
var exports = map[string]func(*exporter, *exportedLevel, []settings.Record){
	settings.Allow: (*exporter).addEntries, settings.Block: (*exporter).addEntries,
	banlist.Setting: (*exporter).addBanned, banlist.PageRecords: (*exporter).addBanned,
	ruleset.Rule: (*exporter).addRuleset, ruleset.ProtectedName: (*exporter).addRuleset, ruleset.Exception: (*exporter).addRuleset,
	routing.TLS: (*exporter).addRouting, routing.Domain: (*exporter).addRouting,
	settings.Threshold: (*exporter).addThresholds, settings.Digest: (*exporter).addDigest,
	settings.SubjectMark: (*exporter).addText, settings.Sensitivity: (*exporter).addText,
	settings.Alias: (*exporter).addAliases, settings.Servers: (*exporter).addServers,
	settings.Admin: (*exporter).addPeople, settings.Helpdesk: (*exporter).addPeople,
	routing.AliasOf:   (*exporter).addText,
	settings.Language: (*exporter).addText, settings.Brand: (*exporter).addBrand,
	settings.Release: nil, settings.Ask: nil, settings.Delete: nil, settings.OIDC: nil,
	settings.Read: nil, settings.Search: nil, settings.Download: nil, settings.Restore: nil, settings.Erase: nil, settings.SignIn: nil,
	tenure.PassedOn: nil, tenure.SignedOut: nil,
	settings.Resume: nil, lesson.Change: nil, backend.RejectionKind: nil, backend.AppealKind: nil,
	settings.Recipients: (*exporter).addText, settings.Mailboxes: nil, settings.LDAP: nil,
	settings.Tenant: (*exporter).addTenant, settings.Domain: (*exporter).addDomain,
	backend.ProtectionKind: (*exporter).addProtection, backend.ChecklistKind: nil, backend.ForwardingKind: (*exporter).addForwarding,
	backend.SummaryKind: nil, factor.Setting: (*exporter).addText, factor.Kind: nil, backend.LLMKind: (*exporter).addLLM,
	backend.OutageKind: (*exporter).addText,
	settings.Key:       (*exporter).addKeys, settings.Spool: (*exporter).addSpool,
	settings.Token: (*exporter).addSecrets, settings.Client: (*exporter).addSecrets, settings.DKIM: (*exporter).addSecrets,
}

// IsExported reports whether Export includes a kind of change.
func IsExported(kind string) bool { return exports[kind] != nil }

// An exportedLevel is the settings of one owner.
type exportedLevel struct {
	owner, tenant string
	file, changed section // what the file has, and the keys that replace some of it
}

// list returns the list at a key, as it is so far. Whoever changes it has to put it into changed.
func (l *exportedLevel) list(key string) []any {
	if all, changed := l.changed[key].([]any); changed {
		return all
	}
	all, _ := l.file[key].([]any)
	return append([]any{}, all...)
}

// Export returns as YAML the keys that people changed, with their current values. These can replace the same
// keys in the configuration file. at is console.Console.At.
func (s *Site) Export(tenant string, at func(owner string) backend.Values) (string, error) {
	s.Refresh()
	e := &exporter{Site: s, at: at, index: s.tenantIndex(), file: map[string]section{}, out: map[string]section{}}
	changed := map[string]map[string][]settings.Record{} // by owner and kind
	for r := range s.book.Select(IsExported) {
		if changed[r.Owner] == nil {
			changed[r.Owner] = map[string][]settings.Record{}
		}
		changed[r.Owner][r.Kind] = append(changed[r.Owner][r.Kind], r)
	}
	s.moveJoined(changed)
	depth := func(owner string) int { return len(policy.Levels(owner, "any")) } // as policy lays them
	for _, owner := range slices.SortedFunc(maps.Keys(changed), func(a, b string) int { return cmp.Or(depth(a)-depth(b), cmp.Compare(a, b)) }) {
		name, isTenant := strings.CutPrefix(owner, policy.TenantOwner)
		if of, _, isGroup := policy.ParseGroupOwner(owner); isGroup {
			name = of
		} else if !isTenant {
			name = s.Policy().TenantOf(policy.DomainOf(owner))
		}
		if tenant == "" || name == tenant {
			e.addOwner(&exportedLevel{owner: owner, tenant: name, changed: section{}}, changed[owner])
		}
	}
	return e.text()
}

// moveJoined gives the lists of addresses at alias domains to their mailboxes. An entry in the file would separate them.
func (s *Site) moveJoined(changed map[string]map[string][]settings.Record) {
	for _, owner := range slices.Collect(maps.Keys(changed)) {
		if m, err := policy.ParseMailbox(owner); err != nil || !s.Policy().IsJoined(m) {
			continue
		}
		delete(changed, owner)
		mailbox := s.Mailbox(owner)
		for _, kind := range []string{settings.Allow, settings.Block} {
			if all := s.book.Of(mailbox, kind); len(all) > 0 {
				if changed[mailbox] == nil {
					changed[mailbox] = map[string][]settings.Record{}
				}
				changed[mailbox][kind] = all
			}
		}
	}
}

// fileOf returns the keys that the file has for a tenant. Only those with changes are read.
func (e *exporter) fileOf(tenant string) section {
	if e.file[tenant] == nil {
		e.file[tenant] = e.index.dumpTenant(tenant)
	}
	return e.file[tenant]
}

// locateAliases returns where the file has each alias.
func (x *tenantIndex) locateAliases() map[string]policy.Source {
	all := map[string]policy.Source{}
	add := func(t *config.Tenant) {
		for key := range t.Aliases {
			if m, err := policy.ParseMailbox(key); err == nil {
				all[string(m.AppendAddress(nil))] = policy.Source{Tenant: t.Name, Key: key}
			}
		}
	}
	add(&x.top)
	for i := range x.conf.Tenants {
		add(&x.conf.Tenants[i])
	}
	return all
}

// sectionOf returns the section of a tenant, which it adds if there is none.
func sectionOf(all map[string]section, tenant string) section {
	if all[tenant] == nil {
		all[tenant] = section{}
	}
	return all[tenant]
}

// addOwner adds an owner's changes, at the place where the file has his settings.
func (e *exporter) addOwner(l *exportedLevel, records map[string][]settings.Record) {
	if _, name, isGroup := policy.ParseGroupOwner(l.owner); isGroup {
		e.addGroup(l, name, records)
		return
	}
	key := mapKeyOf(l.owner)
	_, at := e.FilePolicy().Own(l.owner)
	isTenant := strings.HasPrefix(l.owner, policy.TenantOwner)
	if isTenant {
		l.file = e.fileOf(l.tenant)
	} else if at.Key != "" {
		l.file = e.index.dumpEntry(l.owner, at)
	}
	for _, kind := range slices.Sorted(maps.Keys(records)) {
		exports[kind](e, l, records[kind])
	}
	switch {
	case len(l.changed) == 0:
	case isTenant:
		maps.Copy(sectionOf(e.out, l.tenant), l.changed)
	case at.Key != "" && !policy.IsPattern(at.Key):
		maps.Copy(sectionOf(e.out, at.Tenant).below(key).below(at.Key), l.changed)
	default: // a new entry; a pattern will no longer count for the domain, so it gets a copy
		to := sectionOf(e.out, l.tenant).below(key).below(l.owner)
		maps.Copy(to, l.file)
		maps.Copy(to, l.changed)
	}
}

// addEntries adds entries after those of the file. People's entries count first, which the file
// cannot say; but it can do without the same entry on the other list.
func (e *exporter) addEntries(l *exportedLevel, records []settings.Record) {
	key, other := records[0].Kind, settings.Allow
	if key == other {
		other = settings.Block
	}
	theirs := map[string]bool{}
	for _, r := range records {
		theirs[r.Name] = true
	}
	isTheirs := func(item any) bool {
		text, _ := item.(string)
		entry, err := policy.NormalEntry(text)
		return err == nil && theirs[entry]
	}
	entries := slices.DeleteFunc(l.list(key), isTheirs)
	for _, r := range records {
		entries = append(entries, config.Literal(r.Name)) // no valid entry begins with "file:"
	}
	l.changed[key] = entries
	if others := l.list(other); slices.ContainsFunc(others, isTheirs) {
		l.changed[other] = slices.DeleteFunc(others, isTheirs)
	}
}

func (e *exporter) addThresholds(l *exportedLevel, records []settings.Record) {
	all, set := l.changed.below("thresholds"), e.at(l.owner).Thresholds
	if written, ok := l.file["thresholds"].(map[string]any); ok {
		maps.Copy(all, written)
	}
	names := []string{"tag", "quarantine", "reject"} // the top level loses its defaults if one is written
	for _, r := range records {
		names = append(names, r.Name)
	}
	for _, name := range names {
		if points := set.Named(name); points != nil && *points != nil {
			all[name] = **points
		}
	}
}

func (e *exporter) addText(l *exportedLevel, records []settings.Record) {
	text := records[0].Value
	if strings.TrimSpace(text) == "" {
		text = "" // blanks alone mean no mark
	}
	l.changed[records[0].Kind] = config.Literal(text)
}

func (e *exporter) addDigest(l *exportedLevel, _ []settings.Record) {
	d, to := cmp.Or(e.at(l.owner).Digest, &settings.Digests{}), l.changed.below("digest")
	if d.At != nil {
		to["at"] = d.At
	}
	if d.Full != nil {
		to["full"] = *d.Full
	}
	for key, text := range map[string]string{"zone": d.Zone, "to": d.To} {
		if text != "" {
			to[key] = config.Literal(text)
		}
	}
}

// addAliases puts each alias where the file has it already, or else under the owner's tenant.
func (e *exporter) addAliases(l *exportedLevel, records []settings.Record) {
	if e.aliases == nil {
		e.aliases = e.index.locateAliases()
	}
	for _, r := range records {
		at, written := e.aliases[r.Name]
		if !written {
			at = policy.Source{Tenant: l.tenant, Key: r.Name}
			e.aliases[r.Name] = at
		}
		out := sectionOf(e.out, at.Tenant)
		if out["aliases"] == nil {
			out["aliases"] = e.index.dumpAliases(at.Tenant)
		}
		out.below("aliases")[at.Key] = config.Literal(r.Value) // keys are always text
	}
}

func (e *exporter) addPeople(l *exportedLevel, records []settings.Record) {
	key := map[string]string{settings.Admin: "admins", settings.Helpdesk: "helpdesk"}[records[0].Kind]
	for _, r := range records {
		if l.tenant == "" && len(e.Tenants()) > 1 {
			e.remarks = append(e.remarks, fmt.Sprintf("Left out: %q under %s. It is appointed for the domains without a tenant; the file would give it all tenants.", r.Name, key))
		} else if people, name := l.list(key), config.Literal(r.Name); !slices.Contains(people, any(name)) {
			l.changed[key] = append(people, name)
		}
	}
}

func (e *exporter) addServers(l *exportedLevel, records []settings.Record) {
	e.remarks = append(e.remarks, fmt.Sprintf("Left out: the servers %q of %q. They belong under routes.", records[0].Value, l.owner))
}

func (e *exporter) addRouting(l *exportedLevel, records []settings.Record) {
	for _, r := range records {
		what := fmt.Sprintf("tls: %s of %q", r.Value, l.owner)
		if r.Kind == routing.Domain {
			what = fmt.Sprintf("the added domain %q", r.Name)
		}
		e.remarks = append(e.remarks, "Left out: "+what+". It belongs under routes.")
	}
}

func (e *exporter) addTenant(l *exportedLevel, _ []settings.Record) { sectionOf(e.out, l.tenant) }

// addDomain adds a domain to those of its tenant, unless its record is not in force.
func (e *exporter) addDomain(l *exportedLevel, records []settings.Record) {
	if l.tenant != records[0].Value {
		return
	}
	const remark = "Provisioned domains are listed under their tenants. In the file, each also needs a route."
	if !slices.Contains(e.remarks, remark) {
		e.remarks = append(e.remarks, remark)
	}
	tenant := exportedLevel{file: e.fileOf(l.tenant), changed: sectionOf(e.out, l.tenant)}
	tenant.changed["domains"] = append(tenant.list("domains"), l.owner)
}

// text returns the result as YAML.
func (e *exporter) text() (string, error) {
	var out strings.Builder
	for _, remark := range e.remarks {
		out.WriteString("# " + remark + "\n")
	}
	top := sectionOf(e.out, "")
	var list []yaml.MapSlice
	for _, name := range slices.Sorted(maps.Keys(e.out))[1:] {
		list = append(list, append(yaml.MapSlice{{Key: "name", Value: quoted(config.Literal(name))}}, quoted(map[string]any(e.out[name])).(yaml.MapSlice)...))
	}
	if list != nil {
		top["tenants"] = list
	}
	if len(top) == 0 {
		return out.String() + "# The console has no changes that can be exported.", nil
	}
	text, err := yaml.Marshal(quoted(map[string]any(top)))
	return out.String() + string(text), err
}

// A quotedText is written in double quotes.
type quotedText string

// MarshalYAML implements yaml.BytesMarshaler. Go's notation for \x and \u is YAML's as well.
func (t quotedText) MarshalYAML() ([]byte, error) { return []byte(strconv.Quote(string(t))), nil }

// needsNoQuotes matches texts of which no part has a meaning in YAML. The library quotes words such as "true".
var needsNoQuotes = regexp.MustCompile(`^[a-z][a-z0-9_.@+-]*$`)

// quoted returns a value whose maps are sorted, and whose other texts are written in quotes. The
// library leaves some of them bare, and then reads something else.
func quoted(value any) any {
	switch v := value.(type) {
	case string:
		if !needsNoQuotes.MatchString(v) {
			return quotedText(v)
		}
	case []any:
		all := make([]any, len(v))
		for i := range v {
			all[i] = quoted(v[i])
		}
		return all
	case map[string]any:
		all := yaml.MapSlice{}
		for _, key := range slices.Sorted(maps.Keys(v)) {
			all = append(all, yaml.MapItem{Key: key, Value: quoted(v[key])})
		}
		return all
	}
	return value
}
