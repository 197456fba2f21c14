package console

import (
	"maps"
	"net/http"
	"slices"
	"time"

	"sluice/internal/tenant/audit"
)

const (
	// enrolLinkPurpose is that of an enrolment link and of its cookie, and ends with the version of their format.
	enrolLinkPurpose = "console enrolment link 1"
	enrolLinkPath    = "/login" + factorPath + "/"
	// enrolLinkLife can be long, as the link is of no use without the mailbox.
	enrolLinkLife = 24 * time.Hour
	// maxListedStaff is how many people the page looks at. Others are reached by their address.
	maxListedStaff = 100
)

// staffFactors has the people whose second factors somebody looks after.
type staffFactors struct {
	People []staffFactor
	More   bool
}

type staffFactor struct {
	Mailbox, Role      string
	Enrolled, Required bool
}

// listStaffFactors returns nil for somebody who is above nobody.
func (c *signinPages) listStaffFactors(p *person) *staffFactors {
	if p.highest() < admin {
		return nil
	}
	known := c.rights.withMemo()
	addresses := known.listOperators()
	for t := range known.tenantsOf(p) {
		if addresses = append(addresses, slices.Sorted(maps.Keys(known.staffOf(t.Name)))...); len(addresses) > maxListedStaff {
			break
		}
	}
	list, seen := &staffFactors{More: len(addresses) > maxListedStaff}, map[string]bool{p.mailbox: true}
	for _, address := range addresses[:min(len(addresses), maxListedStaff)] {
		mailbox, _ := known.mailbox(address)
		if other := known.personAt(mailbox); !seen[mailbox] && other.highest() > user && known.looksAfterFactor(p, other) {
			a, _ := c.site.Factors().Find(mailbox)
			list.People = append(list.People, staffFactor{mailbox, other.highest().String(), a != nil, known.requiresFactorOf(other)})
		}
		seen[mailbox] = true
	}
	return list
}

// A staffRequest is about the second factor of somebody else.
type staffRequest struct {
	For string `json:"for"`
	Do  string `json:"do"` // link or remove
}

// An enrolLink lets the person at a mailbox set up a second factor, or replace it.
type enrolLink struct {
	For     string    `json:"for"`
	Link    string    `json:"link,omitempty"`
	Expires time.Time `json:"expires,omitzero"`
}

// changeStaffFactor makes an enrolment link for somebody of a lower role, or removes his second factor.
func (c *signinPages) changeStaffFactor(q *call) (any, error) {
	if err := c.rights.checkFactors(q); err != nil {
		return nil, err
	}
	in := staffRequest{q.form("for"), q.form("do")}
	if err := q.input(&in); err != nil {
		return nil, err
	}
	link, err := c.serveStaffRequest(q, in)
	if q.json {
		return link, err
	}
	page := &factorPage{Link: link}
	if err == nil && link.Link == "" {
		page.Saved = &note{Head: "The second factor is removed"}
	}
	return c.answerFactor(q, page, err)
}

func (c *signinPages) serveStaffRequest(q *call, in staffRequest) (link enrolLink, err error) {
	if link.For, err = c.rights.mailbox(in.For); err != nil {
		return link, badInput("for", "This is not a mail address.")
	}
	other := c.rights.personAt(link.For)
	switch {
	case !c.rights.looksAfterFactor(q.who, other):
		return link, &failure{Status: http.StatusForbidden, Field: "for", Text: "You can do this only for staff whom you may appoint, and whose roles are all below yours."}
	case in.Do == "remove":
		return link, c.gate.saveAuthenticator(q, link.For, "")
	case in.Do != "link":
		return link, badInput("do", "This must be link or remove.")
	case other.highest() <= user:
		return link, badInput("for", "This address has no role here.")
	}
	link.Expires = c.setup.Now().Add(enrolLinkLife).Truncate(time.Second)
	link.Link = c.sessions.URL() + enrolLinkPath + c.sessions.sealJSON(enrolLinkPurpose, enrolment{Binding: c.bindFactor(other), Until: link.Expires.Unix(), Only: c.rights.limitLink(q.who, other)})
	c.log.logChanges(q, []audit.Change{{Owner: link.For, Kind: "enrolment_link", After: "yes"}})
	return link, nil
}

// openEnrolLink keeps the link in a cookie. It signs nobody in, or its maker could read the person's mail unrecorded.
func (c *signinPages) openEnrolLink(q *call) (any, error) {
	var link enrolment
	if !c.sessions.openJSON(enrolLinkPurpose, q.PathValue("link"), &link) || c.setup.Now().Unix() >= link.Until {
		return nil, errOldLink
	}
	c.sessions.setSealed(q, "enrol", enrolLinkPurpose, link, enrolLinkLife)
	return redirect(factorPath), nil
}
