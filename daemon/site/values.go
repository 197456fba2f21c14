package site

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"sluice/config"
	"sluice/config/settings"
	"sluice/console/backend"
	"sluice/console/oidc"
	"sluice/policy"
	"sluice/policy/catalog"
	"sluice/policy/mailaddr"
	"sluice/quarantine/vault/vaultmail"
	"sluice/tracking/stats"
)

// chosen returns the words without "none".
func chosen(words []string) []string {
	return slices.DeleteFunc(slices.Clone(words), func(w string) bool { return w == "none" })
}

// TenantOf implements backend.Site.
func (s *Site) TenantOf(domain string) (tenant string, ok bool) {
	return vaultmail.Names{Policy: s.Policy()}.TenantOf(domain)
}

// written returns the section of the file that has an owner's own settings, and where it stands. It
// returns nil if there is none.
func (s *Site) written(owner string) (*config.Level, policy.Source) {
	index := s.tenantIndex()
	own, source := index.conf.Policy.Own(owner)
	name, isTenant := strings.CutPrefix(owner, policy.TenantOwner)
	if isTenant {
		source.Tenant = name
	}
	switch t := index.written(source.Tenant); {
	case own == nil || t == nil:
		return nil, source
	case isTenant:
		return &t.Level, source
	case policy.IsGroupOwner(owner):
		for i := range t.Groups {
			if t.Groups[i].Name == source.Key {
				return &t.Groups[i].Level, source
			}
		}
		return nil, source
	case strings.Contains(owner, "@"):
		return new(t.Mailboxes[source.Key]), source
	default:
		return new(t.DomainSettings[source.Key]), source
	}
}

// File implements backend.Site.
func (s *Site) File(owner string) backend.Values {
	file := s.FilePolicy()
	v := backend.Values{Aliases: map[string]string{}}
	if !strings.ContainsAny(owner, "@") && !strings.HasPrefix(owner, policy.TenantOwner) && !policy.IsGroupOwner(owner) {
		v.Servers, v.AliasOf = serversOf(file.Route(owner)), file.MainDomain(owner)
	}
	if own, _ := file.Own(owner); own != nil {
		v.Thresholds, v.SubjectMark, v.Sensitivity = own.Thresholds, own.SubjectMark, string(own.Sensitivity)
		v.Digest = (*settings.Digests)(own.Digest)
		v.Banned = own.Banned
	}
	v.Language, v.Brand = s.fileLook(owner)
	if c, _ := s.written(owner); c != nil { // policy keeps no text of lists
		v.Block = c.Block
		for _, a := range c.Allow {
			if len(a.Rules) == 0 {
				v.Allow = append(v.Allow, a.Sender)
			}
		}
	}
	if name, is := strings.CutPrefix(owner, policy.TenantOwner); is {
		if t := s.tenantIndex().written(name); t != nil {
			v.Admins, v.Helpdesk = t.Admins, t.Helpdesk
			maps.Copy(v.Aliases, t.Aliases)
			if t.OutageAddress != "" {
				v.OutageAddress = new(t.OutageAddress)
			}
		}
	}
	return v
}

// InForce implements backend.Site.
func (s *Site) InForce(owner string) backend.Values {
	in := s.Policy()
	now := in.InForce(owner)
	v := backend.Values{
		Thresholds: now.Thresholds, SubjectMark: now.SubjectMark, Sensitivity: string(now.Sensitivity), Digest: new(digestsOf(now.Digest)),
	}
	v.Language, v.Brand = s.look(owner)
	if _, err := policy.NormalDomain(owner); err == nil {
		v.AliasOf = in.MainDomain(owner)
	}
	if !strings.HasPrefix(owner, policy.TenantOwner) && !policy.IsGroupOwner(owner) {
		v.Servers = serversOf(in.Route(policy.DomainOf(owner)))
	}
	return v
}

// serversOf returns the addresses of a route's servers. rt can be nil.
func serversOf(rt *policy.Route) (all []string) {
	if rt != nil {
		for _, server := range rt.Servers {
			all = append(all, server.Address)
		}
	}
	return all
}

// Digest implements backend.Site. The field To is only set if the owner's own level sets it.
func (s *Site) Digest(owner string) settings.Digests {
	return digestsOf(s.Policy().InForce(owner).Digest)
}

func digestsOf(d policy.Digest) settings.Digests {
	d.To = mailaddr.Fold(d.To) // the policy has it as the file spells it
	return settings.Digests(d)
}

// Durable implements backend.Site.
func (s *Site) Durable() bool { return len(s.conf().Stores) > 0 }

// Commanded implements backend.Site.
func (s *Site) Commanded() []backend.Commanded { return s.Parts.Commanded() }

// Rule implements backend.Site.
func (s *Site) Rule(name string) string {
	return cmp.Or(s.conf().KnownRules.FindText(name), catalog.Find(name).Definition())
}

// askWait is how long a mail server may take to answer for a page: 20 s.
const askWait = 20 * time.Second

// Takes implements backend.Site.
func (s *Site) Takes(ctx context.Context, address string, isNew bool) (bool, error) {
	to, err := policy.ParseMailbox(address)
	if err != nil {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, askWait)
	defer cancel()
	in := s.Policy()
	if !isNew && in.LacksMailbox(to) {
		return false, nil
	}
	if target, is := in.Alias(to); is {
		to = target
	}
	rt := in.Route(to.Domain)
	if rt == nil {
		return false, nil
	}
	r := s.Parts.Server.Ask(ctx, rt, to, nil)
	if r.Class() == 4 || r.Class() == 5 && in.Incomplete() {
		return false, fmt.Errorf("route %s: %d %s", rt.Name, r.Code, r.Enhanced)
	}
	return r.Class() == 2, nil
}

// Incomplete reports whether this pod has stores, and has not got people's changes from them or from
// another pod yet. The console asks it.
func (s *Site) Incomplete() bool { return s.Durable() && s.book.Incomplete() }

// Issuers returns the issuers, for the console.
func (s *Site) Issuers() *oidc.Issuers { return s.Parts.Issuers }

// Counter returns the counts for the console's overview.
func (s *Site) Counter() *stats.Counter { return s.Parts.Counter }

// RelaysTo reports whether our own mail can leave for a foreign domain. The console asks before it sends a sign-in link.
func (s *Site) RelaysTo(domain string) bool {
	return s.Policy().RelayRoute("", domain) != nil
}

// Status implements backend.Site.
func (s *Site) Status(ctx context.Context) backend.Status { return s.Parts.Status(ctx) }
