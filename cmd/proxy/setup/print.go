package setup

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"text/tabwriter"

	"sluice/cmd/proxy/llmtrial"
	"sluice/config"
	"sluice/internal/manual"
)

func formatCommands(commands ...string) string {
	return "    " + strings.Join(commands, "\n    ") + "\n"
}

// Propose prints the plan, and notes the answers below /run for Apply. It fails if the plan cannot be applied.
func (p *Plan) Propose(out io.Writer) error {
	if p.isWritten {
		state := "This host is set up, in"
		if p.isRestored {
			state = "This host has a backup of"
		}
		fmt.Fprintf(out, "%s %s. \"sluice setup --apply\" checks that file, starts the service and prints the next steps.\n%s\n", state, ConfigFile, laterChanges)
		if p.host.mayAddDovecot() {
			fmt.Fprintln(out, `"sluice dovecot add" installs Junk filing and Junk learning.`)
		}
		if len(p.move) > 0 {
			fmt.Fprint(out, p.formatChanges(), p.formatMove())
		}
		if p.llm != nil {
			return p.llm.Propose(out)
		}
		if p.answers.HasLLM() {
			return errors.New(strings.Join(p.problems, "\n"))
		}
		return nil
	}
	isRisky := p.weighRisks()
	p.printFindings(out)
	if len(p.changes) > 0 && (isRisky || len(p.problems) > 0) {
		fmt.Fprintln(out, p.formatChanges())
	}
	if len(p.problems) > 0 {
		_ = os.Remove(p.host.path(answersFile)) // else --apply would take an older plan for this one
		return p.refuse(strings.Join(p.problems, "\n"))
	}
	next := p.answers.note(p.host)
	if isRisky {
		return p.refuse(p.formatRisks())
	}
	fmt.Fprintf(out, "\nNothing was changed. --apply overwrites no file, and lists those that it makes\nin %s.\n", reportFile)
	if p.dovecot != nil {
		fmt.Fprintln(out, "\nDovecot will put tagged spam into Junk, and report what users move there or\nback. \"sluice dovecot add --dry-run\" prints its files.")
		p.dovecot.printDelivery(out)
	}
	if p.llm != nil && p.llm.isOn() {
		fmt.Fprintf(out, "\n%s\nAfter the start, --apply tests it with %d made-up messages, and turns it on only if it passes.\n", p.llm.describe(), len(llmtrial.Examples()))
	}
	fmt.Fprint(out, p.formatChanges())
	if p.Force {
		next += " --force"
	}
	if p.eximHasPort {
		fmt.Fprintf(out, "\nExim has to leave port 25 first, as in %s. Senders try again while it is closed.\n", eximGuide)
	}
	if len(p.move) > 0 {
		fmt.Fprint(out, p.formatMove())
	}
	fmt.Fprintf(out, "\nTo go on, as root:\n%s", formatCommands(next))
	return nil
}

func (p *Plan) formatChanges() string {
	changes := p.changes
	if !p.isWritten { // else protection may be on
		changes = append([]string{"Sluice starts in shadow mode, where no verdict rejects mail."}, changes...)
	}
	return "\nWhat will change for mail:\n- " + strings.Join(changes, "\n- ") + "\n"
}

// refuse returns the error of a plan that cannot be applied.
func (p *Plan) refuse(cause string) error {
	return errors.New(cause + "\nNothing was changed. Your answers were:\n" + strings.TrimRight(formatCommands(p.answers.formatCommand()), "\n"))
}

// note keeps the answers for Apply if it can, and returns the command that applies them.
func (a *Answers) note(h *Host) string {
	if !h.IsRoot || placeFile(h.path(answersFile), []byte(a.formatLine()), 0o600, -1, os.Rename) != nil {
		return a.formatCommand() + " --apply"
	}
	return "sluice setup --apply"
}

