package console

import (
	"time"

	"sluice/policy"
	"sluice/settings"
)

// A signInLink signs its holder in as the user of a mailbox.
type signInLink struct {
	Link    string    `json:"link"`
	Expires time.Time `json:"expires"`
}

// makeSignInLink returns a link for somebody whom mail cannot reach, or for a provider's portal.
func (c *signinPages) makeSignInLink(q *call) (any, error) {
	var in struct {
		For string `json:"for"`
	}
	if err := q.input(&in); err != nil {
		return nil, err
	}
	address, err := c.rights.mailbox(in.For)
	if err != nil {
		return nil, badInput("for", "This is not a mail address.")
	}
	record := settings.Change{Owner: address, Kind: settings.SignIn, Name: address, Value: "yes"}
	if _, ours := c.setup.tenantOf(address); !ours {
		if c.rights.personAt(address).highest() <= user {
			return nil, badInput("for", "No route takes mail for this address, and it has no role here.")
		}
		record.Owner = policy.Everybody
	}
	if err := c.gate.save(q, []settings.Change{record}); err != nil {
		return nil, err
	}
	link := c.sessions.URL() + "/login/" + c.sessions.seal(signInPurpose, pass{Mailbox: address, Way: byPortal}, signInLife)
	return signInLink{link, c.setup.Now().Add(signInLife).Truncate(time.Second)}, nil
}
