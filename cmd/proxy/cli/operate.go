package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"sluice/config"
	"sluice/daemon"
)

// These commands ask the running process and print its answer.

type healthcheckCommand struct{ adminFlags }

func (c *healthcheckCommand) Run(a *app) error {
	err := c.print(a, http.MethodGet, "/readyz", nil)
	if why, is := errors.AsType[refusal](err); is {
		return fmt.Errorf("not ready: %w", why)
	}
	return err
}

type reloadCommand struct {
	Quiet bool `help:"Print nothing if the reload succeeds or the configuration is refused; the log of the running process has the reason. This is meant for service managers."`
	adminFlags
}

func (c *reloadCommand) Run(a *app) error {
	c.wait = daemon.WebWriteWait // modules may have to be compiled
	body, err := c.ask(a, http.MethodPost, "/-/reload", nil, nil)
	_, refused := errors.AsType[refusal](err)
	switch {
	case refused && c.Quiet:
		return exitCode(ExitFailed)
	case refused:
		return fmt.Errorf("the old configuration stays:\n%w", err)
	case err != nil:
		return fmt.Errorf("nothing was reloaded (another admin.address needs a restart): %w", err)
	case !c.Quiet:
		fmt.Fprintln(a.stdout, body)
	}
	return nil
}

type confirmCommand struct {
	What string `arg:"" enum:"clock,stores" help:"Either clock or stores. With clock, Sluice accepts the present time and deletes the data that has expired. With stores, Sluice accepts an empty or restored store and delivers the mail that waits in it."`
	adminFlags
}

func (c *confirmCommand) Run(a *app) error {
	c.wait = daemon.WebWriteWait // a store may hang
	return c.print(a, http.MethodPost, "/-/confirm", url.Values{"what": {c.What}})
}

type statusCommand struct {
	JSON bool `help:"Print a JSON object."`
	adminFlags
}

func (c *statusCommand) Run(a *app) error {
	var s daemon.ClusterStatus
	return c.query(a, "/-/cluster", nil, c.JSON, &s, func(out *tabwriter.Writer) {
		fmt.Fprint(out, "POD\tSTATE\tADDRESS\tVERSION\tCONFIGURATION\n")
		for i, m := range s.Members {
			note := ""
			if i == 0 {
				note = "  (this one)"
			} else if m.Config != s.Members[0].Config && (m.Shared == "" || m.Shared != s.Members[0].Shared) {
				note = "  (differs)"
			}
			fmt.Fprintf(out, "%s\t%s\t%s\t%s\t%s%s\n", m.Name, m.State, cmp.Or(m.Address, "-"), m.Version, m.Config, note)
		}
		if !s.Ready {
			fmt.Fprint(out, "\nThis pod is not ready: \"sluice healthcheck\" says why.\n")
		}
		if e := s.Entries; e != nil {
			fmt.Fprintf(out, "\nRemembered: %d greylisted, %d known senders, %d reputations, %d other entries\n",
				e.Greylist, e.Known, e.Reputation, e.Registers)
		} else {
			fmt.Fprint(out, "\nRedis does not answer, or has more than can be counted at once.\n")
		}
	})
}

type listAddCommand struct {
	List  string   `arg:"" enum:"block,allow" help:"block or allow."`
	Entry []string `arg:"" help:"Address, domain, .domain, network, or a sender and networks, as in the configuration."`
	For   string   `help:"How long the entry lasts, at most 720h. Default: 24h." default:"24h" placeholder:"DURATION"`
	adminFlags
}

func (c *listAddCommand) Run(a *app) error {
	entry := strings.Join(c.Entry, " ")
	warning, err := c.ask(a, http.MethodPost, "/-/lists", url.Values{"list": {c.List}, "entry": {entry}, "for": {c.For}}, nil)
	if err != nil {
		return err
	}
	if warning != "" {
		fmt.Fprintf(a.stderr, "warning: %s\n", warning)
	}
	if entries, _, err := daemon.ReadEntries(c.List, entry); err == nil {
		entry = strings.Join(entries, ", ") // as the process has read it
	}
	_, err = fmt.Fprintf(a.stdout, "%s for %s: %s\n", map[string]string{"block": "blocked", "allow": "allowed"}[c.List], c.For, entry)
	return err
}

type listRemoveCommand struct {
	Entry []string `arg:"" help:"The entry, as it was added."`
	adminFlags
}

func (c *listRemoveCommand) Run(a *app) error {
	entry := strings.Join(c.Entry, " ")
	if _, err := c.ask(a, http.MethodDelete, "/-/lists", url.Values{"entry": {entry}}, nil); err != nil {
		return err
	}
	_, err := fmt.Fprintf(a.stdout, "removed: %s\n", entry)
	return err
}

type listShowCommand struct {
	JSON bool `help:"Print a JSON array."`
	adminFlags
}

func (c *listShowCommand) Run(a *app) error {
	var all []daemon.ListEntry
	return c.query(a, "/-/lists", nil, c.JSON, &all, func(out *tabwriter.Writer) {
		if len(all) == 0 {
			fmt.Fprintln(out, "Nothing was added by command.")
			return
		}
		fmt.Fprint(out, "LIST\tENDS IN\tENTRY\n")
		for _, e := range all {
			left := time.Until(e.Until).Round(time.Second)
			if left > time.Hour {
				left = left.Round(time.Minute)
			}
			fmt.Fprintf(out, "%s\t%s\t%s\n", e.List, config.FormatDuration(max(left, 0)), e.Entry)
		}
	})
}