func (p *Plan) printFindings(out io.Writer) {
	a := &p.answers
	behind := []string{p.server.Address}
	if p.isBehind {
		behind[0] = "Postfix on this host, at " + behind[0]
	}
	if p.server.TLS != "" {
		behind = append(behind, "tls: "+p.server.TLS)
	}
	if p.server.TLSName != "" {
		behind = append(behind, "tls_name: "+p.server.TLSName)
	}
	if p.server.Identity == xclient {
		behind = append(behind, "XCLIENT")
	} else if p.server.needsHeader() {
		behind = append(behind, "PROXY protocol")
	}
	if p.server.Size > 0 {
		behind = append(behind, "messages up to "+config.Size(p.server.Size).String())
	}
	certificate := cmp.Or(a.TLSCert, "self-signed: senders accept it, browsers warn")
	if a.ACME == yes {
		certificate = "from Let's Encrypt"
	}
	clamd := "none: mail is not scanned for viruses (Debian: apt install clamav-daemon; once it runs: " + addClamd + ")"
	if a.Clamd == no {
		clamd = "none: mail is not scanned for viruses"
	} else if p.host.has(clamdProgram) {
		clamd = "installed, not running yet: mail is not scanned for viruses"
	}
	tagged := "has [SPAM] before its subject"
	if p.server.isMicrosoft() {
		tagged = "goes to Junk, by a rule that --apply prints"
	} else if p.hasMilter() {
		tagged = "has X-Spam-Flag: YES, and its subject is unchanged"
	}
	learn, _ := p.FoldersToLearn()
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "\nhost name\t%s\ndomains\t%s\nmail server\t%s\n", cmp.Or(p.hostname, "none found"), strings.Join(slices.Concat(p.domains, p.subdomains), ", "), cmp.Or(strings.Join(behind, ", "), "none found"))
	if p.isBehind {
		fmt.Fprintf(w, "Postfix's tables\t%d virtual mailboxes, %d aliases; Postfix still checks recipients\n", p.postfix.mailboxes, p.postfix.aliases)
		taken := fmt.Sprintf("%d imported, each for one mailbox", len(p.listAliases()))
		if p.postfix.hidesAliases {
			taken = "none imported, as one of Postfix's alias tables cannot be listed; import them under Settings"
		}
		fmt.Fprintf(w, "aliases\t%s\n", taken)
		fmt.Fprintf(w, "forwarding\t%s\n", describeForwarders(len(p.listForwarders())))
	}
	fmt.Fprintf(w, "clamd\t%s\nspamd\t%s\n", cmp.Or(p.clamd, clamd), cmp.Or(p.spamd, "none"))
	fmt.Fprintf(w, "DNS lists\t%s\n", cmp.Or(strings.Join(p.dnsLists, ", "), "none"))
	if a.LLMURL == "" || a.LLMURL == no {
		fmt.Fprintf(w, "language model\tnone: a very large one can stop more spam (--llm-url; see %s/language-model.md)\n", manual.Folder)
	}
	fmt.Fprintf(w, "tagged spam\t%s\nstored\t%s\nsubjects in history\t%s\n", tagged, a.Store, a.Subjects)
	if p.stores() {
		fmt.Fprint(w, "fingerprints\tof all mail are stored for 7 days, so that it can be reported after a restart (reports.keep)\n")
	}
	fmt.Fprintf(w, "learn from\t%s\ncertificate\t%s\n", cmp.Or(learn, "new mail as it arrives, and users' reports"), certificate)
	fmt.Fprintf(w, "console\t%s, for %s\n", p.consoleURL(), a.Operator)
	fmt.Fprintf(w, "time zone\t%s\n", cmp.Or(p.host.findZone(), "UTC"))
	_ = w.Flush() // nobody could be told
	printNotes(out, p.notes)
}

func describeForwarders(n int) string {
	switch n {
	case 0:
		return "no address was found that forwards to another domain"
	case 1:
		return "1 address forwards to another domain; its spam is quarantined instead of tagged"
	}
	return fmt.Sprintf("%d addresses forward to other domains; their spam is quarantined instead of tagged", n)
}

func printNotes(out io.Writer, notes []string) {
	for _, note := range notes {
		fmt.Fprintf(out, "Note: %s\n", note)
	}
}
