package console

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"sluice/internal/mail/mailaddr"
	"sluice/internal/vault"
	"sluice/internal/vault/vaultaccess"
)

// An erasure is the page that erases a person's stored mail or passes it on, and its result.
type erasure struct {
	vault.Erased
	Remains string `json:"remains"` // what erasing does not reach
	// Silent has the pods and stores whose history may still have her subjects.
	Silent []string `json:"silent,omitempty"`

	Mailbox string              `json:"-"`
	Shared  bool                `json:"-"` // several people have had it, so the visitor has to say whom he means
	Former  bool                `json:"-"` // he means those before the present one
	Lent    bool                `json:"-"` // the address leads to another mailbox
	Done    bool                `json:"-"`
	Passed  *vaultaccess.Passed `json:"-"`
	To      string              `json:"-"`
	Wrong   *failure            `json:"-"`
}

// Values of the parameter holder.
const presentHolder, formerHolder = "present", "former"

const sayRemains = "The record of each message, with its sender and recipients but without its subject, stays for as long as tracking.keep says. " +
	"Other recipients of the same message keep the subject. " +
	"What this person has reported or reviewed as a member of staff stays under her name, for up to 30 days; Reports lets you undo it. " +
	"A bucket with versioning keeps old objects until its own rules remove them. " +
	"Mail that was stored while the domain belonged to another tenant stays with that tenant."

// Entries are filed under hashes of their key, so without it nobody can tell whose they are.
const sayKeyMissing = "A key is missing from vault.key, and mail that it has sealed is not erased. If the operator adds it again, erase once more. "

// whose returns the person whose stored mail a request names, if the visitor is her admin. An alias or a further address
// stands for the mail that is filed under it, and never for that of the mailbox to which it leads.
func (c *heldmailPages) whose(q *call) (p vaultaccess.Person, err error) {
	address, err := mailaddr.Normal(q.PathValue("mailbox"))
	if mailbox := c.setup.recordOwner(address); !slices.Contains(c.Site.Addresses(mailbox), address) {
		address = mailbox // a + form
	}
	_, ours := c.setup.tenantOf(address)
	holder := cmp.Or(q.form("holder"), q.URL.Query().Get("holder"))
	switch {
	case err != nil || !isMailbox(address) || c.rights.over(q.who, address) == nobody && (!q.who.all || holder != formerHolder):
		return p, errNotFound
	case ours && c.rights.over(q.who, address) < admin:
		return p, errForbidden
	case holder != "" && holder != presentHolder && holder != formerHolder:
		return p, badInput("holder", "This must be present or former.")
	}
	p = vaultaccess.Person{Names: c.setup.tenures(), Address: address, Present: holder != formerHolder, Former: holder != presentHolder}
	if p.Strays = q.who.all && !p.Present; c.setup.recordOwner(address) == address {
		p.Addresses = c.Site.Addresses(address)
	} else if t := c.site.TenureOf(address); t.Lent != 0 && t.To == "" {
		p.Present = true // a colleague holds the address, so its last recipient is a former holder too
	}
	return p, nil
}

var errWhichHolder = conflict("holder", "Another person has had this address before. Say whose mail you mean: holder is present or former.")

// askErasure shows what erasing does. Only admins and operators may erase.
func (c *heldmailPages) askErasure(q *call) (any, error) {
	p, err := c.whose(q)
	if err != nil {
		return nil, err
	}
	return c.erasureOf(q, p), nil
}

func (c *heldmailPages) erasureOf(q *call, p vaultaccess.Person) *erasure {
	page := &erasure{Mailbox: p.Address, Remains: sayRemains, Former: !p.Present, Lent: p.Addresses == nil}
	page.Shared = p.Present && p.Former && p.Addresses != nil && c.site.TenureOf(p.Address).FindStart().Number > 0
	if c.setup.hasVault() && c.heldFor(q.who).lacksKey() {
		page.Remains = sayKeyMissing + page.Remains
	}
	return page
}

