package heldmail

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"sluice/console/internal/web"
	"sluice/filter/reports/reported"
	"sluice/quarantine/vault"
	"sluice/quarantine/vault/vaultaccess"
)

// An Erasure is the page that erases a person's stored mail or passes it on, and its result.
type Erasure struct {
	vault.Erased
	Reports int    `json:"reports"`
	History bool   `json:"history"` // something was erased in it
	Removed string `json:"removed"` // all that, for people; "" before the erasure
	Remains string `json:"remains"` // what erasing does not reach, a line for each kind
	// Silent has the pods and stores whose history may still have her subjects or file names.
	Silent []string `json:"silent,omitempty"`
	// SignedOut is true if her sessions and links were ended.
	SignedOut bool `json:"-"`

	Mailbox string              `json:"-"`
	Shared  bool                `json:"-"` // several people have had it, so the visitor has to say whom he means
	Former  bool                `json:"-"` // he means those before the present one
	Lent    bool                `json:"-"` // the address leads to another mailbox
	Outside bool                `json:"-"` // it is at none of the present domains
	Passed  *vaultaccess.Passed `json:"-"`
	To      string              `json:"-"`
	Wrong   *web.Failure        `json:"-"`
}

// HasErased reports whether anything was removed.
func (e *Erasure) HasErased() bool { return e.Held+e.Copies+e.Reports > 0 || e.History }

// ListRemains returns the lines of Remains.
func (e *Erasure) ListRemains() []string { return strings.Split(e.Remains, "\n") }

func (e *Erasure) asFailure(status int) error {
	return &web.Failure{Status: status, Text: e.Removed + "\n" + e.Remains}
}

func (e *Erasure) describeRemoved() string {
	counts := fmt.Sprintf("Erased. Quarantined messages: %d. Copies: %d. Reports: %d.", e.Held, e.Copies, e.Reports)
	switch {
	case e.History:
		return counts + " In the history: any subjects, senders’ names, file names and details of findings."
	case e.HasErased():
		return counts
	case e.Silent != nil:
		return "Nothing was found to erase so far."
	case e.Outside:
		return "Nothing was found to erase. This address is at none of your domains, and no former mailbox has mail under it."
	}
	return "Nothing was found to erase."
}

const (
	remainsWithoutKey = "A key is missing from vault.key, and mail that it has sealed is not erased. If the operator adds it again, erase once more."
	remainsTraining   = "Training examples that the filter has made from this mail stay until newer ones replace them. They are hashes, with no readable text or address."
	remainsOutside    = "The log, backups and a bucket with versioning keep their data for as long as their own rules say."
)

// describeRemains returns what erasing does not reach, and until when. It follows from the configuration alone, and so
// tells nothing about anybody's mail.
func (c *Pages) describeRemains(who *web.Person) string {
	var lines []string
	if c.setup.HasVault() && c.MailFor(who).lacksKey() { // entries are filed under hashes of their key
		lines = append(lines, remainsWithoutKey)
	}
	lines = append(lines, c.describeExpiry(who)...)
	if _, hashed := c.history.Retention(); hashed {
		lines = append(lines, "The history has hashed addresses. If the operator has removed an old secret, records from before that change may not be found, and keep their subjects and senders’ names until they expire.")
	}
	return strings.Join(append(lines,
		"Mail that was stored while the domain belonged to another tenant stays until it expires, unless an operator erases it as the former holder’s.",
		"What this person has reported or reviewed as a member of staff expires by "+c.formatEnd(who, reported.Life)+". Reports lets you undo it.",
		remainsTraining,
		"The mailbox’s lists and settings stay until you remove them. Changes keeps its entries for 90 days after they end.",
		remainsOutside,
	), "\n")
}

// describeExpiry says what stays of an address in the mail of others and in the history, and until when.
func (c *Pages) describeExpiry(who *web.Person) []string {
	lines := []string{"Erasure works by mailbox. Other mailboxes keep what they got from this address, sent to it or share with it, with subjects and file names."}
	if c.setup.HasVault() {
		shelves := c.MailFor(who).access().Shelves
		lines = append(lines, fmt.Sprintf("To remove such a message, search for the address under Mail, and delete the message under Quarantine or Copies. "+
			"Otherwise copies expire by %s, and quarantined mail by %s, unless it was queued and could not be delivered.",
			c.formatEnd(who, shelves.Keep(vault.Copy)), c.formatEnd(who, shelves.Keep(vault.Held))))
	}
	return append(lines, c.describeRecordsExpiry(who)...)
}

func (c *Pages) describeRecordsExpiry(who *web.Person) []string {
	if keep, _ := c.history.Retention(); keep > 0 {
		return []string{"The history keeps each message’s record, with sender, recipients and the server’s reply. These records expire by " + c.formatEnd(who, keep) + "."}
	}
	return nil
}

// formatEnd returns when something that is stored now expires.
func (c *Pages) formatEnd(who *web.Person, keep time.Duration) string {
	return c.rights.NowFor(who).Add(keep).Format("2 January 2006, 15:04 MST")
}

// explainNoMailbox is an admin's answer for an outside address, and the same for another tenant's.
func (c *Pages) explainNoMailbox(who *web.Person) (*Erasure, error) {
	page := &Erasure{Removed: "Nothing was erased, as this address is not one of your mailboxes.", Remains: strings.Join(c.describeExpiry(who), "\n")}
	return page, page.asFailure(http.StatusNotFound)
}
