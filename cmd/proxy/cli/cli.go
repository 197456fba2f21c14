package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/alecthomas/kong"

	"sluice/daemon"
	"sluice/internal/secrets"
)

// Exit codes, on which scripts rely.
const (
	ExitDone     = 0
	ExitFailed   = 1
	ExitWarnings = 2 // check-config --strict
	ExitUsage    = 64
)

// An exitCode ends the program without a message.
type exitCode int

func (c exitCode) Error() string { return fmt.Sprintf("exit %d", int(c)) }

// commands is the command line.
type commands struct {
	ShowVersion kong.VersionFlag `name:"version" help:"Print the version."`

	Setup       setupCommand       `cmd:"" help:"Put Sluice in front of your mail server: print a plan, then --apply it."`
	Dovecot     dovecotCommands    `cmd:"" help:"Add Junk filing and Junk learning to the Dovecot of this host, or move delivered spam to Junk."`
	Run         runCommand         `cmd:"" help:"Run the proxy in the foreground."`
	Container   containerCommand   `cmd:"" help:"Write the keys and the configuration from a container's environment variables, then run the proxy."`
	Demo        demoCommand        `cmd:"" help:"Show what Sluice does with sample mail. The demo runs its own mail servers and writes no file."`
	Scan        scanCommand        `cmd:"" help:"Judge messages in files as if they were arriving."`
	Learn       learnCommand       `cmd:"" help:"Have the running process learn from the mail that you already have."`
	Train       trainCommand       `cmd:"" help:"Make a model of your own good mail and spam, for learned.model."`
	Eval        evalCommand        `cmd:"" help:"Measure how well a model tells spam from good mail."`
	LLM         llmCommands        `cmd:"" name:"llm" help:"Try a language model, and see what it would get."`
	CheckConfig checkConfigCommand `cmd:"" help:"Report everything that is wrong with a configuration."`
	Config      struct {
		Dump      dumpCommand      `cmd:"" help:"Print the configuration, secrets redacted."`
		Reference referenceCommand `cmd:"" help:"Print the reference of all settings as markdown."`
	} `cmd:"" help:"Look at the configuration."`
	Feed struct {
		Key   feedKeyCommand   `cmd:"" help:"Make a key pair for signing a feed, which gives fingerprints of spam to other installations."`
		Build feedBuildCommand `cmd:"" help:"Make a feed of messages in files."`
	} `cmd:"" help:"Publish fingerprints of spam for other installations."`
	DKIM   dkimCommands  `cmd:"" name:"dkim" help:"Make keys that sign outgoing mail, and their DNS records."`
	TLS    tlsCommands   `cmd:"" name:"tls" help:"Make the key of a certificate, and its DNS records."`
	Reload reloadCommand `cmd:"" help:"Make the running process read its configuration again."`
	List   struct {
		Add    listAddCommand    `cmd:"" help:"Block or allow a sender for a while, on all pods."`
		Remove listRemoveCommand `cmd:"" help:"Remove an entry of \"sluice list add\" before it expires."`
		Show   listShowCommand   `cmd:"" help:"Print the entries that were made with \"sluice list add\"."`
	} `cmd:"" help:"Block and allow senders while the process runs."`
	Console    consoleCommand `cmd:"" help:"Print a link that signs you in to the console, for 15 minutes."`
	Trace      traceCommand   `cmd:"" help:"Find messages, and print what became of them."`
	Quarantine struct {
		List    heldListCommand    `cmd:"" help:"Print the quarantined messages."`
		Show    heldShowCommand    `cmd:"" help:"Print one message's details, without its text."`
		Release heldReleaseCommand `cmd:"" help:"Deliver a message: at once from the vault, or else when its sender tries again."`
		Delete  heldDeleteCommand  `cmd:"" help:"Have a message rejected for good."`
	} `cmd:"" help:"Decide about quarantined mail."`
	Confirm   confirmCommand   `cmd:"" help:"Confirm that the clock is right after a jump, or that you have emptied or restored a store on purpose."`
	Vault     vaultCommands    `cmd:"" help:"Manage the encrypted mail in the vault."`
	Outgoing  outgoingCommands `cmd:"" help:"List and resume suspended senders."`
	Directory directoryCommand `cmd:"" help:"Read an LDAP directory, and print its mailboxes as JSON for the API."`
	Settings  struct {
		Export exportCommand `cmd:"" help:"Print what people changed in the console as YAML for the configuration file."`
	} `cmd:"" help:"Look at what people changed in the console."`
	Report  reportCommand   `cmd:"" help:"Report messages as spam or as good mail, on all pods."`
	Reports reportsCommands `cmd:"" help:"List reports, and undo them."`
	Explain explainCommand  `cmd:"" help:"Print what is known of an IP address or a domain that sends mail, what a rule means, or what lets a stopped message through."`
	Forget  forgetCommand   `cmd:"" help:"Forget the reputation of an IP address or a domain, on all pods."`
	Cluster struct {
		Status statusCommand `cmd:"" help:"Print which pods there are, as the running process sees them."`
	} `cmd:"" help:"Look at the pods of a cluster."`
	Status      siteStatusCommand  `cmd:"" help:"Print the problems and counts of all pods. Exits with 0 if all is well, 1 for a warning, and 2 if mail is affected or Sluice does not answer."`
	Healthcheck healthcheckCommand `cmd:"" help:"Ask the running process whether it is ready."`
	Pseudonym   pseudonymCommand   `cmd:"" help:"Print the pseudonym that replaces an address in the log."`
	Commands    commandsCommand    `cmd:"" help:"Print the reference of all commands, or a script that completes them in a shell."`
	Metrics     metricsCommand     `cmd:"" help:"Print the reference of all metrics as markdown."`
	Rules       rulesCommand       `cmd:"" help:"Print the reference of all rules as markdown."`
	Version     versionCommand     `cmd:"" help:"Print the version."`
	Gtube       gtubeCommand       `cmd:"" help:"Print GTUBE, the test string that makes spam filters treat a message as spam."`
}

