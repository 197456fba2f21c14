package junk

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"sluice/cmd/proxy/copies"
)

// A wave has a list's messages by what is done with them.
type wave struct {
	sought   []copies.Message // in the mailboxes
	unticked []copies.Message // left alone
	excepted int
	stopped  int // never reached a server
}

// stoppedVerdicts are those of mail that no recipient has got. All other mail is looked for: the spool may have
// delivered it by now, and a server may have kept a message whose confirmation was lost.
var stoppedVerdicts = []string{"rejected", "refused_by_server", "greylisted", "held", "quarantined", "discarded", "taken"}

func listVerdicts(m copies.Message) []string {
	return listDistinct(m.To, func(to copies.Recipient) string { return cmp.Or(to.Verdict, m.Verdict) })
}

func isStopped(m copies.Message) bool {
	return len(m.Copy.Earlier) == 0 && !slices.ContainsFunc(listVerdicts(m), func(verdict string) bool { return !slices.Contains(stoppedVerdicts, verdict) })
}

// isInNoInbox reports whether a message of a list is not to be looked for.
func isInNoInbox(list *copies.List, m copies.Message) bool {
	// A transaction is one tenant's. Other tenants see it with their deferred recipients, but its id is not in their mail.
	if len(m.Copy.Earlier) == 0 && !slices.ContainsFunc(m.To, func(to copies.Recipient) bool { return to.Code < 400 }) {
		return true
	}
	return isStopped(m) && !list.IsNamed // a named one may have been released since, which its own row does not show
}

// isExpected reports whether a server of ours has confirmed a message, so that a mailbox should have it.
func isExpected(m copies.Message) bool {
	verdicts := listVerdicts(m)
	return m.Outgoing == nil && (slices.Contains(verdicts, "delivered") || slices.Contains(verdicts, "diverted"))
}

// isNamed reports whether a message has an id or a sender.
func isNamed(m copies.Message, name string) bool {
	return strings.EqualFold(name, m.ID) || strings.EqualFold(name, m.Sender())
}

func (j *Job) sortWave(list *copies.List) (w wave) {
	for _, m := range list.Mail {
		switch {
		case isInNoInbox(list, m):
			w.stopped++
		case slices.ContainsFunc(j.Except, func(name string) bool { return isNamed(m, name) }):
			w.excepted++
		case m.Copy.Ticked || j.Unticked:
			w.sought = append(w.sought, m)
		default:
			w.unticked = append(w.unticked, m)
		}
	}
	return w
}

func (w wave) print(out io.Writer) {
	if len(w.sought) > 0 {
		fmt.Fprintln(out, "Copies, by sender:")
		printBySender(out, w.sought)
	}
	if len(w.unticked) > 0 {
		fmt.Fprintln(out, "Left alone, as they may be genuine; --unticked moves them too:")
		printBySender(out, w.unticked)
	}
	if w.excepted > 0 {
		fmt.Fprintf(out, "Left alone by --except: %s.\n", formatCount(w.excepted, "message"))
	}
	if w.stopped > 0 {
		fmt.Fprintf(out, "Rejected, greylisted or quarantined, and so in no inbox: %s.\n", formatCount(w.stopped, "message"))
	}
}

// printBySender prints a line for each sender, with the first subject if Sluice keeps those, and its doubts.
func printBySender(w io.Writer, mail []copies.Message) {
	bySender := map[string][]copies.Message{}
	for _, m := range mail {
		bySender[m.Sender()] = append(bySender[m.Sender()], m)
	}
	out := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, sender := range listDistinct(mail, func(m copies.Message) string { return m.Sender() }) {
		own := bySender[sender]
		notes := listDistinct(own, func(m copies.Message) string { return copies.Plain(m.Copy.Doubt) })
		if subject := copies.Plain(own[0].Subject); subject != "" {
			notes = slices.Insert(notes, 0, `"`+subject+`"`)
		}
		fmt.Fprintln(out, "  "+strings.TrimSpace(sender+"\t"+formatCount(len(own), "message")+"\t"+strings.Join(notes, " ")))
	}
	out.Flush()
}

func formatCount(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprint(n, " ", noun)
}

// mostNames is how many logins or ids a line names: 50. Its number counts all.
const mostNames = 50

func formatNames(names []string) string {
	var shown []string
	for _, name := range names[:min(len(names), mostNames)] {
		shown = append(shown, copies.Plain(name))
	}
	if len(names) > mostNames {
		shown = append(shown, fmt.Sprintf("and %d more", len(names)-mostNames))
	}
	return strings.Join(shown, ", ")
}
