package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"text/tabwriter"
	"time"

	"sluice/daemon/site"
)

type reportsCommands struct {
	List reportsListCommand `cmd:"" default:"withargs" help:"Print the reports that are in force, the newest first."`
	Undo reportsUndoCommand `cmd:"" help:"Undo a report and all its effects."`
}

type reportsListCommand struct {
	Limit int  `default:"50" help:"Print at most this many; 0 prints all."`
	JSON  bool `help:"Print a JSON object for each report."`
	adminFlags
}

func (c *reportsListCommand) Run(a *app) error {
	var page struct {
		Reports    []json.RawMessage
		Next       string
		Incomplete bool
	}
	var all []json.RawMessage
	for more := true; more; more = page.Next != "" && (c.Limit <= 0 || len(all) < c.Limit) {
		page.Reports = nil
		if _, err := c.api(a, http.MethodGet, "/reports", url.Values{"next": {page.Next}}, nil, &page); err != nil {
			return err
		}
		all = append(all, page.Reports...)
	}
	if c.Limit > 0 && (len(all) > c.Limit || page.Next != "") {
		all = all[:c.Limit]
		defer fmt.Fprintln(a.stderr, "There are older reports; --limit 0 prints all.")
	}
	if err := c.printReports(a, all); err != nil || !page.Incomplete {
		return err
	}
	return errors.New("reports may be missing, as Redis or the stores do not answer")
}

func (c *reportsListCommand) printReports(a *app, all []json.RawMessage) error {
	out := tabwriter.NewWriter(a.stdout, 0, 0, 2, ' ', 0)
	if !c.JSON {
		fmt.Fprintln(out, "REPORT\tTIME\tBY\tAS\tEFFECT\tHITS\tMESSAGE\tSENDER")
	}
	for _, text := range all {
		var r struct {
			ID, Who, Role, As, Effect, Message, Sender string
			Time                                       time.Time
			Hits                                       int
		}
		if err := json.Unmarshal(text, &r); err != nil {
			return fmt.Errorf("read the answer: %w", err)
		}
		if c.JSON {
			fmt.Fprintf(out, "%s\n", text)
			continue
		}
		if r.Who == site.LinkName {
			r.Who = "sluice console"
		}
		fmt.Fprintf(out, "%s\t%s\t%s\t%s\t%s\t%d\t%s\t%s\n", r.ID, r.Time.Local().Format("2006-01-02 15:04"), cmp.Or(r.Who, r.Role), r.As, r.Effect, r.Hits,
			cmp.Or(r.Message, "-"), cmp.Or(r.Sender, "-"))
	}
	return out.Flush()
}

type reportsUndoCommand struct {
	IDs []string `arg:"" name:"report" help:"Ids of reports, as \"sluice reports\" prints them."`
	adminFlags
}

func (c *reportsUndoCommand) Run(a *app) error {
	var failed []error
	for _, id := range c.IDs {
		if _, err := c.ask(a, http.MethodDelete, consoleAPI+"/reports/"+url.PathEscape(id), nil, nil); err != nil {
			failed = append(failed, fmt.Errorf("%s: %w", id, err))
		} else {
			fmt.Fprintln(a.stdout, "undone:", id)
		}
	}
	return errors.Join(failed...)
}
