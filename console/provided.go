package console

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"sluice/console/internal/web"
	"sluice/internal/tenant/provision"
	"sluice/internal/tenant/ruleset"
	"sluice/policy"
	"sluice/settings"
)

// providedLists are the settings of a tenant that are lists of entries with secrets.
var providedLists = map[string]struct {
	kind string
	set  func(*provision.Plan, []byte) error
}{
	"tokens":  {settings.Token, (*provision.Plan).SetTokens},
	"clients": {settings.Client, (*provision.Plan).SetClients},
	"dkim":    {settings.DKIM, (*provision.Plan).SetSigningKeys},
}

// mayProvide reports whether p may change one of providedLists or provision.Keys for an owner.
func (c *settingsPages) mayProvide(p *web.Person, owner, name string) bool {
	if list, is := providedLists[name]; is {
		return strings.HasPrefix(owner, policy.TenantOwner) && c.rights.MaySet(p, owner, list.kind)
	}
	key, is := provision.FindKey(owner, name)
	return is && (key.Admins || p.All || name == ruleset.FileTypesKey) && c.rights.MaySet(p, owner, web.GuardedAs(key.Change(owner, "")))
}

// changesAsked is changesFor with the settings of package provision. It notes in q what the answer shows once.
func (c *settingsPages) changesAsked(q *web.Call, owner string, in map[string]json.RawMessage) ([]settings.Change, error) {
	usual, names := maps.Clone(in), []string(nil)
	for _, name := range slices.Sorted(maps.Keys(in)) {
		_, isKey := provision.FindKey(owner, name)
		if _, isList := providedLists[name]; isKey || isList && strings.HasPrefix(owner, policy.TenantOwner) {
			delete(usual, name)
			names = append(names, name)
		}
	}
	all, err := c.changesFor(q, owner, usual)
	if err != nil || len(names) == 0 {
		return all, err
	}
	plan, err := c.beginPlan(q.Who, owner, names, all)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if key, is := provision.FindKey(owner, name); is {
			err = plan.SetKey(key, in[name])
		} else {
			err = providedLists[name].set(plan, in[name])
		}
		if err != nil {
			return nil, web.ProvidedFailure(err)
		}
	}
	q.Once = plan.Result
	return append(all, plan.Changes...), nil
}

// changesAfter is changesAsked for an owner whom some other changes may yet have to add.
func (c *settingsPages) changesAfter(q *web.Call, others []settings.Change, owner string, in map[string]json.RawMessage) ([]settings.Change, error) {
	return c.judgedBy(c.rights.WithPlan(others)).changesAsked(q, owner, in)
}

// beginPlan returns a plan for some settings, if p may change them. with are the other changes of the request.
func (c *settingsPages) beginPlan(p *web.Person, owner string, names []string, with []settings.Change) (*provision.Plan, error) {
	store, ok := c.setup.StoreFor(names...)
	switch {
	case slices.ContainsFunc(names, func(name string) bool { return !c.mayProvide(p, owner, name) }):
		return nil, web.ErrForbidden
	case owner == policy.Everybody && !web.AreFileTypes(names):
		return nil, web.BadInput(names[0], "Only the configuration file sets this for the whole installation.")
	case !ok:
		return nil, web.ErrNotProvided
	}
	plan := &provision.Plan{Store: store, Owner: owner}
	if name, is := strings.CutPrefix(owner, policy.TenantOwner); is {
		t, exists := c.setup.Resolver.Tenant(name)
		plan.IsNew, plan.Had, plan.Gets = !exists, t.Domains, slices.Clone(t.Domains)
	}
	for _, change := range with {
		if change.Kind == settings.Domain && change.Value != "" {
			plan.Gets = append(plan.Gets, change.Owner)
		} else if change.Kind == settings.Domain {
			plan.Gets = slices.DeleteFunc(plan.Gets, func(domain string) bool { return domain == change.Owner })
		}
	}
	return plan, nil
}

// providedValues returns what was set for an owner, by name, as far as p may see it.
func (c *settingsPages) providedValues(p *web.Person, owner string) map[string]any {
	store, ok := c.site.Provided()
	if !ok || owner == policy.Everybody || c.rights.Over(p, owner) < web.Admin {
		return nil
	}
	all := map[string]any{}
	for _, key := range provision.Keys {
		if value := store.Value(owner, key.Name); value != "" {
			all[key.Name] = json.RawMessage(value)
		}
	}
	if name, is := strings.CutPrefix(owner, policy.TenantOwner); is {
		all["tokens"] = append([]provision.Token{}, store.Tokens(name)...)
		all["clients"] = append([]provision.Client{}, store.Clients(name)...)
		all["dkim"] = append([]provision.SigningKey{}, store.SigningKeys(name, c.setup.Tenant(name).Domains)...)
	}
	return all
}
