package copies

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	"sluice/mail/wire"
	"sluice/tracking"
)

// maxText is the most characters that are printed of one text: 300, more than the longest address.
const maxText = 300

// Plain returns a text from outside as one line that a terminal only displays.
func Plain(text string) string { return wire.OneLine(text, maxText) }

// Sender returns the address in From, or else the reverse-path, for a terminal.
func (m *Message) Sender() string { return cmp.Or(Plain(m.Author), Plain(m.From), "<>") }

// Print prints a line for each message.
func (l *List) Print(w io.Writer) error {
	out := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, m := range l.Mail {
		var to []string
		for _, one := range m.To {
			to = append(to, Plain(one.Address))
		}
		tick, doubt := "[x]", ""
		if !m.Copy.Ticked {
			tick, doubt = "[ ]", "  Not ticked: "+Plain(m.Copy.Doubt)
		}
		same := cmp.Or(Plain(strings.Join(m.Copy.Same, ",")), "-")
		fmt.Fprintf(out, "%s\t%s\t%s\t%s\t%s\t%s -> %s%s\n", tick, formatTime(m.Time), m.ID, Plain(tracking.DescribeVerdict(m.Verdict, m.Tagged)), same, m.Sender(), strings.Join(to, ", "), doubt)
	}
	return out.Flush()
}

// PrintScope says how far the search went.
func (l *List) PrintScope(w io.Writer) {
	if l.IsNamed {
		fmt.Fprintln(w, "Only the named messages were looked up, and no copies of them.")
		return
	}
	if !l.Comparable {
		fmt.Fprintln(w, `No copies can be found: this message has too little text, and no file. "sluice trace --from ADDRESS" lists its sender's other mail.`)
		return
	}
	further := ""
	if l.HasMore && l.Broken == nil {
		further = " A larger --within goes further."
	}
	fmt.Fprintf(w, "Searched from %s.%s\n", l.formatSpan(), further)
	if !l.Stored {
		fmt.Fprintln(w, "Without reports.keep, only the latest mail in Sluice's memory was searched, and none from before a restart.")
	}
}

func (s *Scope) formatSpan() string { return formatTime(s.Since) + " to " + formatTime(s.Until) }

func formatTime(t time.Time) string { return t.Local().Format(time.DateTime + " MST") }
