package site

import (
	"cmp"
	"slices"
	"strings"

	"sluice/config/settings"
	"sluice/console/backend"
	"sluice/filter/llm"
	"sluice/policy"
	"sluice/policy/catalog"
)

// HasModel implements backend.LanguageModel.
func (s *Site) HasModel() bool { return s.conf().LLMSettings != nil }

// FindModelUse implements backend.LanguageModel.
func (s *Site) FindModelUse(tenant string) *backend.ModelUse {
	model, in, owner := s.conf().LLMSettings, s.Policy(), policy.TenantOwner+tenant
	if model == nil {
		return nil
	}
	use := &backend.ModelUse{Model: model.Model, Server: model.Where(), Send: "text", OnFor: []string{}, OffFor: []string{}}
	use.Regulars = s.conf().LLM.Read == "regulars"
	if model.HeaderOnly {
		use.Send = "header"
	}
	levels := llm.ListLevels(in, owner)
	use.On, use.TurnedOff = !llm.IsOff(levels), len(s.book.Of(owner, backend.LLMKind)) > 0
	if use.TurnedOff {
		levels[len(levels)-1] = s.findOperatorsRules(owner)
	}
	use.OffByOperator = llm.IsOff(levels)

	var on, off []string
	for _, other := range s.listModelOwners(in, tenant) {
		switch of, isOff := findModelSetting(in, other); {
		case other == owner, tenant != "" && of != tenant:
		case isOff:
			off = append(off, other)
		default:
			on = append(on, other)
		}
	}
	if use.On && len(off) > 0 || !use.On && len(on) > 0 {
		use.OnFor, use.OffFor = append(use.OnFor, on...), append(use.OffFor, off...)
	}
	return use
}

// findOperatorsRules returns a level with the rules that an owner has from the file, or from the key that replaces them.
func (s *Site) findOperatorsRules(owner string) *policy.Level {
	own, _ := s.FilePolicy().Own(owner)
	level := *cmp.Or(own, &policy.Level{})
	if value := s.book.Secret(owner, settings.Key, "rules"); value != "" {
		if edit := newKeyReader().ReadKey("rules", value); edit != nil {
			edit(&level)
		}
	}
	return &level
}

// listModelOwners returns the owners that turn the model on or off themselves, sorted: all of a tenant, and some others.
func (s *Site) listModelOwners(in *policy.Snapshot, tenant string) []string {
	all := slices.Concat(s.tenantIndex().asking, in.DomainsOf(tenant)) // a domain may have the settings of a pattern
	all = slices.AppendSeq(all, s.book.Find(backend.LLMKind))
	for _, name := range s.GroupNames(tenant) {
		all = append(all, policy.GroupOwner(tenant, name))
	}
	if tenant == "" {
		for r := range s.book.All(backend.LLMKind) {
			all = append(all, r.Owner)
		}
	}
	all = slices.DeleteFunc(all, func(owner string) bool {
		own, _ := in.Own(owner)
		return !llm.HasSwitch(own)
	})
	slices.Sort(all)
	return slices.Compact(all)
}

// findModelSetting returns an owner's tenant, and whether the model is off for the owner.
func findModelSetting(in *policy.Snapshot, owner string) (tenant string, isOff bool) {
	tenant, isTenant := strings.CutPrefix(owner, policy.TenantOwner)
	if of, _, isGroup := policy.ParseGroupOwner(owner); isGroup {
		tenant = of
	} else if !isTenant {
		if policy.IsPattern(owner) {
			owner = "any" + strings.TrimPrefix(owner, "*") // a domain that only the pattern matches
		}
		tenant = in.TenantOf(policy.DomainOf(owner))
	}
	return tenant, llm.IsOff(llm.ListLevels(in, owner))
}

// addLLM exports that the model is turned off. The other rules, and what else is set for these, stay.
func (e *exporter) addLLM(l *exportedLevel, _ []settings.Record) {
	for _, rule := range catalog.AdverseAnswers {
		l.editRule(rule)["off"] = true
	}
}
