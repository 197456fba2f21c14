package reports

import (
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"sluice/filter"
	"sluice/filter/reports/reported"
	"sluice/fingerprint"
	"sluice/policy"
)

// Records are in the same kind of registers as votes. So a store gets both or neither, and earlier releases, which skip
// a first byte that they do not know, still pass them on and keep them.
const (
	// recordMark is that byte, for version 1 of a record. The sealed record follows.
	recordMark    = 0x81
	recordPurpose = "report"
)

// idOf returns the ID of the report in a register.
func idOf(key voteKey) string { return hex.EncodeToString(key[:8]) }

func (b *book) sealRecord(r *reported.Record) []byte {
	return append([]byte{recordMark}, b.seals.Load().Seal(recordPurpose, r.Encode())...)
}

// openRecord returns the record in a register, or nil if there is none that this pod can read.
func (b *book) openRecord(key voteKey, value []byte) *reported.Record {
	if len(value) == 0 || value[0] != recordMark {
		return nil
	}
	plain, _ := b.seals.Load().Open(recordPurpose, value[1:]) // empty under another secret
	r, err := reported.Parse(plain)
	if err != nil {
		return nil
	}
	r.ID = idOf(key)
	return r
}

// A voteLink is what a vote on a campaign has in common with the records that rest on it. There are several if its
// voter has reported several copies from one sender.
type voteLink struct {
	voter       subject
	ham, gentle bool
	owner       fingerprint.Owner // zero for ham
	anyOwner    bool              // the record is of 0.5.0
}

func (v *vote) link() voteLink {
	if v.Ham {
		return voteLink{voter: v.Voter, ham: true}
	}
	return voteLink{voter: v.Voter, gentle: v.Source == byGentle, owner: v.Owner}
}

// links returns both forms of the link that a record on this vote can have.
func (v *vote) links() [2]voteLink {
	return [2]voteLink{v.link(), {voter: v.Voter, ham: v.Ham, gentle: v.Source == byGentle, anyOwner: true}}
}

func linkOf(r *reported.Record) voteLink {
	l := voteLink{voter: r.Voter, ham: r.Ham, gentle: r.Gentle, anyOwner: r.Owner == nil}
	if r.Owner != nil && !r.Ham {
		l.owner = *r.Owner
	}
	return l
}

// bears reports whether a record rests on a vote of one of its campaigns.
func (v *vote) bears(r *reported.Record) bool {
	links := v.links()
	return slices.Contains(links[:], linkOf(r))
}

func (b *book) list(key voteKey, r *reported.Record) {
	b.listed[r.ID] = key
	b.records.Put(r)
}

func (b *book) unlist(key voteKey) {
	if id := idOf(key); b.listed[id] == key {
		delete(b.listed, id)
		b.records.Remove(id)
	}
}

// draftRecord returns the record of a report, as far as that does not depend on earlier ones.
func (d *Desk) draftRecord(r *Report) *reported.Record {
	x := d.records
	draft := &reported.Record{
		Time: d.config.Now().Truncate(time.Microsecond), Ham: r.Ham, Role: reported.Operator, Who: r.Staff, Everywhere: r.User == "" || r.Everywhere,
		Message: r.ID, Sender: r.Domain, Relayed: r.relayed, Author: r.address,
	}
	if r.Sketch != nil {
		draft.Text, draft.Copies = r.Sketch.ID(), canConvict(r.Sketch)
	}
	if r.Domain == "" && !r.traced {
		draft.Sender, draft.Claimed = r.author, true
	}
	if r.User != "" {
		domain := r.StaffDomain
		draft.Role = reported.Staff
		if r.Staff == "" {
			draft.Role, draft.Who = reported.User, x.Names.Mailbox(r.User)
			domain = policy.DomainOf(draft.Who)
		}
		draft.Tenant, _ = x.Names.TenantOf(domain)
		if draft.Tenant == "" {
			draft.Domain = r.Tenant
		}
		from := r.address[strings.LastIndexByte(r.address, '@')+1:]
		if tenant, ours := x.Names.TenantOf(from); filter.RegisteredDomain(from) == filter.RegisteredDomain(domain) || ours && tenant != "" && tenant == draft.Tenant {
			draft.Author = "" // a colleague's account was stolen for a day
		}
		if to := x.Names.Mailbox(r.To); r.To != "" && to != draft.Who && draft.Role == reported.User && !r.Ham {
			if tenant, ours := x.Names.TenantOf(policy.DomainOf(to)); ours && tenant == draft.Tenant {
				draft.To = x.Conceal(to)
			}
		}
	}
	draft.Who, draft.Sender, draft.Author = x.Conceal(draft.Who), x.Conceal(draft.Sender), x.Conceal(draft.Author)
	return draft
}