// erase removes all held mail and all copies of a person, her reports, and her subjects in the history. On the page her address has to be typed again.
func (c *heldmailPages) erase(q *call) (any, error) {
	p, err := c.whose(q)
	if err != nil {
		return nil, err
	}
	page := c.erasureOf(q, p)
	switch {
	case page.Shared:
		page.Wrong = errWhichHolder
	case !q.json && mailaddr.Fold(q.form("address")) != page.Mailbox:
		page.Wrong = c.log.failureOf(badInput("address", "This is not the address above. Nothing was erased."))
	}
	if page.Wrong != nil {
		return page, page.Wrong
	}
	q.allowTime(upkeepTime)
	done, ok := c.turns.takePlace(q, c.erasures, turnWait)
	if !ok {
		return nil, errManyErasures
	}
	defer done()
	if page.Erased, err = c.heldFor(q.who).erase(q, p); err != nil {
		return nil, err
	}
	if page.Silent = c.eraseSubjects(q, p); page.Silent != nil {
		page.Remains = strings.Join(page.Silent, ", ") + " did not answer, and may still have subjects of this mail. Erase once more later. " + page.Remains
	}
	present, former := c.reports.listOwnReports(q.who, p.Address)
	if p.Present && c.reports.undoReports(q, present...) != nil || p.Former && c.reports.undoReports(q, former...) != nil {
		page.Silent = append(page.Silent, "The reports")
		page.Remains = "The reports of this mailbox could not be removed. Erase once more later. " + page.Remains
	}
	page.Done = true
	return page, nil
}

// maxErasures is how many erasures a pod runs at once: 2, and one for a tenant. They have places of their own, as one can
// take minutes, for which no import should wait.
const maxErasures = 2

var errManyErasures = &failure{Status: http.StatusServiceUnavailable, Text: "Nothing was erased, as other mail is being erased at present. Try again in a minute."}

// passOn gives the stored mail of somebody who has left to another mailbox.
func (c *heldmailPages) passOn(q *call) (any, error) {
	in := struct {
		To string `json:"to"`
	}{q.form("to")}
	if err := c.needVault(); err != nil {
		return nil, err
	}
	p, err := c.whose(q)
	if err == nil {
		err = q.input(&in)
	}
	if err != nil {
		return nil, err
	}
	page := c.erasureOf(q, p)
	page.To, err = c.rights.mailbox(in.To)
	theirs, _ := c.setup.tenantOf(p.Address)
	switch tenant, ours := c.setup.tenantOf(page.To); {
	case page.Shared:
		page.Wrong = errWhichHolder
	case err != nil || !ours || !q.who.all && tenant != theirs:
		page.Wrong = c.log.failureOf(badInput("to", "Name a mailbox of the same organisation. Nothing was passed on."))
	}
	if page.Wrong != nil {
		return page, page.Wrong
	}
	q.allowTime(upkeepTime)
	passed, err := c.heldFor(q.who).pass(q, p, page.To)
	if err != nil {
		return nil, err
	}
	if page.Passed = &passed; q.json {
		return passed, nil
	}
	return page, nil
}

// upkeepTime is how long an answer to erasing or care may take: 6 hours.
const upkeepTime = 6 * time.Hour

// careForVault runs the upkeep of the stores, and waits for its counts.
func (c *heldmailPages) careForVault(q *call) (any, error) {
	if err := c.needVault(); err != nil {
		return nil, err
	}
	q.allowTime(upkeepTime)
	report, err := c.heldFor(q.who).care(q.Context())
	report.Failed = append([]string{}, report.Failed...)
	return report, err
}

// dropEntry removes an entry that is damaged in all stores, or whose key is lost.
func (c *heldmailPages) dropEntry(q *call) (any, error) {
	if err := c.needVault(); err != nil {
		return nil, err
	}
	q.allowTime(deliveryTime)
	return struct{}{}, c.heldFor(q.who).drop(q, q.PathValue("id"))
}
