package feedback

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	// countTime is how long the items of one notice are looked up: a minute, well within retryPause.
	countTime = time.Minute
	// mostLinks is the number of waves that get a link of their own: 10.
	mostLinks = 10
)

// A Notice has what is new for one reader. It names no subject, sender or user.
type Notice struct {
	Requests int
	Waves    []Wave // the largest first
}

// A Wave is delivered mail that several users have reported.
type Wave struct {
	Users  int
	Report string // the id of one of their reports
}

func countOpen(ctx context.Context, items []item) (n Notice) {
	ctx, cancel := context.WithTimeout(ctx, countTime)
	defer cancel()
	for _, i := range items {
		switch {
		case ctx.Err() == nil && !i.isOpen(ctx):
		case i.wave != nil:
			n.Waves = append(n.Waves, *i.wave)
		default:
			n.Requests++
		}
	}
	slices.SortFunc(n.Waves, func(a, b Wave) int { return cmp.Compare(b.Users, a.Users) })
	return n
}

// Subject returns the counts in one line.
func (n Notice) Subject() string {
	var parts []string
	if n.Requests > 0 {
		parts = append(parts, formatCount(n.Requests, "request")+" for quarantined mail")
	}
	if len(n.Waves) > 0 {
		parts = append(parts, formatCount(len(n.Waves), "message")+" reported by several users")
	}
	return strings.Join(parts, ", ")
}

// Text returns the mail's text. url is that of the console; without one, the links are only paths.
func (n Notice) Text(url string) string {
	var b strings.Builder
	if n.Requests > 0 {
		fmt.Fprintf(&b, "You have %s for quarantined mail. Answer in the console, under Quarantine:\n", formatCount(n.Requests, "new request"))
		fmt.Fprintf(&b, "%s/quarantine?asked=1\n\n", url)
	}
	if len(n.Waves) > 0 {
		fmt.Fprintf(&b, "Several users have reported %s as spam. See the console, under Spam reports:\n", formatCount(len(n.Waves), "delivered message"))
		fmt.Fprintf(&b, "%s/reports\n\n", url)
	}
	for _, w := range n.Waves[:min(len(n.Waves), mostLinks)] {
		fmt.Fprintf(&b, "%d users have reported this message or others from its sender. See who else got it:\n%s/mail?copies_of=%s\n\n", w.Users, url, w.Report)
	}
	fmt.Fprintf(&b, "You get this mail as an admin or operator, at most once in %.0f minutes.\n", pause.Minutes())
	return b.String()
}

func formatCount(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// An OutageNotice says that a tenant's servers are down, or back. Its reader may have no rights, so it names no server,
// and quotes no reply.
type OutageNotice struct {
	Tenant string
	IsDown bool
	Since  time.Time
}

// Subject returns the news in one line.
func (n OutageNotice) Subject() string {
	if n.IsDown {
		return "The mail server of " + n.Tenant + " is down"
	}
	return "The mail server of " + n.Tenant + " is back"
}

// Text returns the mail's text, with its time in a zone. spools is true if the tenant has a spool.
func (n OutageNotice) Text(zone *time.Location, spools bool) string {
	since, waiting := n.Since.In(zone).Format("2 January 15:04 MST"), "waits with its senders, who try again for some days"
	if spools {
		waiting = "is stored here or " + waiting
	}
	text := fmt.Sprintf("The mail server of %s has been answering again since %s.\nMail that has waited is delivered at its next attempt.\n", n.Tenant, since)
	if n.IsDown {
		text = fmt.Sprintf("The mail server of %s has taken no mail since %s.\nNo mail is lost yet: it %s.\n\n", n.Tenant, since, waiting) +
			"You get another notice when the server is back. If it keeps failing, that can take some hours longer.\n"
	}
	return text + fmt.Sprintf("\nYou get this mail because %s has named your address for outages, at most %d times a day.\n", n.Tenant, mostOutageNotices)
}
