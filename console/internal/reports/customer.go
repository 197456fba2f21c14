package reports

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"sluice/console/internal/web"
	"sluice/filter/reports/origin"
	"sluice/filter/sender"
	"sluice/filter/sites"
	"sluice/internal/pace"
	"sluice/policy"
	"sluice/policy/catalog"
	"sluice/tracking"
)

// A Customer is the one for whom a service such as DocuSign says that it has sent a message.
type Customer struct {
	Name, Service string
	// IsKnown means that a report tags only copies, as anybody can claim the name of a good customer.
	IsKnown bool
}

// customersTime is how long pods and stores may take to tell of customers: 2 s, with at most customersRequests to stores.
const (
	customersTime     = 2 * time.Second
	customersRequests = 40
)

// FindCustomers returns the customers of those messages that have one, by the id of the message.
func (c *Pages) FindCustomers(q *web.Call, mail ...*tracking.Outcome) map[string]Customer {
	desk := c.backend.ReportDesk()
	if desk == nil || desk.FindOrigins == nil {
		return nil
	}
	var ids []string
	for _, o := range mail {
		ids = append(ids, cmp.Or(o.Arrival(), o.ID))
	}
	ctx, cancel := context.WithTimeout(q.Context(), pace.Limit(customersTime))
	defer cancel()
	origins, found, known := desk.FindOrigins(ctx, ids, customersRequests), map[string]Customer{}, map[[2]string]bool{}
	for i, o := range mail {
		from := origins[ids[i]]
		one, ok := c.readCustomer(from, o)
		if !ok {
			continue
		}
		domain := policy.DomainOf(c.ChooseRecipient(o))
		key := [2]string{domain, from.Name}
		if _, isAsked := known[key]; !isAsked {
			ago := c.setup.Now().Sub(o.Time).Truncate(time.Hour) // by now the wave itself may have made it known
			known[key] = desk.IsKnown(domain, from.Name, ago) || desk.IsKnown(domain, one.Name, ago)
		}
		isOurs := from.Author == ""
		one.IsKnown = isOurs || known[key] || slices.ContainsFunc(o.Findings, func(f tracking.Finding) bool { return catalog.KnowsSender(f.Rule) })
		found[o.ID] = one
	}
	return found
}

// readCustomer returns the customer in the account of a message. Who only forwards an ordinary sender's mail is none.
func (c *Pages) readCustomer(from origin.Origin, o *tracking.Outcome) (_ Customer, ok bool) {
	service := sender.Carrier(from.Name)
	if service == from.Name {
		return Customer{}, false
	}
	name := from.Name[len("("):strings.LastIndex(from.Name, ") ")]
	isForwarder := strings.EqualFold(o.From, name) || strings.HasSuffix("."+policy.DomainOf(o.From), "."+name)
	return Customer{Name: web.Plain(name), Service: web.Plain(service)}, !isForwarder || c.IsService(o.Author) || c.listSites().IsBrand(service)
}

// IsService reports whether an address or a domain is listed as that of a service which writes for many customers.
func (c *Pages) IsService(name string) bool {
	list, name := c.listSites(), strings.ToLower(name)
	return list.IsService(name) || list.IsService(policy.DomainOf(name))
}

// IsBrand reports whether an address is listed as a brand's own. Those that it gives to its users are not.
func (c *Pages) IsBrand(address string) bool {
	list, domain := c.listSites(), policy.DomainOf(address)
	return list.IsBrand(domain) && !list.IsShared(domain)
}

func (c *Pages) listSites() *sites.List {
	if desk := c.backend.ReportDesk(); desk != nil && desk.Sites != nil {
		return cmp.Or(desk.Sites(), sites.Default())
	}
	return sites.Default()
}

// mayTagCustomer reports whether a report of staff tags all mail of a message's customer. A page must have named that.
func (c *Pages) mayTagCustomer(q *web.Call, o *tracking.Outcome) bool {
	named := q.PostForm["customer"]
	if !q.JSON && named == nil {
		return false
	}
	one, ok := c.FindCustomers(q, o)[o.ID]
	return ok && !one.IsKnown && (q.JSON || slices.Contains(named, one.Name))
}
