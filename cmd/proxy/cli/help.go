package cli

import (
	"fmt"
	"text/tabwriter"

	"github.com/alecthomas/kong"
)

// everydayCommands have a line each in "sluice --help".
var everydayCommands = [][2]string{
	{"setup", "put Sluice in front of your mail server"},
	{"status", "print whether mail flows, and what is wrong"},
	{"console", "print a link that signs you in to the console"},
	{"trace", "find messages, and print what became of them"},
	{"quarantine", "list, show, release or delete quarantined mail"},
	{"list", "block or allow a sender for a while"},
	{"report", "say that a message is spam, or that it is not"},
	{"learn", "learn from the mail that you already have"},
	{"check-config", "report what is wrong with a configuration"},
	{"reload", "have the running process read it again"},
}

// commandGroups have all other commands.
var commandGroups = [][2]string{
	{"try", "demo, scan, explain, llm, gtube"},
	{"operate", "run, container, healthcheck, cluster, vault, outgoing, confirm"},
	{"configure", "config, settings, directory, dkim, tls, dovecot"},
	{"train", "reports, train, eval, feed, forget"},
	{"look up", "commands, rules, metrics, pseudonym, version"},
}

// printHelp prints the commands in groups, on one screen. For a command it prints what the parser does.
func printHelp(options kong.HelpOptions, ctx *kong.Context) error {
	if ctx.Selected() != nil {
		return kong.DefaultHelpPrinter(options, ctx)
	}
	w := tabwriter.NewWriter(ctx.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "Usage: sluice <command> [flags]\n%s\n\nEveryday commands:\n", ctx.Model.Help)
	for _, c := range everydayCommands {
		fmt.Fprintf(w, "  %s\t%s\n", c[0], c[1])
	}
	fmt.Fprintln(w, "\nMore commands:")
	for _, group := range commandGroups {
		fmt.Fprintf(w, "  To %s:\t%s\n", group[0], group[1])
	}
	fmt.Fprintln(w, "\n\"sluice COMMAND --help\" says what one takes. \"sluice commands\" prints them all.")
	return w.Flush()
}
