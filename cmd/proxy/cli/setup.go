package cli

import (
	"context"
	"errors"
	"io"
	"os"

	"github.com/alecthomas/kong"

	"sluice/cmd/proxy/setup"
)

// setupFlags has the fields of setup.Answers.
type setupFlags struct {
	Domains   []string `arg:"" optional:"" name:"domain" help:"The domains that you receive mail for. If you give --apply without a domain, setup uses the domains of the last plan."`
	Operator  string   `help:"The mailbox of the operator, who gets mail when something fails. Default: postmaster at the first domain." placeholder:"ADDRESS"`
	Store     string   `help:"What Sluice may store, always encrypted. The value mail includes settings. There is no default." placeholder:"mail|settings|nothing"`
	DNSLists  string   `name:"dns-lists" help:"Use the DNS lists of Spamhaus and DNSWL. With yes, you confirm that you meet their terms." placeholder:"yes|no"`
	MoreLists string   `name:"more-dns-lists" help:"Use the DNS lists of SURBL, URIBL and SpamCop. With yes, you confirm that you meet their terms. Default: no." placeholder:"yes|no"`
	LinkLists string   `help:"Fetch the phishing links of Phishing.Database, which has stopped its updates. Default: no." placeholder:"yes|no"`
	ACME      string   `name:"acme" help:"Get the certificate from Let's Encrypt, whose terms you accept." placeholder:"yes|no"`
	Spamd     string   `help:"Have SpamAssassin's spamd scan the mail. Default: yes if setup finds it running." placeholder:"yes|no|ADDRESS"`
	Learn     string   `help:"Learn from existing mail once Sluice has started. Give a folder, a pattern in quotes, or yes for the mail that setup finds." placeholder:"FOLDER|yes"`
	Subjects  string   `help:"Keep subjects in the history, where admins see and search them. Default: no." placeholder:"yes|no"`
	Dovecot   string   `help:"Install Junk filing and Junk learning in this host's Dovecot. Default: no." placeholder:"yes|no"`
	Hostname  string   `help:"This host's name. Default: from MX, Postfix or PTR." placeholder:"NAME"`
	Server    string   `help:"Your mail server. Default: Postfix on this host, else the first MX." placeholder:"HOST:PORT"`
	Identity  string   `help:"How Sluice tells your mail server each sender's IP address. Default: the way that the server offers or demands." placeholder:"proxy_v2|proxy_v1|xclient|none"`
	ClearText string   `help:"Accept a server that offers no STARTTLS." placeholder:"yes|no"`
	Clamd     string   `help:"Have ClamAV's clamd scan the mail. Default: yes if setup finds it running." placeholder:"yes|no|ADDRESS"`
	TLSCert   string   `name:"tls-cert" help:"A TLS certificate that you already have. Without this flag or --acme, setup makes a self-signed certificate." placeholder:"FILE"`
	TLSKey    string   `name:"tls-key" help:"The private key for --tls-cert." placeholder:"FILE"`
	LLMURL    string   `name:"llm-url" help:"Send excerpts of unknown senders' mail to the language model at this URL, such as http://127.0.0.1:11434/v1. The model must first pass a test. The value no turns the model off." placeholder:"URL|no"`
	LLMModel  string   `name:"llm-model" help:"The model's name at that server." placeholder:"NAME"`
	LLMKey    string   `name:"llm-key" help:"A file with that server's API key, which setup copies. A new URL drops the old key." placeholder:"FILE"`
	LLMSend   string   `name:"llm-send" help:"What the model gets of a message. With header, it gets only the sender and the subject. Default: text." placeholder:"text|header"`
	LLMRead   string   `name:"llm-read" help:"Whose mail the model gets. With regulars, it also gets the mail of senders who are known only because they have sent clean mail before. Default: strangers." placeholder:"strangers|regulars"`
}

