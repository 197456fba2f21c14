package heldmail

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"sluice/config/settings"
	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/policy/tenure"
	"sluice/quarantine"
	"sluice/quarantine/vault"
	"sluice/quarantine/vault/vaultaccess"
)

const (
	// countTime is how long a request waits for the stores to count mail: 10 s.
	countTime = 10 * time.Second
	// mostChecked is the number of addresses that one request is checked for: 1,000. The work grows with its square.
	mostChecked = 1000
)

// FindBelongings returns what each of some addresses has under its own name and those that are joined to it, unless that is
// nothing. It reads no message, and checks no rights. After an error of the vault, the result still has all lists.
func (c *Pages) FindBelongings(ctx context.Context, addresses []string) (_ map[string]web.Belongings, err error) {
	ctx, cancel := context.WithTimeout(ctx, countTime)
	defer cancel()
	byTenant, stored := map[string][]string{}, map[string]int{}
	for _, address := range addresses {
		for _, name := range c.listNames(address) {
			if tenant, ours := c.setup.TenantOf(name); ours && c.backend.TenureOf(name).Lent == 0 { // or its mail is hidden already
				byTenant[tenant] = append(byTenant[tenant], name)
			}
		}
	}
	for _, some := range byTenant {
		if err == nil && c.setup.HasVault() {
			err = c.countStored(ctx, some, stored)
		}
	}
	atSenders, isWhole := c.countAtSenders(ctx, addresses)
	all := map[string]web.Belongings{}
	for _, address := range addresses {
		b := web.Belongings{AtSenders: atSenders[address]}
		for _, name := range c.listNames(address) {
			b.Stored += stored[name]
		}
		if m, _ := policy.ParseMailbox(address); c.setup.RecordOwner(address) == address || c.backend.Adviser().Policy.IsJoined(m) {
			b.Entries = c.listEntries(address)
		}
		if !b.IsEmpty() {
			all[address] = b
		}
	}
	if err == nil && !isWhole {
		return all, errTooMuchHeld
	}
	return all, vaultError(err)
}

var errTooMuchHeld = errors.New("too much mail is quarantined at its senders to count it all")

// listNames returns an address, and those at alias domains that are joined to it.
func (c *Pages) listNames(address string) []string {
	names := []string{address}
	m, _ := policy.ParseMailbox(address) // it is canonical
	for _, joined := range c.backend.Adviser().Policy.JoinedAddresses(m) {
		names = append(names, string(joined.AppendAddress(nil)))
	}
	return names
}

// countAtSenders returns how many of the newest held messages of some owners are quarantined at their senders, by mailbox.
func (c *Pages) countAtSenders(ctx context.Context, owners []string) (counts map[string]int, isWhole bool) {
	counts, page := map[string]int{}, c.MailFor(nil).listNewest(ctx, owners)
	for _, h := range page.Held {
		if !h.IsStored() && h.State != quarantine.Released {
			counts[h.Rcpt]++
		}
	}
	return counts, len(counts) == 0 || page.Next == ""
}

// listEntries returns the entries of a mailbox's lists, also those in the configuration file.
func (c *Pages) listEntries(mailbox string) []settings.Record {
	list := func(kind string, inFile []string) []settings.Record {
		all := c.Book.Of(mailbox, kind)
		for _, name := range inFile {
			all = append(all, settings.Record{Change: settings.Change{Owner: mailbox, Kind: kind, Name: name, Value: "yes"}})
		}
		return all
	}
	file := c.backend.File(mailbox)
	return slices.Concat(list(settings.Block, file.Block), list(settings.Allow, file.Allow))
}

// countStored adds to counts the mail of the present holders of one tenant's addresses. It goes by the entries' names,
// as the cards of copies may be sealed to the tenant's own key.
func (c *Pages) countStored(ctx context.Context, addresses []string, counts map[string]int) error {
	type holder struct {
		address string
		since   time.Time
	}
	shelves, byBox := c.MailFor(nil).access().Shelves, map[string]holder{}
	scope := vault.OfMailboxes(c.backend.TenureOf(addresses[0]).Names, addresses)
	for _, shelf := range []vault.Shelf{vault.Waiting, vault.Held, vault.Copy} {
		for e, err := range shelves.Walk(ctx, vault.Query{Shelf: shelf, Scope: scope}) {
			if err != nil {
				return err
			}
			h, known := byBox[e.Box]
			if !known {
				if i := slices.IndexFunc(addresses, func(a string) bool { return shelves.Covers(vault.OfAddresses(a), e.ID) }); i >= 0 {
					h = holder{addresses[i], tenure.Time(c.backend.TenureOf(addresses[i]).FindStart().Since).Truncate(time.Second)}
				}
				byBox[e.Box] = h
			}
			if e.Sent.IsZero() && !e.Time.Before(h.since) {
				counts[h.address]++
			}
		}
	}
	return nil
}

