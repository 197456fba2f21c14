package config

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sluice/internal/pemfile"
	"sluice/policy"
)

// buildPolicy makes the policy, and reports errors in it at the settings that cause them.
func (l *File) buildPolicy() {
	lists := &listReader{File: l, known: map[string]*policy.List{}}
	l.Settings = policy.Settings{
		Level:        l.withGroups(l.withThresholds(l.level(&l.Level, "", lists)), l.Groups, "", lists),
		DomainLevels: l.levels(l.DomainSettings, "domain_settings", lists),
		Mailboxes:    l.levels(l.Mailboxes, "mailboxes", lists),
		Aliases:      l.Aliases,
		Staff:        l.listStaff(),
		Vault:        l.HasVault(),
		Live:         cmp.Or(l.Settings.Live, new(policy.LiveLists)), // so that a program can use l.Policy as it is
		Provision:    l.Provision.Route,
		Relay:        l.relaySettings(),
	}
	l.Settings.Routes, l.Settings.Tenants = slices.Grow(l.Settings.Routes, len(l.Routes)), slices.Grow(l.Settings.Tenants, len(l.Tenants))
	for i := range l.Routes {
		path := itemPath("routes", i)
		l.Settings.Routes = append(l.Settings.Routes, l.route(&l.Routes[i], path))
		l.checkTenant(l.Routes[i].Tenant, path+".tenant")
	}
	for i := range l.Tenants {
		t, path := &l.Tenants[i], itemPath("tenants", i)
		l.Settings.Tenants = append(l.Settings.Tenants, policy.Tenant{
			Name: t.Name, Domains: t.Domains,
			Level:        l.withGroups(l.level(&t.Level, path, lists), t.Groups, path, lists),
			DomainLevels: l.levels(t.DomainSettings, path+".domain_settings", lists),
			Mailboxes:    l.levels(t.Mailboxes, path+".mailboxes", lists),
			Aliases:      t.Aliases,
		})
	}
	var err error
	if l.Policy, err = policy.New(l.Settings); err != nil {
		l.Report("", err)
		return
	}
	l.checkReach()
	l.checkLevels()
	l.checkRelayReach()
	l.checkStaff()
}

// checkTenant warns if there are tenants, but none called name. If that is a typing error, the
// route's domains do not get their tenant's settings.
func (l *File) checkTenant(name, path string) {
	if _, exists := l.index().tenants[name]; name != "" && len(l.Tenants) > 0 && !exists {
		l.Warnf(path, "no tenant of this name has settings%s", nearestIn(l, name, l.Tenants, func(t *Tenant) string { return t.Name }))
	}
}

var (
	protocols = map[string]policy.Protocol{"smtp": policy.SMTP, "lmtp": policy.LMTP}
	tlsModes  = map[string]policy.TLSMode{
		"verify": policy.TLSVerify, "none": policy.TLSNone, "may": policy.TLSMay, "pin": policy.TLSPin, "dane": policy.TLSDANE,
		"auto": policy.TLSAuto,
	}
	identities = map[string]policy.Identity{
		"none": policy.IdentityNone, "xclient": policy.IdentityXCLIENT, "xforward": policy.IdentityXFORWARD,
		"proxy_v1": policy.IdentityProxyV1, "proxy_v2": policy.IdentityProxyV2,
	}
)

func (l *File) route(r *Route, path string) policy.Route {
	out := policy.Route{
		Name: r.Name, Tenant: r.Tenant, Domains: r.Domains, MX: r.MX,
		Protocol: protocols[r.Protocol], TLS: tlsModes[r.TLS], ImplicitTLS: r.Implicit, TLSName: r.TLSName, Pins: r.Pins,
		ClientCert: l.clientCertificate(r, path+".client_cert"), Identity: identities[r.Identity],
		Username: r.Auth.Username, Password: string(r.Auth.Password),
		SourceAddress: r.Source, EHLOName: string(r.EHLOName), MaxMessage: int64(r.MaxMessage),
		Shadow: r.Shadow, Soft: r.Soft, Contact: r.Contact, Spool: l.spool(r, path),
	}
	if r.MX {
		out.MaxConnections = r.MaxConns
	}
	for _, s := range r.Servers {
		out.Servers = append(out.Servers, policy.Server{
			Address: string(s.Address), Priority: s.Priority, Weight: s.Weight, MaxConnections: s.MaxConnections,
		})
	}
	if r.Recipient != "" {
		var err error
		if out.Recipient, err = policy.ParseMailbox(r.Recipient); err != nil {
			l.Errorf(path+".recipient", `"recipient": %v`, err)
		}
	}
	out.Roots = l.index().authorities[r.CA]
	if r.CA != "" && out.Roots == nil {
		pem, err := pemfile.Read(r.CA)
		out.Roots = x509.NewCertPool()
		if err != nil {
			l.Errorf(path+".ca", "%v", err)
		} else if !out.Roots.AppendCertsFromPEM(pem) {
			l.Errorf(path+".ca", "%s holds no certificate", r.CA)
		} else {
			l.known.authorities[r.CA] = out.Roots // routes with one pool share what is known of a server
		}
	}
	return out
}