type setupCommand struct {
	Answers setupFlags `embed:""`
	Apply   bool       `help:"Write the files and start the service, as root; also after unpacking a backup. No file of Sluice is overwritten, except to add a store, scanners or DNS lists, or to change the language model."`
	Force   bool       `help:"Start Sluice although setup expects your mail server to refuse its mail, or to trust all of it."`
	WayBack bool       `help:"Print the commands that take Sluice out of this host's mail flow. With --apply, also run them if you agree."`

	MovePostfix bool `help:"With --apply, do not ask before running the commands that move Postfix off port 25, or back to it."`
}

// Help is printed below the flags.
func (*setupCommand) Help() string {
	return "Examples:\n\n  sluice setup example.test\n  sluice setup --apply\n  sluice setup --store=mail\n  sluice setup --clamd=yes --more-dns-lists=yes\n  sluice setup --llm-url http://127.0.0.1:11434/v1 --llm-model NAME\n\n" +
		"The first example prints a plan and changes nothing; the second carries the plan out. Setup asks each question that no flag has answered. " +
		"A script has to answer --store. For the rest it gets the defaults below, which accept no third party's terms. " +
		"The last three examples plan a change on a host that is set up already, and keep your edits of the configuration file."
}

// Validate is called by the parser.
func (c *setupCommand) Validate() error {
	if c.WayBack && len(c.Answers.Domains) > 0 {
		return errors.New("--way-back is for the whole host; leave out the domains")
	}
	if c.MovePostfix && !c.Apply {
		return errors.New("--move-postfix needs --apply")
	}
	if len(c.Answers.Domains) == 0 && !c.Apply && !c.WayBack && !(*setup.Answers)(&c.Answers).HasLLM() && !(*setup.Answers)(&c.Answers).HasAddition() {
		return errors.New("name the domain that you receive mail for, such as example.test")
	}
	return (*setup.Answers)(&c.Answers).Check()
}

func (c *setupCommand) Run(a *app) error {
	if c.WayBack {
		return c.takeWayBack(a)
	}
	if addition := setup.NewAddition(setup.ThisHost(), setup.Answers(c.Answers), c.Apply); addition != nil {
		ctx, stop := setup.CatchInterrupt(a.ctx)
		defer stop()
		return addition.Run(ctx, c.Apply, a.stdout)
	}
	switch change, err := setup.NewLLMChange(setup.ThisHost(), setup.Answers(c.Answers), c.Apply); {
	case err != nil:
		return err
	case change != nil && c.Apply:
		ctx, stop := setup.CatchInterrupt(a.ctx)
		defer stop()
		return change.Apply(ctx, a.stdout)
	case change != nil:
		return change.Propose(a.stdout)
	}
	plan, err := setup.NewPlan(a.ctx, setup.ThisHost(), setup.Answers(c.Answers), c.Apply, a.stdin, a.stdout)
	if err != nil {
		return err
	}
	plan.Force, plan.MovePostfix = c.Force, c.MovePostfix
	if !c.Apply {
		return plan.Propose(a.stdout)
	}
	plan.Learn = func(ctx context.Context, folders []string, out io.Writer) error {
		within := *a
		within.ctx, within.stdout = ctx, out
		return (&learnCommand{Folders: folders, adminFlags: adminFlags{Config: setup.ConfigFile}}).Run(&within)
	}
	if err := plan.AskToMove(); err != nil {
		return err
	}
	ctx, stop := setup.CatchInterrupt(a.ctx)
	defer stop()
	return plan.Apply(ctx, a.stdout)
}

// findConfig gives --config the installed file, if there is one. Commands that work without a file do so if they may not
// read it, and scan always does: its defaults ask no engine and need no secret.
func (a *app) findConfig(_ *kong.Context, parent *kong.Path, flag *kong.Flag) (any, error) {
	if flag.Name != "config" || parent.Command != nil && parent.Command.Name == "scan" {
		return nil, nil
	}
	f, err := os.Open(a.installedConfig)
	if err == nil {
		f.Close()
	} else if !flag.Required || errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	return a.installedConfig, nil
}
