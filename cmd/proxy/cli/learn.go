package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net/url"
	"text/tabwriter"
	"time"

	"github.com/alecthomas/kong"

	"sluice/console/lesson"
	"sluice/daemon"
	"sluice/filter/learning"
	"sluice/mail/mailfile"
)

type learnCommand struct {
	Folders []string   `arg:"" optional:"" name:"folder" help:"Maildirs, mbox files, a profile of Thunderbird, or archives of them. Junk is spam, Sent is sent, Trash and Drafts are left out, and the rest is good."`
	Ham     folderList `help:"Folders or files of good mail." placeholder:"FOLDER"`
	Spam    folderList `help:"Folders or files of spam." placeholder:"FOLDER"`
	Sent    folderList `help:"Folders or files of mail that your people wrote: its recipients become known senders." placeholder:"FOLDER"`
	Tenant  string     `help:"The tenant that the mail belongs to. Without this flag, the mail counts for the whole installation." placeholder:"NAME"`
	Since   string     `help:"Leave out older mail: 90d, 2y, 2026-01-31 or all. The default is 1y, and all with --undo." placeholder:"AGE"`
	Undo    bool       `help:"Forget what was learned from this mail earlier."`
	DryRun  bool       `short:"n" help:"Only print how each folder is classed. It needs no running process."`
	JSON    bool       `help:"Print a JSON object."`
	adminFlags
}

// A folderList is a flag that takes all words up to the next flag, so that it can be given a pattern of the shell.
type folderList []string

func (l *folderList) Decode(c *kong.DecodeContext) error {
	for more := true; more; more = c.Scan.Peek().IsValue() {
		word, err := c.Scan.PopValue("folder")
		if err != nil {
			return err
		}
		*l = append(*l, word.String())
	}
	return nil
}

// Help is printed below the flags.
func (*learnCommand) Help() string {
	return "Examples:\n\n  sluice learn --dry-run /var/vmail\n" +
		"  sluice learn /var/vmail --spam /var/vmail/*/*/.Adverts\n" +
		"  sluice learn --ham Inbox Archive --spam Junk --sent Sent\n\n" +
		"--ham, --spam and --sent take all words up to the next flag, so other folders come first. " +
		"Mail is neither changed nor rejected because of this command. It exits with 1 if some files could not be read; the rest is learned."
}

// Validate is called by the parser.
func (c *learnCommand) Validate() error {
	if len(c.listSources()) == 0 {
		return errors.New("name a folder, such as /var/vmail")
	}
	if err := new(lesson.Options).SetSince(c.Since, time.Now()); err != nil {
		return fmt.Errorf("--since: %w", err)
	}
	return nil
}

func (c *learnCommand) listSources() (all []mailfile.Source) {
	add := func(paths []string, kind mailfile.Kind) {
		for _, path := range paths {
			all = append(all, mailfile.Source{Path: path, Kind: kind})
		}
	}
	add(c.Spam, mailfile.Spam)
	add(c.Ham, mailfile.Good)
	add(c.Sent, mailfile.Sent)
	add(c.Folders, "")
	return all
}

func (c *learnCommand) Run(a *app) error {
	o := lesson.Options{Tenant: c.Tenant, Undo: c.Undo}
	if err := o.SetSince(c.Since, time.Now()); err != nil {
		return err
	}
	result := &lesson.Result{Since: o.Since, Undo: o.Undo}
	var err error
	if c.DryRun {
		err = c.sort(a, result, &mailfile.Sorter{Take: func(mailfile.Kind, string, []byte) error { return nil }})
	} else {
		err = c.teach(a, o, result)
	}
	if err == nil {
		err = c.print(a.stdout, a.stderr, result)
	}
	switch {
	case err != nil:
		return err
	case result.IsEmpty():
		return errors.New("found no mail to learn from; nothing was changed")
	case len(result.Problems) > 0:
		return exitCode(ExitFailed)
	}
	return nil
}

func (c *learnCommand) sort(a *app, result *lesson.Result, s *mailfile.Sorter) error {
	s.Since = result.Since
	err := a.newMailReader("learn", mailfile.MaxSorted).Sort(a.ctx, s, c.listSources())
	result.Sorting = s.Sorting()
	return err
}

// teach sends the mail to the running process.
func (c *learnCommand) teach(a *app, o lesson.Options, result *lesson.Result) error {
	address, err := c.address(a)
	if err != nil {
		return err
	}
	w := daemon.SendLesson(a.ctx, address, daemon.LessonOptions(o))
	defer w.Close()
	err = c.sort(a, result, &mailfile.Sorter{
		Take: func(kind mailfile.Kind, name string, content []byte) error {
			return w.Add(learning.Kind(kind), name, content)
		},
		Pass: w.KeepAlive,
	})
	if err == nil && !result.IsEmpty() {
		result.Learned = new(learning.Summary)
		*result.Learned, err = w.Finish()
	}
	if _, silent := errors.AsType[*url.Error](err); silent && c.Config+c.Admin == "" {
		return fmt.Errorf("%w; with --config FILE it is asked where that file says", err)
	}
	return err
}

// mostFolderRows is the number of folders up to which each gets a line, but in a dry run: 40.
const mostFolderRows = 40

func (c *learnCommand) print(stdout, stderr io.Writer, r *lesson.Result) error {
	defer printParagraphs(stderr, "sluice: ", r.DescribeProblems()) // last, where they are seen
	if c.JSON {
		return json.NewEncoder(stdout).Encode(r)
	}
	most := mostFolderRows
	if c.DryRun {
		most = math.MaxInt
	}
	out, rows := tabwriter.NewWriter(stdout, 0, 0, 2, ' ', 0), r.ListFolders(most)
	if len(rows) > 0 {
		fmt.Fprintln(out, "TAKEN AS\tMESSAGES\tWHY\tFOLDER")
		for _, row := range rows {
			fmt.Fprintf(out, "%s\t%8s\t%s\t%s\n", row.Kind, row.Messages, row.Why, row.Name)
		}
		if len(rows) < len(r.Folders) {
			fmt.Fprintln(out, "--dry-run lists each folder.")
		}
		fmt.Fprint(out, "To class a folder otherwise, name it with --ham, --spam or --sent.\n\n")
	}
	printParagraphs(out, "", r.DescribeReading())
	printParagraphs(out, "", r.DescribeTaken())
	if r.Learned != nil {
		fmt.Fprintln(out)
	}
	printParagraphs(out, "", r.DescribeOutcome())
	if c.DryRun {
		fmt.Fprintln(out, "Nothing was changed, as this is a dry run.")
	}
	return out.Flush()
}

func printParagraphs(out io.Writer, prefix string, all []lesson.Paragraph) {
	for _, p := range all {
		fmt.Fprintf(out, "%s%s\n", prefix, p.Text)
		for _, name := range p.Names {
			fmt.Fprintf(out, "    %s\n", name)
		}
	}
}
