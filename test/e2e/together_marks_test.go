package e2e

import (
	"fmt"
	"strings"
	"syscall"
)

// largeLetter returns a message larger than the window, with a last line.
func largeLetter(from, subject, last string) string {
	return mailOf(from, subject, strings.Repeat("There is much to say before the end.\r\n", 15_000)+last+"\r\n")
}

// tagLate has a pod defer a message for its tag, and die. Another tags the retry.
func (g *together) tagLate() {
	const from, to = "a@late.test", "late@y.test"
	defer g.authenticate("rules: {links.address: {action: tag}}\n", sendsFromHere("late.test")...)()
	message := largeLetter(from, "late", "See http://192.0.2.7/rest for the rest.")
	if reply := sendBy(g.t, g.members[2].smtp, from, to, message); !strings.HasPrefix(reply, "451 4.7.1 [links.address]") {
		g.t.Fatalf("at first: %s", reply)
	}
	g.stop(2, syscall.SIGKILL)
	if reply := sendBy(g.t, g.members[1].smtp, from, to, message); reply[0] != '2' {
		g.t.Fatalf("the retry: %s", reply)
	}
	if head, whole := strings.CutSuffix(g.lastFor(to), message); !whole || !strings.Contains(head, "X-Spam-Flag: YES") || len(g.delivered(to)) != 1 {
		g.t.Errorf("%d copies, the last begins:\n%.1000s", len(g.delivered(to)), head)
	}
	g.start(2)
	g.awaitAll()
}

// warnOfSenders: a sender whom one pod has met is not new at the others, and all count the warnings.
func (g *together) warnOfSenders() {
	const to = "warned@y.test"
	defer g.authenticate("", sendsFromHere("new.test")...)()
	type counts struct {
		First    int `json:"sender_first"`
		Unproven int `json:"sender_unproven"`
	}
	var before, after counts
	g.api(0, "GET /overview?days=2", "", &before)
	n := 0
	has := func(pod int, from, warning string) bool {
		n++
		if reply := sendBy(g.t, g.members[pod].smtp, from, to, largeLetter(from, fmt.Sprint("letter ", n), "Yours")); reply[0] != '2' {
			g.t.Fatal(reply)
		}
		return strings.Contains(g.lastFor(to), "\r\nX-Sluice-Findings: "+warning)
	}
	if !has(0, "a@new.test", "sender.first,") || !has(1, "a@nobody.test", "sender.unproven,") {
		g.t.Fatalf("no warning:\n%.1000s", g.lastFor(to))
	}
	g.await("a sender whom another pod has met", func() bool { return !has(2, "b@new.test", "sender.") })
	g.await("the counts", func() bool {
		g.api(2, "GET /overview?days=2", "", &after)
		return after.First > before.First && after.Unproven > before.Unproven
	})
}
