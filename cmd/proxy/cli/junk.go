package cli

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"sluice/cmd/proxy/copies"
	"sluice/cmd/proxy/junk"
)

type dovecotJunkCommand struct {
	ID       string   `arg:"" help:"The id of one of the messages, or of its report, as the console shows it."`
	More     []string `arg:"" optional:"" help:"With --only, the ids of further messages."`
	Only     bool     `help:"Move exactly the messages with these ids, and look for no copies."`
	Undo     bool     `help:"Bring back what this command has moved for the same ids, --only and --tenant. This works without a running Sluice."`
	Unticked bool     `help:"Also move the doubtful copies, which the list shows as not ticked. They may be good mail."`
	Except   []string `help:"Leave the copies with this id or from this sender where they are. It can be repeated." placeholder:"ID|ADDRESS" sep:"none"`
	Yes      bool     `help:"Do not ask. Without a terminal, nothing is moved unless this is given."`
	DryRun   bool     `help:"Only print the commands that would move the mail. Use this if Dovecot runs on another host or in a container."`
	Folder   string   `help:"The folder for spam. Default: the one in Dovecot's settings, or else Junk." placeholder:"NAME"`
	Users    string   `help:"Search only these logins, one in each line. For a Dovecot that cannot list its users." placeholder:"FILE"`
	copiesFlags
	adminFlags
}

func (c *dovecotJunkCommand) Validate() error {
	if len(c.More) > 0 && !c.Only {
		return errors.New("give one id to move a message with its copies, or add --only to move exactly these messages")
	}
	if strings.EqualFold(c.Folder, "INBOX") || strings.HasPrefix(c.Folder, "-") || strings.ContainsAny(c.Folder, "*%") {
		return errors.New("--folder must name one folder other than the inbox")
	}
	return nil
}

func (c *dovecotJunkCommand) Run(a *app) error {
	search, err := c.newSearch(a, c.adminFlags, c.ID)
	if err != nil {
		return err
	}
	if c.Only {
		search.ID = ""
		if search.Only, err = copies.ParseMessageIDs(append(c.More, c.ID)); err != nil {
			return fmt.Errorf("--only: %w", err)
		}
	}
	job := &junk.Job{
		ID: junk.NameJob(search), Unticked: c.Unticked, Except: c.Except, Folder: c.Folder,
		Search: search.Run, Run: junk.RunWith(a.environ), Out: a.stdout,
		Confirm: func(question string) error { return c.confirm(a, question) },
	}
	if c.Users != "" {
		if job.Logins, err = junk.ReadLogins(c.Users); err != nil {
			return err
		}
	}
	if c.DryRun {
		job.Out = a.stderr // the commands can be piped to a shell
	}
	switch {
	case c.DryRun && c.Undo:
		return job.PrintUndo(a.ctx, a.stdout)
	case c.DryRun:
		return job.PrintMove(a.ctx, a.stdout)
	case os.Geteuid() != 0:
		return errors.New("only root may move users' mail. Run it with sudo, or print the commands with --dry-run")
	case c.Undo:
		return job.Undo(a.ctx)
	}
	return job.Move(a.ctx)
}

func (c *dovecotJunkCommand) confirm(a *app, question string) error {
	if c.Yes {
		return nil
	}
	return a.confirm(question, "move", "moved")
}