// An app is the environment of a command.
type app struct {
	ctx            context.Context
	stdin          io.Reader
	stdout, stderr io.Writer
	environ        []string

	version         string // as in Run
	installedConfig string // as in Run

	adminAddress string // from the configuration, which is read for it only once; "": not yet
}

// newParser returns a parser of the command line. It panics at a mistake in commands.
func newParser(options ...kong.Option) *kong.Kong {
	return kong.Must(&commands{}, append(options,
		kong.Name("sluice"),
		kong.Description("Sluice: a stateless, zero-disk SMTP filtering proxy."),
		kong.Help(printHelp))...)
}

// Run is main with its environment as parameters. It returns the exit code. version is the one from the linker; "": that
// of the commit. installedConfig is the file that commands use if they are given none.
func Run(ctx context.Context, version, installedConfig string, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	a := &app{ctx: ctx, stdin: stdin, stdout: stdout, stderr: stderr, environ: os.Environ(), version: version, installedConfig: installedConfig}
	left := -1
	parser := newParser(kong.Writers(stdout, stderr), kong.Exit(func(code int) { left = code }),
		kong.Vars{"version": a.build().String()}, kong.Resolvers(kong.ResolverFunc(a.findConfig)))
	command, err := parser.Parse(args)
	if left >= 0 {
		return left // after --help
	}
	if err != nil {
		fmt.Fprintf(stderr, "sluice: %v\n\"sluice --help\" lists the commands, \"sluice COMMAND --help\" what one takes.\n", secrets.Redact(err.Error()))
		return ExitUsage
	}
	err = command.Run(a)
	if code, ok := errors.AsType[exitCode](err); ok {
		return int(code)
	}
	if errors.Is(err, daemon.ErrCut) {
		return ExitFailed // the log has it
	}
	if err != nil {
		fmt.Fprintf(stderr, "sluice: %v\n", secrets.RedactCredentials(err.Error())) // a key may stand for its file
		return ExitFailed
	}
	return ExitDone
}
