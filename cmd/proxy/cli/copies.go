package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"sluice/cmd/proxy/copies"
	"sluice/config"
)

// copiesFlags are the flags of the commands that search for a message's copies.
type copiesFlags struct {
	Within string  `help:"How far before and after the message to search for copies, at least. Default: 3d." default:"3d" placeholder:"DURATION"`
	Tenant *string `help:"Take only the copies in this tenant's mail; \"tenant:\" is the main organisation. Default: everybody's." placeholder:"NAME"`
}

// newSearch returns the search for the copies of the message with this id.
func (f copiesFlags) newSearch(a *app, admin adminFlags, id string) (s copies.Search, err error) {
	if s.ID, err = copies.ParseID(id); err != nil {
		return s, err
	}
	if s.Within, err = config.ParseDuration(f.Within); err != nil {
		return s, fmt.Errorf("--within: %w", err)
	}
	if f.Tenant != nil {
		s.Tenant = strings.TrimSpace(*f.Tenant)
		if s.Tenant == "" { // an unset variable must not widen a move
			return s, errors.New(`--tenant needs a name, or "tenant:" for the main organisation`)
		}
	}
	s.Progress = a.stderr
	s.Get = func(values url.Values) (string, error) {
		return admin.ask(a, http.MethodGet, consoleAPI+"/mail", values, nil)
	}
	return s, nil
}

func (c *traceCommand) Validate() error {
	if c.Copies == "" && c.Tenant != nil {
		return errors.New("--tenant needs --copies. To search one domain's mail, give --rcpt")
	}
	if c.Copies != "" && (len(c.Text) > 0 || c.Rcpt+c.From+c.Next != "" || c.Since != "24h") {
		return errors.New("--copies lists all copies of one message, and takes no text, --rcpt, --from, --next or --since; --within says how far it goes")
	}
	return nil
}

func (c *traceCommand) printCopies(a *app) error {
	search, err := c.newSearch(a, c.adminFlags, c.Copies)
	if err != nil {
		return err
	}
	list, err := search.Run()
	if err != nil {
		return err
	}
	if c.JSON {
		err = json.NewEncoder(a.stdout).Encode(list)
	} else {
		err = list.Print(a.stdout)
	}
	list.PrintScope(a.stderr)
	return errors.Join(err, list.Err())
}
