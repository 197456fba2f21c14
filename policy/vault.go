package policy

// InVault as Level.Quarantine holds quarantined mail in the vault, if Settings.Vault is set.
// Otherwise it is a name like any other, which a route may have.
const InVault = "vault"

// inVault is the route of mail that is held in the vault. It has no servers.
var inVault = &Route{Name: InVault}

// IsVault reports whether mail on the route is held in the vault. rt can be nil.
func (rt *Route) IsVault() bool { return rt == inVault }

// addVault makes the vault known by its name. Call it before the routes are added.
func (b *builder) addVault(settings *Settings) {
	if settings.Vault {
		b.byName.set(InVault, inVault)
	}
}

// errNoRoute returns the problem with a name that no route has.
func errNoRoute(name string) string {
	if name == InVault {
		return `no route has this name, and there is no vault: set "vault.key"`
	}
	return "no route has this name"
}

// Copies reports whether the vault keeps a copy of the recipients' delivered mail.
func (sc *Scope) Copies() bool { return sc != nil && sc.copies }

// MayUseVault reports whether the recipients' mail may be held or copied in the vault.
func (sc *Scope) MayUseVault() bool {
	return sc != nil && (sc.copies || sc.quarantine == inVault || sc.rules != nil && sc.rules.vault)
}

// OnlyRules returns a Scope that does with a finding what the settings of its rule say, and has no
// thresholds, lists, user rules or greylisting. It is for mail that has been accepted before.
func (sc *Scope) OnlyRules() *Scope {
	return &Scope{
		Tenant: sc.Tenant, quarantine: sc.quarantine, rules: sc.rules, shadow: sc.shadow, copies: sc.copies,
		ambiguity: sc.ambiguity, overLimit: sc.overLimit, unscannable: sc.unscannable,
	}
}
