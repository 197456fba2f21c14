package console

import (
	"time"

	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/settings"
)

// A signInLink signs its holder in as the user of a mailbox.
type signInLink struct {
	Link    string    `json:"link"`
	Expires time.Time `json:"expires"`
}

// makeSignInLink returns a link for somebody whom mail cannot reach, or for a provider's portal.
func (c *signinPages) makeSignInLink(q *web.Call) (any, error) {
	var in struct {
		For string `json:"for"`
	}
	if err := q.Input(&in); err != nil {
		return nil, err
	}
	address, err := c.rights.Mailbox(in.For)
	if err != nil {
		return nil, web.BadInput("for", "This is not a mail address.")
	}
	record := settings.Change{Owner: address, Kind: settings.SignIn, Name: address, Value: "yes"}
	if _, ours := c.setup.TenantOf(address); !ours {
		if c.rights.PersonAt(address).Highest() <= web.User {
			return nil, web.BadInput("for", "No route takes mail for this address, and it has no role here.")
		}
		record.Owner = policy.Everybody
	}
	if err := c.gate.Save(q, []settings.Change{record}); err != nil {
		return nil, err
	}
	link := c.sessions.URL() + "/login/" + c.sessions.Seal(web.SignInPurpose, web.Pass{Mailbox: address, Way: web.ByPortal}, web.SignInLife)
	return signInLink{link, c.setup.Now().Add(web.SignInLife).Truncate(time.Second)}, nil
}
