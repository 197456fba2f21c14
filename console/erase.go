package console

import (
	"time"

	"sluice/internal/mail/mailaddr"
	"sluice/internal/vault"
)

// An erasure is the page that erases a person's stored mail, and its result.
type erasure struct {
	vault.Erased
	Remains string `json:"remains"` // what erasing does not reach

	Mailbox string   `json:"-"`
	Done    bool     `json:"-"`
	Wrong   *failure `json:"-"`
}

const sayRemains = "The record of each message, with its sender and recipients, stays for as long as tracking.keep says. " +
	"A bucket with versioning keeps old objects until its own rules remove them. " +
	"Mail that was stored while the domain belonged to another tenant stays with that tenant."

// Entries are filed under hashes of their key, so without it nobody can tell whose they are.
const sayKeyMissing = "A key is missing from vault.key, and mail that it has sealed is not erased. If the operator adds it again, erase once more. "

// askErasure shows what erasing does. Only admins and operators may erase.
func (c *Console) askErasure(q *call) (any, error) {
	if err := c.needVault(); err != nil {
		return nil, err
	}
	mailbox, err := c.owner(q.who, q.PathValue("mailbox"))
	switch {
	case err != nil || !isMailbox(mailbox):
		return nil, errNotFound
	case c.over(q.who, mailbox) < admin:
		return nil, errForbidden
	}
	page := &erasure{Mailbox: mailbox, Remains: sayRemains}
	if c.heldFor(q.who).lacksKey() {
		page.Remains = sayKeyMissing + page.Remains
	}
	return page, nil
}

// erase removes all held mail and all copies of a mailbox. On the page its address has to be typed again.
func (c *Console) erase(q *call) (any, error) {
	asked, err := c.askErasure(q)
	if err != nil {
		return nil, err
	}
	page := asked.(*erasure)
	if !q.json && mailaddr.Fold(q.form("address")) != page.Mailbox {
		page.Wrong = c.failureOf(badInput("address", "This is not the address above. Nothing was erased."))
		return page, page.Wrong
	}
	q.allowTime(upkeepTime)
	if page.Erased, err = c.heldFor(q.who).erase(q, page.Mailbox); err != nil {
		return nil, err
	}
	page.Done = true
	return page, nil
}

// upkeepTime is how long an answer to erasing or care may take: 6 hours.
const upkeepTime = 6 * time.Hour

// careForVault runs the upkeep of the stores, and waits for its counts.
func (c *Console) careForVault(q *call) (any, error) {
	if err := c.needVault(); err != nil {
		return nil, err
	}
	q.allowTime(upkeepTime)
	report, err := c.heldFor(q.who).care(q.Context())
	report.Failed = append([]string{}, report.Failed...)
	return report, err
}

// dropEntry removes an entry that is damaged in all stores, or whose key is lost.
func (c *Console) dropEntry(q *call) (any, error) {
	if err := c.needVault(); err != nil {
		return nil, err
	}
	q.allowTime(deliveryTime)
	return struct{}{}, c.heldFor(q.who).drop(q, q.PathValue("id"))
}
