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
