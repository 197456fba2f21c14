package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
)

// A command is one measurement or tool of this program.
type command struct {
	name    string
	summary string
	run     func(ctx context.Context, args []string) error
}

func commands() []command {
	return []command{
		{"mx", "an MX's day: refused clients and mail, beside Postfix with postscreen and rspamd", mxCommand},
		{"sidebyside", "rate and CPU time a message, beside other proxies", sideBySide},
		{"slow", "senders that take seconds, beside HAProxy", slowCommand},
		{"tls", "TLS on both sides, beside HAProxy", tlsBoth},
		{"memory", "memory of a waiting session, and of one message of 1 GiB", memory},
		{"corpus", "CPU time a message over a folder of messages, beside rspamd", corpusCommand},
		{"learned", "how well the learned score separates spam from ham, beside bogofilter", learnedCommand},
		{"fingerprint", "how much spam is recognised when it comes back changed", fingerprintCommand},
		{"collect", "clones public mail, and lays it out for detect", collectCommand},
		{"detect", "spam stopped and good mail touched in stored mail, beside other filters", detectCommand},
		{"starter", "makes the starter model anew, from public mail and the written examples", shippedStarter.run},
		{"background", "makes the background of sites' models anew, likewise", shippedBackground.run},
		{"weights", "proposes scores that fit your own good mail and spam", weightsCommand},
		{"shapes", "peak memory with the most demanding messages, one and many", shapesCommand},
		{"antivirus", "how much clamd delays the reply, beside clamd alone", antivirusCommand},
		{"allocs", "heap allocations a message, by the running binary's own metric", allocs},
		{"profile", "a CPU profile of Sluice under one kind of the connections of mx", profileCommand},
		{"ledger", "kills, failures, restarts and hand-overs under load; then an audit", ledger},
		{"pods", "several instances that share data: killed, separated, flooded", podsCommand},
		{"check", "audits the books written by load and sink", checkCommand},
		{"load", "the generator alone", loadCommand},
		{"sink", "the sink alone; it can fail on purpose", sinkCommand},
		{"peers", "which peers can run here; --install installs missing ones", peersCommand},
	}
}

func main() {
	err := runUntilSignal(func(ctx context.Context) error { return dispatch(ctx, os.Args[1:], os.Stderr) })
	switch {
	case err == nil:
	case errors.Is(err, flag.ErrHelp):
		os.Exit(2)
	default:
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// dispatch runs the command in args[0]. It returns flag.ErrHelp if it printed usage to the
// writer instead.
func dispatch(ctx context.Context, args []string, usage io.Writer) error {
	if len(args) > 0 {
		for _, c := range commands() {
			if c.name == args[0] {
				return c.run(ctx, args[1:])
			}
		}
	}
	fmt.Fprintf(usage, "usage: go run ./bench COMMAND [flags]   (COMMAND --help lists the flags)\n\n")
	for _, c := range commands() {
		fmt.Fprintf(usage, "  %-11s %s\n", c.name, c.summary)
	}
	if len(args) > 0 && args[0] != "help" && args[0] != "--help" && args[0] != "-h" {
		return fmt.Errorf("unknown command %q", args[0])
	}
	return flag.ErrHelp
}