// FindLosses returns those of some changes that lose something, with their Belongings. Call it before they are saved.
func (c *Pages) FindLosses(q *web.Call, changes []web.Loss) web.Losses {
	var losses web.Losses
	if len(changes) > mostChecked {
		changes, losses.Unchecked = changes[:mostChecked], fmt.Sprintf("Only the first %d addresses were checked for stored mail and lists.", mostChecked)
	}
	var addresses []string
	for _, l := range changes {
		addresses = append(addresses, l.Address)
	}
	belongings, err := c.FindBelongings(q.Context(), addresses)
	if errors.Is(err, errTooMuchHeld) {
		losses.Unchecked = "Only the newest quarantined messages were counted. Further addresses may have some."
	} else if err != nil {
		losses.Unchecked = "The stores cannot be read at present. If these addresses have stored mail, it may be hidden without being named here."
	}
	for _, l := range changes {
		l.Belongings = belongings[l.Address]
		l.Start = c.backend.TenureOf(l.Address).FindStart()
		if !l.IsEmpty() {
			losses.All = append(losses.All, l)
		}
	}
	losses.MayKeep = !slices.ContainsFunc(losses.All, func(l web.Loss) bool { return l.To != "" && !c.mayPass(q.Who, l.Address, l.To) })
	return losses
}

// mayPass reports whether p may give the stored mail of an address to a mailbox.
func (c *Pages) mayPass(p *web.Person, address, to string) bool {
	theirs, _ := c.setup.TenantOf(address)
	tenant, ours := c.setup.TenantOf(to)
	return ours && (p.All || tenant == theirs && c.rights.Over(p, address) >= web.Admin)
}

// KeepBelongings gives the mailboxes what their new addresses had, if the form asks for that. The change itself is saved
// already, so a failure is a warning.
func (c *Pages) KeepBelongings(q *web.Call, losses web.Losses) {
	if q.Form("keep") == "" || !losses.MayKeep {
		return
	}
	q.AllowTime(upkeepTime)
	for _, l := range losses.All {
		if to := c.setup.RecordOwner(l.To); l.To != "" && c.mayPass(q.Who, l.Address, to) { // l.To may be an alias itself
			l.To = to
			if err := c.handOver(q, l); err != nil {
				q.Once.Warnings = append(q.Once.Warnings, l.String()+" Not all of it was handed over: "+c.log.FailureOf(err).Text)
			}
		} else if l.To != "" {
			q.Once.Warnings = append(q.Once.Warnings, l.String())
		}
	}
}

var errSomeLeft = web.Conflict("", "Some messages do not open here, or are being delivered.")

// handOver copies the entries about senders of whom the mailbox has said nothing, and passes the mail on.
func (c *Pages) handOver(q *web.Call, l web.Loss) error {
	decided := map[string]bool{}
	for _, r := range c.listEntries(l.To) {
		decided[r.Name] = true
	}
	var copies []settings.Change
	for _, r := range l.Entries {
		r.Owner = l.To
		if !decided[r.Name] {
			copies = append(copies, r.Change)
		}
	}
	listsErr := c.gate.Save(q, copies)
	if l.Stored == 0 {
		return listsErr
	}
	for _, name := range c.listNames(l.Address) {
		whose := vaultaccess.Person{Names: c.setup.Tenures(), Address: name, Present: true}
		if name == l.Address {
			whose.Start = &l.Start
		}
		passed, err := c.MailFor(q.Who).pass(q, whose, l.To)
		if err == nil && passed.Left > 0 {
			err = errSomeLeft
		}
		if err != nil {
			return cmp.Or(listsErr, err)
		}
	}
	return listsErr
}
