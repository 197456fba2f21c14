package console

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"

	"sluice/internal/tenant/provision"
	"sluice/internal/tenant/ruleset"
	"sluice/policy"
	"sluice/settings"
	"sluice/tracking"
)

// outgoingRight is for relay clients and DKIM keys.
const outgoingRight right = "outgoing"

// providedLists are the settings of a tenant that are lists of entries with secrets.
var providedLists = map[string]struct {
	kind string
	set  func(*provision.Plan, []byte) error
}{
	"tokens":  {settings.Token, (*provision.Plan).SetTokens},
	"clients": {settings.Client, (*provision.Plan).SetClients},
	"dkim":    {settings.DKIM, (*provision.Plan).SetSigningKeys},
}

var (
	errNotProvided = conflict("", "Only the configuration file can set this, as it lacks provision.route.")
	errNetworks    = &failure{Status: http.StatusForbidden, Field: "clients", Text: "Only an operator can change the networks of a client."}
)

// tokenHolder returns the program that has a tenant's own token, or nil.
func (c *Console) tokenHolder(token string) *person {
	store, ok := c.site.Provided()
	if !ok {
		return nil
	}
	tenant, t, ok := store.FindToken(token)
	if _, exists := c.resolver.Tenant(tenant); !ok || !exists || tenant == "" {
		return nil
	}
	return c.appointed("token "+t.Name, min(roleNamed(t.Role), admin), tenant)
}

// mayProvide reports whether p may change one of providedLists or provision.Keys for an owner.
func (c *Console) mayProvide(p *person, owner, name string) bool {
	if list, is := providedLists[name]; is {
		return strings.HasPrefix(owner, policy.TenantOwner) && c.maySet(p, owner, list.kind)
	}
	key, is := provision.FindKey(owner, name)
	return is && (key.Admins || p.all || name == ruleset.FileTypesKey) && c.maySet(p, owner, guardedAs(key.Change(owner, "")))
}

// storeFor is backend.Provisioned.Provided for some settings. File types need no provision.route.
func (c *Console) storeFor(names ...string) (_ provision.Store, ok bool) {
	store, ok := c.site.Provided()
	return store, ok || store.Book != nil && areFileTypes(names)
}

func areFileTypes(names []string) bool { return slices.Equal(names, []string{ruleset.FileTypesKey}) }

// changesAsked is changesFor with the settings of package provision. It notes in q what the answer shows once.
func (c *Console) changesAsked(q *call, owner string, in map[string]json.RawMessage) ([]settings.Change, error) {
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
	plan, err := c.beginPlan(q.who, owner, names, all)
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
			return nil, providedFailure(err)
		}
	}
	q.once = plan.Result
	return append(all, plan.Changes...), nil
}

// beginPlan returns a plan for some settings, if p may change them. with are the other changes of the request.
func (c *Console) beginPlan(p *person, owner string, names []string, with []settings.Change) (*provision.Plan, error) {
	store, ok := c.storeFor(names...)
	switch {
	case slices.ContainsFunc(names, func(name string) bool { return !c.mayProvide(p, owner, name) }):
		return nil, errForbidden
	case owner == policy.Everybody && !areFileTypes(names):
		return nil, badInput(names[0], "Only the configuration file sets this for the whole installation.")
	case !ok:
		return nil, errNotProvided
	}
	plan := &provision.Plan{Store: store, Owner: owner}
	if name, is := strings.CutPrefix(owner, policy.TenantOwner); is {
		t, exists := c.resolver.Tenant(name)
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

func providedFailure(err error) error {
	if wrong, is := errors.AsType[*provision.Wrong](err); is {
		return badInput(wrong.Field, tracking.Sentence(wrong.Text))
	}
	return err
}

func isProvided(c settings.Change) bool {
	return slices.Contains([]string{settings.Key, settings.Spool, settings.Token, settings.Client, settings.DKIM}, c.Kind)
}

// checkProvidedPods returns an error if changes have records that some pod would not apply, or that were planned
// without those that this pod lacks. A removal is never held up.
func (c *Console) checkProvidedPods(ctx context.Context, changes []settings.Change) error {
	if slices.ContainsFunc(changes, provisions) || !slices.ContainsFunc(changes, func(c settings.Change) bool { return isProvided(c) && c.Value != "" }) {
		return nil // permitProvision has asked, or need not
	}
	if !c.site.Provisions() { // only file types get here, which all versions apply
		return nil
	}
	return c.checkProvider(ctx, changes)
}

// checkKey keeps the operators' keys from admins. It checks the value again, as Undo may bring back one that the file
// no longer allows.
func (c *Console) checkKey(a *attempt) error {
	name := cmp.Or(a.Name, a.Kind)
	store, ok := c.storeFor(name)
	switch key, is := provision.FindKey(a.Owner, name); {
	case !is || !key.Admins && !a.who.all && name != ruleset.FileTypesKey:
		return errForbidden
	case a.Value == "":
		return nil
	case !ok:
		return errNotProvided
	}
	_, err := store.CheckKey(name, []byte(a.Value))
	return providedFailure(err)
}

func (c *Console) checkClient(a *attempt) error {
	if store, ok := c.site.Provided(); !a.who.all && (!ok || store.ChangesNetworks(a.Change)) {
		return errNetworks
	}
	return nil
}

// providedValues returns what was set for an owner, by name, as far as p may see it.
func (c *Console) providedValues(p *person, owner string) map[string]any {
	store, ok := c.site.Provided()
	if !ok || owner == policy.Everybody || c.over(p, owner) < admin {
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
		all["dkim"] = append([]provision.SigningKey{}, store.SigningKeys(name, c.tenant(name).Domains)...)
	}
	return all
}
