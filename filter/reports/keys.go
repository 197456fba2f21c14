package reports

import (
	"slices"
	"strings"
	"unicode"

	"sluice/cluster/seal"
	"sluice/filter/reports/reported"
	"sluice/filter/sender"
	"sluice/fingerprint"
	"sluice/mail/dnsname"
)

// Keys are what the hashes in votes depend on. They follow from the pods' first secret.
type Keys struct {
	Seed   fingerprint.Seed // of sketches and owners
	Voters [32]byte         // from Memory.Keys(VotersPurpose)
}

// VotersPurpose is the purpose of the key for voters and tenants.
const VotersPurpose = "reports"

// mostKeys is the largest number of Keys in use: 4. Each costs about as much time as a feed.
const mostKeys = 4

// Accept sets the Keys of other secrets, the most important first. Votes that were made with them
// stay in force, and can be withdrawn. New votes have the Desk's own.
func (d *Desk) Accept(others ...Keys) {
	all := []Keys{(*d.keys.Load())[0]}
	var seeds []fingerprint.Seed
	for _, k := range others {
		if !slices.Contains(all, k) && len(all) < mostKeys {
			all, seeds = append(all, k), append(seeds, k.Seed)
		}
	}
	d.setKeys(all)
	d.catalogue.AcceptSeeds(seeds...)
}

func (b *book) setKeys(all []Keys) {
	var secrets [][]byte
	for _, k := range all {
		secrets = append(secrets, k.Voters[:])
	}
	b.keys.Store(&all)
	b.seals.Store(new(seal.New(secrets...)))
}

// A ballot is a vote before its campaign is known, with the texts that it has hashes of.
type ballot struct {
	vote
	kind             byte // of the voter's hash; 0: an operator
	voter, tenant    string
	domain           string // that authenticated the message; empty: none
	judged, customer string // as in Report

	act     act
	draft   *reported.Record // of the report; nil: it is evidence
	mailbox string           // of a user who reports
	usual   subject          // the hash in her other reports, which outlasts a rename; zero: she has none

	earlier *ballot // with U-labels, as earlier versions have hashed it; nil: it has none
}

// foldTenant returns a tenant with A-labels if it is a domain, which stands for recipients without a tenant.
func foldTenant(tenant string) string {
	if strings.Contains(tenant, ".") && strings.ContainsFunc(tenant, func(r rune) bool { return r > unicode.MaxASCII }) {
		return dnsname.Fold(tenant)
	}
	return tenant
}

// anyHash reports whether f is true for one of the hashes that votes may have of a tenant.
func (b *book) anyHash(tenant string, f func(Keys, subject) bool) bool {
	folded := foldTenant(tenant)
	return slices.ContainsFunc(*b.keys.Load(), func(k Keys) bool {
		return f(k, k.subjectOf(ofTenant, folded)) || folded != tenant && f(k, k.subjectOf(ofTenant, tenant))
	})
}

// hashed returns a vote with only the hashes of a ballot.
func (k Keys) hashed(by *ballot) (v vote) {
	if by.kind != 0 {
		v.Voter = k.subjectOf(by.kind, by.voter)
	}
	if by.kind == ofUser {
		v.Tenant = k.subjectOf(ofTenant, by.tenant)
	}
	if by.domain != "" {
		v.Owner = k.Seed.Owner(sender.Carrier(by.domain))
	}
	return v
}

// voteOn returns a ballot as a vote on a campaign. Where earlier votes have the same voter, tenant or
// owner under other Keys or with U-labels, it has their hashes: otherwise a voter would count twice, or
// be heard again.
func (b *book) voteOn(id fingerprint.ID, by ballot) vote {
	var all []vote
	for _, k := range *b.keys.Load() {
		all = append(all, k.hashed(&by))
		if by.earlier != nil {
			all = append(all, k.hashed(by.earlier))
		}
	}
	v := by.vote
	v.Campaign, v.Sketch = id, b.catalogue.ReportedFrom(v.Sketch, sender.Carrier(by.domain))
	if judged, err := fingerprint.ParseSketch([]byte(by.judged)); err == nil && judged.ID() == v.Sketch.ID() {
		v.Sketch = b.catalogue.Reported(judged) // this pod may not know the sender's template
	}
	v.Voter, v.Tenant, v.Owner = all[0].Voter, all[0].Tenant, all[0].Owner
	if by.usual != (subject{}) {
		v.Voter = by.usual
	}
	for _, under := range all {
		if b.records.IsMuted(reported.Voice{Voter: under.Voter, Ham: v.Ham}) {
			v.Voter = under.Voter
		}
		for _, e := range b.votes[id] {
			if e.Voter == under.Voter {
				v.Voter = under.Voter
			}
			if e.Tenant == under.Tenant {
				v.Tenant = under.Tenant
			}
			if e.Owner == under.Owner {
				v.Owner = under.Owner
			}
		}
	}
	return v
}