// Thresholds if none is set: 4, 6 and 15 points, as in other filters. docs/figures.md#spam-stopped has the
// false positives at these values.
var (
	defaultGreylist = 4.0
	defaultTag      = 6.0
	defaultReject   = 15.0
)

// withThresholds adds the default thresholds to the top level. If only some are set, it warns that
// the others have no default then.
func (l *File) withThresholds(level policy.Level) policy.Level {
	t := &level.Thresholds
	switch {
	case t.Tag == nil && t.Quarantine == nil && t.Reject == nil:
		t.Tag, t.Reject = &defaultTag, &defaultReject
	case !l.isSet("thresholds.reject"):
		l.Warnf("thresholds", "without reject no mail is rejected for its score; write reject: %g, or reject: 0 if you mean that", defaultReject)
	case !l.isSet("thresholds.tag") && !l.isSet("thresholds.quarantine"):
		l.Warnf("thresholds", "without tag no mail is tagged for its score; write a tag, or tag: 0 if you mean that")
	}
	t.Greylist = cmp.Or(t.Greylist, &defaultGreylist)
	return level
}

func (l *File) levels(in map[string]Level, path string, lists *listReader) map[string]policy.Level {
	if len(in) == 0 {
		return nil
	}
	out := make(map[string]policy.Level, len(in))
	for _, name := range slices.Sorted(maps.Keys(in)) { // problems in a steady order
		c := in[name]
		out[name] = l.level(&c, fmt.Sprintf("%s[%s]", path, name), lists)
	}
	return out
}

func (l *File) level(c *Level, path string, lists *listReader) policy.Level {
	out := policy.Level{
		Thresholds: policy.Thresholds(c.Thresholds), Greylist: policy.Greylist{Mode: c.Greylist.Mode},
		Contact: c.Contact, Quarantine: c.Quarantine, Soft: c.Soft, Shadow: c.Shadow, SubjectMark: c.SubjectMark,
		Ambiguity: c.Ambiguity, OverLimit: c.OverLimit, Unscannable: c.Unscannable,
		Block:       lists.list("block", itemsOf(c.Block, join(path, "block"))),
		Sensitivity: c.Sensitivity, Copies: l.copies(c, path), AliasOf: c.AliasOf,
	}
	l.checkOverruled(c, path)
	l.greylists = l.greylists || c.Greylist.Mode == policy.GreylistDoubt || c.Greylist.Mode == policy.GreylistAll
	if d := c.Digest; d.At != nil || d.Zone != "" || d.To != "" || d.Full != nil {
		out.Digest = (*policy.Digest)(&d)
	}
	if c.Greylist.Delay != nil {
		out.Greylist.Delay = *c.Greylist.Delay
		if out.Greylist.Delay == 0 {
			l.Errorf(join(path, "greylist.delay"), `"delay": less than 1s; write "mode: off" for none`)
		}
	}
	out.Allow, out.Forgive = lists.allow(c.Allow, join(path, "allow"))
	// The top level always has a list, so that a finding can name the one it follows from
	// (policy.Finding.Only).
	if at := join(path, "attachments"); l.isSet(at) || path == "" {
		var err error
		out.Attachments, err = l.modules.Attachments(&c.Attachments)
		l.Report(at+".", err)
	}
	if c.Quarantine != policy.AtSender {
		l.checkRouteName(c.Quarantine, join(path, "quarantine"))
	}
	if len(c.Rules) > 0 { // policy needs less for a level that is zero
		out.Rules = map[string]policy.RuleSetting{}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Rules)) {
		r := c.Rules[name]
		l.checkRule(name, &r, fmt.Sprintf("%s[%s]", join(path, "rules"), name))
		out.Rules[name] = policy.RuleSetting(r)
	}
	for i, u := range c.UserRules {
		rule := policy.UserRule(u)
		l.checkUserRule(&rule, fmt.Sprintf("%s[%d]", join(path, "user_rules"), i))
		out.UserRules = append(out.UserRules, rule)
	}
	out.Outgoing = l.outgoing(&c.Outgoing, join(path, "outgoing"), lists)
	out.Banned = l.banned(&c.Banned, path)
	out.ProtectedNames = l.protectedNames(c.ProtectedNames, join(path, "protected_names"))
	return out
}

