package settings

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"sluice/console/internal/imports"
	"sluice/console/internal/web"
	"sluice/internal/mail/mailaddr"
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
func (c *Pages) mayProvide(p *web.Person, owner, name string) bool {
	if list, is := providedLists[name]; is {
		return strings.HasPrefix(owner, policy.TenantOwner) && c.rights.MaySet(p, owner, list.kind)
	}
	key, is := provision.FindKey(owner, name)
	return is && (key.Admins || p.All || name == ruleset.FileTypesKey) && c.rights.MaySet(p, owner, web.GuardedAs(key.Change(owner, "")))
}

// changesAsked is changesFor with the settings of package provision. It notes in q what the answer shows once.
func (c *Pages) changesAsked(q *web.Call, owner string, in map[string]json.RawMessage) ([]settings.Change, error) {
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

// ChangesAfter is changesAsked for an owner whom some other changes may yet have to add.
func (c *Pages) ChangesAfter(q *web.Call, others []settings.Change, owner string, in map[string]json.RawMessage) ([]settings.Change, error) {
	return c.judgedBy(c.rights.WithPlan(others)).changesAsked(q, owner, in)
}

// beginPlan returns a plan for some settings, if p may change them. with are the other changes of the request.
func (c *Pages) beginPlan(p *web.Person, owner string, names []string, with []settings.Change) (*provision.Plan, error) {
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
func (c *Pages) providedValues(p *web.Person, owner string) map[string]any {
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

// An advancedPage has the forms for an owner's settings of package provision.
type advancedPage struct {
	Owner    string
	IsTenant bool
	Domains  []string
	Tokens   []provision.Token
	Clients  []provision.Client
	DKIM     []provision.SigningKey
	Keys     []keyForm
	May      may
	Operator bool

	provision.Result
	Saved *web.Note
	Wrong *web.Failure
}

// A keyForm is the form of one key. Choices are its possible values in JSON; without any it takes JSON as text.
type keyForm struct {
	Title, Hint, Example string
	Choices              []string
	IsText               bool // the value is a text, and typed without the quotes of JSON

	Name, Value string
	May, IsSet  bool
}

func choicesOf(words ...string) (all []string) {
	for _, word := range words {
		all = append(all, `"`+word+`"`)
	}
	return all
}

var onOrOff = []string{"true", "false"}

// keyForms has a row for each of provision.Keys.
var keyForms = map[string]keyForm{
	"quarantine":      {Title: "Quarantine", Hint: "In the vault, or with its sender.", Choices: choicesOf("vault", "sender")},
	"copies":          {Title: "Copies", Hint: "Keep a sealed copy of delivered mail in the vault.", Choices: onOrOff},
	"seal_to":         {Title: "Own keys for copies", Hint: "Public age keys that alone open new copies. The console then cannot search or restore them.", Example: `["age1…"]`},
	"spool":           {Title: "Spool", Hint: "Take mail for added domains while their servers are down. false turns it off.", Example: `{"after": "5m", "keep": "14d"}`},
	"outgoing":        {Title: "Limits for outgoing mail", Hint: "Rates, suspension and data loss prevention (DLP).", Example: `{"per_sender": "500/1h", "per_tenant": "10000/1h"}`},
	"may":             {Title: "Rights", Hint: "What users and admins may change themselves.", Example: `{"admins": ["lists", "settings", "people", "outgoing"]}`},
	"groups":          {Title: "Groups", Hint: "Mailboxes that share settings. They replace the groups of the configuration file.", Example: `[{"name": "finance", "members": ["ann@example.org"], "sensitivity": "strict"}]`},
	"protected_names": {Title: "Protected names", Hint: "Mail of anybody else with such a name in From is tagged.", Example: `[{"name": "Ann Smith", "addresses": ["ann@example.org"]}]`},
	"greylist":        {Title: "Greylisting", Hint: "Which mail of new senders is deferred until they try again.", Choices: choicesOf("off", "doubt", "all")},
	"sensitivity":     {Title: "Sensitivity", Hint: "For mailboxes that have not chosen one.", Choices: choicesOf("relaxed", "normal", "strict")},
	"contact":         {Title: "Contact", Hint: "A web page or a phone number for senders of rejected mail.", Example: "https://example.org/mail", IsText: true},
	"attachments":     {Title: "Attachments", Hint: "Files that are rejected.", Example: `{"ban": {"extensions": ["iso"]}}`},
	"rules":           {Title: "Rules", Hint: "What happens to mail with a finding.", Example: `{"literal.gtube": {"action": "tag"}}`},
	"user_rules":      {Title: "Own rules", Hint: "They apply beside those of the levels above.", Example: `[{"name": "offer", "when": "header('subject') contains 'offer'", "score": 3}]`},
	"ambiguity":       {Title: "Ambiguous content", Hint: "Content that mail clients read in different ways.", Choices: choicesOf("scan", "reject")},
	"over_limit":      {Title: "Oversized content", Hint: "Content beyond the limits for unpacking.", Choices: choicesOf("reject", "tag", "accept")},
	"unscannable":     {Title: "Unscanned content", Hint: "Content that too few antivirus engines could scan. closed defers it.", Choices: choicesOf("closed", "tag", "open")},
	"shadow":          {Title: "Shadow mode", Hint: "Count every verdict, but deliver all mail unchanged.", Choices: onOrOff},
	"soft":            {Title: "Soft mode", Hint: "Defer mail instead of rejecting it.", Choices: onOrOff},
}

// Word returns a choice without the quotes of JSON.
func (keyForm) Word(choice string) string { return strings.Trim(choice, `"`) }

// IsWrong reports whether the error is about a setting.
func (p *advancedPage) IsWrong(name string) bool {
	return p.Wrong != nil && strings.HasPrefix(p.Wrong.Field, name)
}

// Name returns the owner as people read it, Back the path of its other settings.
func (p *advancedPage) Name() string { return strings.TrimPrefix(p.Owner, policy.TenantOwner) }
func (p *advancedPage) Back() string { return web.OwnerPath("/settings", p.Owner) }

// AdvancedPath returns the path of the page with an owner's further settings, or "" if he has none.
func (p *SettingsPage) AdvancedPath() string {
	if p.Advanced == nil {
		return ""
	}
	return web.OwnerPath("/settings", p.Owner) + "/advanced"
}

func (c *Pages) showAdvanced(q *web.Call) (any, error) {
	owner, err := c.rights.OwnerOf(q)
	if err != nil {
		return nil, err
	}
	values := c.providedValues(q.Who, owner)
	if values == nil {
		return nil, web.ErrNotFound
	}
	page := &advancedPage{Owner: owner, May: may{}, Operator: q.Who.All}
	if page.Tokens, page.IsTenant = values["tokens"].([]provision.Token); page.IsTenant {
		page.Clients, page.DKIM = values["clients"].([]provision.Client), values["dkim"].([]provision.SigningKey)
		page.Domains = c.setup.Tenant(page.Name()).Domains
	}
	for name := range providedLists {
		page.May[name] = c.mayProvide(q.Who, owner, name)
	}
	for _, key := range provision.Keys {
		f := keyForms[key.Name]
		value, _ := values[key.Name].(json.RawMessage)
		f.Name, f.Value, f.IsSet, f.May = key.Name, string(value), value != nil, c.mayProvide(q.Who, owner, key.Name)
		if f.IsSet && f.IsText {
			_ = json.Unmarshal(value, &f.Value) // it was checked
		} else if f.IsSet && !slices.Contains(f.Choices, f.Value) { // such as a route for quarantine
			var wide bytes.Buffer
			_ = json.Indent(&wide, value, "", "  ") // it was checked
			f.Choices, f.Value = nil, wide.String()
		}
		if f.May || f.IsSet {
			page.Keys = append(page.Keys, f)
		}
	}
	return page, nil
}

// changeAdvanced takes one of the page's forms.
func (c *Pages) changeAdvanced(q *web.Call) (any, error) {
	shown, err := c.showAdvanced(q)
	if err != nil {
		return nil, err
	}
	page, name := shown.(*advancedPage), q.Form("setting")
	plan, err := c.beginPlan(q.Who, page.Owner, []string{name}, nil)
	if err == nil {
		err = web.ProvidedFailure(planForm(q, plan, name))
	}
	if err == nil {
		err = c.gate.Save(q, plan.Changes)
	}
	if err != nil {
		page.Wrong = c.log.FailureOf(err)
		if i := slices.IndexFunc(page.Keys, func(f keyForm) bool { return f.Name == name }); i >= 0 && page.Keys[i].Choices == nil {
			page.Keys[i].Value = q.Form("value")
		}
		return page, err
	}
	if shown, err = c.showAdvanced(q); err != nil {
		return nil, err
	}
	page = shown.(*advancedPage)
	page.Result, page.Saved = plan.Result, c.gate.Saved(q, web.Note{Head: "Saved"})
	return page, nil
}

// planForm adds to a plan what a form says about a setting.
func planForm(q *web.Call, plan *provision.Plan, setting string) error {
	name, remove := mailaddr.Lower(q.Form("name")), q.Form("do") == "remove"
	switch key, isKey := provision.FindKey(plan.Owner, setting); {
	case isKey && (remove || q.Form("value") == ""):
		return plan.SetKey(key, []byte("null"))
	case isKey && keyForms[setting].IsText && q.Form("value")[0] != '"':
		text, _ := json.Marshal(q.Form("value")) // texts always can be
		return plan.SetKey(key, text)
	case isKey:
		return plan.SetKey(key, []byte(q.Form("value")))
	case setting == "dkim":
		domain := q.Form("domain")
		if !slices.Contains(plan.Had, domain) {
			return web.BadInput("dkim", "This is not a domain of the tenant.")
		}
		keys := plan.SigningKeys(strings.TrimPrefix(plan.Owner, policy.TenantOwner), []string{domain})
		if remove {
			keys = slices.DeleteFunc(keys, func(k provision.SigningKey) bool { return k.Selector == name })
		} else {
			keys = append(keys, provision.SigningKey{Domain: domain, Selector: name, Key: q.Form("key")})
		}
		return plan.ReplaceSigningKeys([]string{domain}, keys)
	case remove:
		plan.Remove(providedLists[setting].kind, name)
		return nil
	case providedLists[setting].kind == settings.Token:
		return plan.SetToken(provision.Token{Name: name, Role: q.Form("role"), Renew: true})
	}
	client := provision.Client{Name: name, Renew: q.Form("proof") != "networks"}
	if networks := imports.Words(q.Form("networks")); len(networks) > 0 {
		client.Networks = networks
	}
	return plan.SetClient(client)
}