type explainCommand struct {
	Sender string `arg:"" name:"subject" help:"IP address, domain, the name of a rule, or the id of a message."`
	JSON   bool   `help:"Print a JSON object."`
	adminFlags
}

func (c *explainCommand) Run(a *app) error {
	if rule, is := daemon.StoryOf(c.Sender); is {
		return printStory(a, &rule, c.JSON)
	}
	var e struct {
		daemon.SenderFacts
		daemon.MessageStory
		daemon.RuleStory // only the running process knows the rules of other people's modules
	}
	return c.query(a, "/-/explain", url.Values{"subject": {c.Sender}}, c.JSON, &e, func(out *tabwriter.Writer) {
		if e.ID != "" {
			for _, one := range e.Notes {
				fmt.Fprintln(out, strings.TrimSuffix(one.To+": "+one.Write, ": "))
			}
			return
		}
		if e.Rule != "" {
			_ = printStory(a, &e.RuleStory, false) // it fails only for JSON
			return
		}
		fmt.Fprintf(out, "%s\n", strings.TrimSpace(e.Subject+"  "+e.PTR))
		if len(e.Unanswered) > 0 {
			fmt.Fprintf(out, "no answer:\t%s\n", strings.Join(e.Unanswered, ", "))
		}
		if len(e.Lists) == 0 && !slices.ContainsFunc(e.Unanswered, func(what string) bool { return strings.HasPrefix(what, "DNS list") }) {
			fmt.Fprint(out, "DNS lists:\tnone has it\n")
		}
		for _, l := range e.Lists {
			fmt.Fprintf(out, "DNS list %s:\t%s, score %s\n", l.Name, l.Code, decimal(l.Score))
		}
		r := e.Reputation
		if slices.Contains(e.Unanswered, "reputation") {
			return
		}
		if e.Known {
			fmt.Fprint(out, "known sender:\tyes\n")
		}
		if r.Good+r.Bad+r.Unknown == 0 {
			fmt.Fprint(out, "reputation:\tnothing is known\n")
			return
		}
		fmt.Fprintf(out, "reputation:\tscore %s; good messages %s, bad ones %s, unknown recipients %s\n",
			decimal(r.Score), decimal(r.Good), decimal(r.Bad), decimal(r.Unknown))
	})
}

func decimal(n float64) string { return strconv.FormatFloat(n, 'f', -1, 64) }

type forgetCommand struct {
	Sender string `arg:"" help:"IP address or domain."`
	adminFlags
}

func (c *forgetCommand) Run(a *app) error {
	return c.print(a, http.MethodPost, "/-/forget", url.Values{"subject": {c.Sender}})
}

type consoleCommand struct {
	As      string  `help:"The role to sign in with: user, helpdesk, admin or operator. Default: operator." default:"operator" enum:"user,helpdesk,admin,operator" placeholder:"ROLE"`
	For     string  `help:"Whose mail the link gives access to: an address for the role user, or a tenant for helpdesk and admin." placeholder:"NAME"`
	SignOut *string `help:"Print no link, but end all sessions and links of the person with this address." placeholder:"ADDRESS"`
	adminFlags
}

func (c *consoleCommand) Run(a *app) error {
	c.wait = daemon.WebWriteWait // a store may hang
	if c.SignOut == nil {
		return c.print(a, http.MethodPost, "/-/console", url.Values{"as": {c.As}, "for": {c.For}})
	}
	if c.For != "" || c.As != "operator" {
		return errors.New("--sign-out prints no link, so it goes with neither --as nor --for")
	}
	var done struct{ For, Warning string }
	if _, err := c.api(a, http.MethodPost, "/sign-outs", nil, map[string]string{"for": *c.SignOut}, &done); err != nil {
		return err
	}
	text := "Ended all sessions and links of " + done.For + ".\n"
	if done.Warning != "" {
		text += "Warning: " + done.Warning + "\n"
	}
	return a.print(text)
}

type exportCommand struct {
	Tenant string `help:"Only what belongs to this tenant." placeholder:"NAME"`
	adminFlags
}

func (c *exportCommand) Run(a *app) error {
	c.wait = daemon.WebWriteWait // there may be very many changes
	return c.print(a, http.MethodGet, "/-/settings", url.Values{"tenant": {c.Tenant}})
}

func printStory(a *app, s *daemon.RuleStory, asJSON bool) error {
	if asJSON {
		return json.NewEncoder(a.stdout).Encode(s)
	}
	fmt.Fprintf(a.stdout, "%s: %s\n", s.Rule, s.Meaning)
	switch {
	case s.Action != "deliver":
		fmt.Fprintf(a.stdout, "\nIts default action is: %s.\n", s.Action)
	case s.Score != 0:
		fmt.Fprintf(a.stdout, "\nIt gives %s points.\n", decimal(s.Score))
	}
	if len(s.Helps) > 0 {
		fmt.Fprintf(a.stdout, "\nWhat its sender can do:\n  %s\n", strings.Join(s.Helps, "\n  "))
	}
	fmt.Fprintln(a.stdout)
	for _, one := range s.Advice {
		fmt.Fprintln(a.stdout, strings.TrimSuffix(one.To+": "+one.Write, ": "))
	}
	return nil
}