// checkRouteName reports a route that does not exist.
func (l *File) checkRouteName(name, path string) {
	_, exists := l.index().routes[name]
	switch {
	case name == "" || exists || l.faulty[path]:
	case name == policy.InVault && lastKey(path) != "bounce":
		if !l.HasVault() {
			l.Errorf(path, "%q: vault %s", lastKey(path), needsVault)
		}
	default:
		l.Errorf(path, "%q: no route has this name%s", lastKey(path), nearestIn(l, name, l.Routes, nameOf, besideRoutes[lastKey(path)]...))
	}
}

// besideRoutes has the words that a key takes in place of a route's name.
var besideRoutes = map[string][]string{"quarantine": {policy.AtSender, policy.InVault}, "route": {policy.InVault}}

// is reports whether the optional action a is set to one of these.
func is(a *policy.Action, one ...policy.Action) bool { return a != nil && slices.Contains(one, *a) }

func (l *File) checkRule(name string, r *Rule, path string) {
	l.checkRuleName(name, path)
	l.checkRouteName(r.Route, path+".route")
	if is(r.Action, policy.Discard) {
		l.Warnf(path+".action", "discard answers 250 and delivers nothing")
	}
}

func (l *File) checkUserRule(u *policy.UserRule, path string) {
	l.checkRouteName(u.Route, path+".route")
	asked, err := u.Check()
	if err != nil && !l.Faulty(path+".when") { // a missing key has been reported
		l.Errorf(path+".when", `"when": %v`, err)
	}
	for _, name := range asked {
		l.checkRuleName(name, path+".when")
	}
	if u.Action == nil && u.Score == nil {
		l.warnIneffective(path, "user rule %q has neither score nor action", u.Name)
	}
}

// checkRuleName warns of a rule that does not exist.
func (l *File) checkRuleName(name, path string) {
	if l.putOffRule(name, path, false) {
		return
	}
	if problem := l.unknownRule(name); problem != "" {
		l.Warnf(path, "%s", problem)
		if !strings.HasPrefix(name, "user.") { // the console may have that rule
			l.noteIneffective(path, "%s", problem)
		}
	}
}

// unknownRule returns what is wrong with the name of a rule, and which was probably meant. It
// returns "" if there is such a rule.
func (l *File) unknownRule(name string) string {
	if l.rules == nil {
		l.rules = slices.Clone(l.modules.Rules)
		l.eachLevel(func(_ string, c *Level, _ []string) {
			for _, u := range slices.Concat(c.UserRules, c.Outgoing.UserRules) {
				l.rules = append(l.rules, "user."+u.Name)
			}
		})
		for i := range l.DNSLists {
			l.rules = append(l.rules, "dnsbl."+l.DNSLists[i].Name)
		}
		l.index().rules = map[string]bool{}
		l.rules = slices.DeleteFunc(l.rules, func(rule string) (again bool) {
			again, l.known.rules[rule] = l.known.rules[rule], true
			return again
		})
	}
	if l.index().rules[name] {
		return ""
	}
	if group, ok := strings.CutSuffix(name, "*"); ok {
		known := slices.DeleteFunc(slices.Clone(l.rules), func(n string) bool { return !strings.HasPrefix(n, group) })
		return fmt.Sprintf("a star stands for no rules; write each: %s", strings.Join(known, ", "))
	}
	return fmt.Sprintf("there is no rule %q%s", name, nearest(name, l.rules))
}
