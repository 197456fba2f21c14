package cli

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"text/tabwriter"

	"sluice/console/backend"
	"sluice/mail/wire"
)

type outgoingCommands struct {
	List   outgoingListCommand   `cmd:"" help:"Print the senders whose outgoing mail is suspended."`
	Resume outgoingResumeCommand `cmd:"" help:"End a sender's suspension on all pods, and clear its counts."`
}

type outgoingListCommand struct {
	JSON bool `help:"Print a JSON object."`
	adminFlags
}

func (c *outgoingListCommand) Run(a *app) error {
	var page struct{ Suspensions []backend.Suspension }
	return c.query(a, consoleAPI+"/suspensions", nil, c.JSON, &page, func(out *tabwriter.Writer) {
		if len(page.Suspensions) == 0 {
			fmt.Fprintln(out, "Nobody is suspended.")
			return
		}
		fmt.Fprint(out, "SENDER\tTENANT\tSINCE\tWHY\n")
		for _, s := range page.Suspensions {
			fmt.Fprintf(out, "%s\t%s\t%s\t%s\n", wire.OneLine(s.Address, len(s.Address)), cmp.Or(s.Tenant, "-"), s.Since.Local().Format("2006-01-02 15:04 MST"), s.Why())
		}
	})
}

type outgoingResumeCommand struct {
	Address string `arg:"" help:"The sender's address. First change the account's password and remove the spam from your mail server's queue, or that spam will be sent."`
	adminFlags
}

func (c *outgoingResumeCommand) Run(a *app) error {
	var ended backend.Suspension
	if _, err := c.api(a, http.MethodDelete, "/suspensions/"+url.PathEscape(c.Address), nil, nil, &ended); err != nil {
		return err
	}
	_, err := fmt.Fprintf(a.stdout, "%s may send again.\n", wire.OneLine(ended.Address, len(ended.Address)))
	return err
}
