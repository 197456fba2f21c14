package e2e

import (
	"encoding/binary"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"sluice/cmd/proxy/cli"
	"sluice/console/backend"
	"sluice/policy/problem"
	"sluice/test/smtptest"
)

type togetherRow struct {
	name string
	run  func(*together)
}

// togetherRows are what pods do together, whether they are a mesh or share a Redis. Each feature that
// involves more than one pod has a row. The rows of a group run one after the other on the same three pods, and
// with peers all groups do: a row uses addresses of its own, and starts again what it has stopped.
// Rows that need another program are in peerRows.
var togetherRows = [][]togetherRow{{
	{"status", (*together).showStatus},
	{"overview", (*together).countMail},
	{"search", (*together).findMail},
	{"erase subjects", (*together).eraseSubjects},
	{"list in the console", (*together).blockInConsole},
	{"banned link", (*together).banInConsole},
	{"list by command", (*together).blockByCommand},
	{"list and search by From", (*together).blockAuthor},
	{"release", (*together).releaseMail},
	{"report", (*together).reportSpam},
	{"sender of a report", (*together).traceReport},
	{"report from a story", (*together).reportStory},
	{"copies of a message", (*together).findCopies},
	{"gentle report", (*together).reportGently},
	{"warning of a reported copy", (*together).warnOfReportedCopy},
	{"review", (*together).reviewMail},
	{"single sign-on", (*together).signOnByIssuer},
	{"trail", (*together).logChangesOnce},
	{"greylisting", (*together).greylistSender},
	{"known sender", (*together).knowSender},
	{"forgery and allow by From", (*together).stopForgery},
	{"warnings", (*together).warnOfSenders},
	{"lost 250", (*together).retryAfterLostReply},
}, {
	{"late tag", (*together).tagLate},
	{"known sender's copy", (*together).tagKnownSendersCopy},
	{"learning", (*together).learnFromReports},
	{"learning from folders", (*together).learnFromFolders},
}, {
	{"pod that is killed", (*together).killPod},
}, {
	{"MTA-STS policy", (*together).shareMTASTS},
	{"pod that stops", (*together).replacePod},
	{"hand-over", (*together).upgradePod}, // the last: its pod is no child of the test any more
}}

// ownPodRows are like togetherRows, but start pods of their own.
var ownPodRows = []togetherRow{
	{"protection", (*together).switchProtection},
	{"new tenant", (*together).provisionTenant},
	{"outgoing mail again", (*together).retryOutgoing},
	{"untrusted server", (*together).nameUntrustedServer},
	{"honest account", (*together).spareHonestAccount},
	{"stolen account", (*together).stopStolenAccount},
	{"answer and bounce", (*together).expectAnswer},
	{"one digest", (*together).sendOneDigest},
}

// TestPodsTogether runs togetherRows and ownPodRows in meshes. These mostly wait for pods to come and go, so they run side by side.
func TestPodsTogether(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	var all sync.WaitGroup
	for _, group := range togetherRows {
		all.Go(func() { runRows(t, nil, group) })
	}
	for _, row := range ownPodRows {
		all.Go(func() { t.Run(row.name, func(t *testing.T) { row.run(&together{t: t}) }) })
	}
	all.Wait()
}

// runRows runs rows on the same three pods. If redis is nil, they are a mesh.
func runRows(t *testing.T, redis *smtptest.Redis, rows []togetherRow) {
	g := startTogether(t, redis)
	for _, row := range rows {
		if !t.Run(row.name, func(t *testing.T) { g.t = t; row.run(g) }) {
			break // the pods are in no known state
		}
	}
}

func (g *together) showStatus() {
	for pod := range g.pods {
		g.await("three pods that answer", func() bool {
			pods := g.status(pod).Pods
			return len(pods) == 3 && !slices.ContainsFunc(pods, func(p backend.Pod) bool { return !p.OK })
		})
		g.await("a status without a fault", func() bool {
			_, out := g.command(pod, "", "status")
			return strings.Contains(out, "Ready. No mail has been delivered yet.") && !strings.Contains(out, "pod_missing")
		})
	}
}

func (g *together) findMail() {
	for pod := range g.pods {
		g.wantReply("250 ", pod, "a@search.test", "search@y.test", fmt.Sprint("number ", pod))
	}
	for pod := range g.pods {
		g.await("the mail of all pods", func() bool { n, silent := g.search(pod, "a@search.test"); return n == 3 && silent == nil })
	}
}

// eraseSubjects: one pod erases the subjects that another has.
func (g *together) eraseSubjects() {
	g.wantReply("451 ", 1, "a@erase.test", "erase@y.test", "a private offer")
	subjects := func() string {
		var found struct{ Mail []struct{ Subject string } }
		g.api(2, "GET /mail?rcpt=erase@y.test", "", &found)
		return fmt.Sprint(found.Mail)
	}
	g.await("the subject", func() bool { return subjects() == "[{a private offer}]" })
	g.await("its erasure", func() bool { return g.tryAPI(0, "DELETE /vault/erase@y.test", "", nil) && subjects() == "[{}]" })
}

func (g *together) blockInConsole() {
	g.api(0, "POST /lists/console@y.test", `{"add": {"block": ["console.test"]}}`, nil)
	g.awaitReply("5", 1, "a@console.test", "console@y.test", "blocked")
	g.api(2, "POST /lists/console@y.test", `{"remove": {"block": ["console.test"]}}`, nil)
	g.awaitReply("250 ", 1, "a@console.test", "console@y.test", "not blocked")
}

func (g *together) blockByCommand() {
	g.mustCommand(0, "list", "add", "block", "command.test")
	g.awaitReply("5", 1, "a@command.test", "command@y.test", "blocked")
	g.mustCommand(1, "list", "remove", "command.test")
	g.awaitReply("250 ", 0, "a@command.test", "command@y.test", "not blocked")
}

func (g *together) blockAuthor() {
	n := 0
	refused := func(author string) bool {
		n++
		return sendBy(g.t, g.members[1].smtp, "token@service.test", "author@y.test", mailOf(author, fmt.Sprint(n), "Hello\r\n"))[0] == '5'
	}
	g.api(0, "POST /lists/author@y.test", `{"add": {"block": ["post@travel.test"]}}`, nil)
	g.await("refusal by the mailbox's list", func() bool { return refused("post@travel.test") })
	g.mustCommand(0, "list", "add", "block", "ads.test")
	g.await("refusal by the command's list", func() bool { return refused("deals@ads.test") })
	if refused("bill@power.test") {
		g.t.Error("another customer of the service is refused")
	}
	g.await("the mail by its author", func() bool { n, _ := g.search(2, "bill@power.test"); return n == 1 })
}

func (g *together) releaseMail() {
	g.wantReply("451 ", 0, "a@release.test", "release@y.test", "our offer")
	id := g.awaitHeld(1, "release@y.test", 1)[0]
	g.api(1, "POST /quarantine/"+id+"/release", `{"rcpt": "release@y.test"}`, nil)
	g.awaitReply("250 ", 2, "a@release.test", "release@y.test", "our offer")
}

func (g *together) reportSpam() {
	n := 0
	refused := func(pod int) bool {
		n++
		return sendBy(g.t, g.members[pod].smtp, "a@report.test", "report@y.test", mailOf("a@report.test", fmt.Sprint(n), changedLure))[0] == '5'
	}
	spam := mailOf("a@report.test", "reported", lure)
	reportBy(g.t, g.members[0].admin, spam, "--as", "spam")
	g.await("refusal", func() bool { return refused(1) })
	reportBy(g.t, g.members[1].admin, spam, "--as", "spam", "--undo")
	g.await("delivery", func() bool { return !refused(0) })
}

// reviewMail: one pod has seen a message, a second is told that its verdict is right, and the third undoes that.
func (g *together) reviewMail() {
	const from, to = "a@review.test", "review@y.test"
	sendBy(g.t, g.members[0].smtp, from, to, mailOf(from, "review", "Hello.\r\n"))
	id := regexp.MustCompile(`X-Sluice-Id: (\S+)`).FindStringSubmatch(g.lastFor(to))[1]
	for i, pod := range []int{1, 2, 1} {
		g.await(fmt.Sprint("answer ", i), func() bool {
			var done struct{ Results []struct{ Error string } }
			g.api(pod, "POST /mail/review", fmt.Sprintf(`{"do": "right", "undo": %t, "ids": [%q]}`, pod == 2, id), &done)
			return done.Results[0].Error == ""
		})
	}
}

// reportGently: a report at one pod tags a copy at the second, and the third lists it and undoes it.
func (g *together) reportGently() {
	const from, to = "a@own.test", "own@y.test"
	text, n := strings.NewReplacer("e", "y", "a", "o", "r", "b").Replace(lure), 0 // other words
	tagged := func() bool {
		n++
		sendBy(g.t, g.members[1].smtp, from, to, mailOf(from, fmt.Sprint("own", n), text))
		return strings.Contains(g.lastFor(to), "reports.staff")
	}
	reportBy(g.t, g.members[0].admin, mailOf(from, "own", text), "--as", "spam", "--gentle")
	g.await("a tag", tagged)
	var row []string
	g.await("its hit", func() bool {
		_, out, _ := command(g.t, "", "reports", "--admin", g.members[2].admin)
		row = regexp.MustCompile(`(\w+) .* spam +tag +1 `).FindStringSubmatch(out)
		return row != nil
	})
	g.mustCommand(2, "reports", "undo", row[1])
	g.await("no tag", func() bool { return !tagged() })
}

// findCopies: each pod has judged one copy, and any lists all.
func (g *together) findCopies() {
	const to = "wave@y.test"
	text := strings.NewReplacer("e", "a", "i", "u", "s", "z").Replace(lure) // other words
	for pod, member := range g.members {
		from := fmt.Sprintf("a@wave%d.test", pod)
		sendBy(g.t, member.smtp, from, to, mailOf(from, fmt.Sprint("wave", pod), text))
	}
	id := regexp.MustCompile(`X-Sluice-Id: (\S+)`).FindStringSubmatch(g.lastFor(to))[1]
	g.await("all copies", func() bool {
		code, out := g.command(0, "", "trace", "--copies", id)
		return code == cli.ExitDone && strings.Count(out, "[x]") == len(g.members)
	})
}

func (g *together) greylistSender() {
	const deferred = "451 4.7.1 [greylist."
	g.wantReply(deferred, 0, "a@grey.test", "grey@y.test", "odd")
	g.wantReply(deferred, 0, "a@clock.test", "grey@y.test", "odd") // it shows when the delay is over
	g.awaitReply("250 ", 0, "a@clock.test", "grey@y.test", "odd")
	g.wantReply(deferred, 0, "a@later.test", "grey@y.test", "odd") // pods know ages to a quarter of a second
	g.awaitReply("250 ", 0, "a@later.test", "grey@y.test", "odd")
	g.wantReply("250 ", 1, "a@grey.test", "grey@y.test", "odd")
}

func (g *together) retryAfterLostReply() {
	registers := func() int {
		if e := statusOf(g.t, g.members[1].admin).Entries; e != nil {
			return e.Registers
		}
		return 0
	}
	before := registers()
	loseReply(g.t, g.members[0].smtp, g.server, func() {})
	g.await("the reply at the other pod", func() bool { n, _ := g.search(1, "a@x.test"); return n == 1 && registers() > before })
	deliver(g.t, g.members[1].smtp)
	if n := len(g.delivered("b@y.test")); n != 1 {
		g.t.Errorf("%d copies", n)
	}
}

// formatZone returns the file of a time zone that is some seconds behind UTC (RFC 8536).
func formatZone(behind int) string {
	file := append([]byte("TZif"), make([]byte, 32)...)
	for _, n := range []int{1, len("ODD\x00"), -behind} { // one kind of local time, the size of its name, and its offset
		file = binary.BigEndian.AppendUint32(file, uint32(n))
	}
	return string(file) + "\x00\x00ODD\x00"
}

// sendOneDigest: three pods hold mail for one mailbox, which gets one digest. Digests are due at whole minutes, so
// these pods have mailboxes in so many time zones that a minute begins every 2 s.
func (g *together) sendOneDigest() {
	const mailbox, step = "digest@y.test", 2
	zones, mailboxes := g.t.TempDir(), "mailboxes: {"
	for second := 0; second < 60; second += step {
		writeFile(g.t, filepath.Join(zones, fmt.Sprint("Behind", second)), formatZone(second))
		mailboxes += fmt.Sprintf("zone%d@y.test: {digest: {zone: Behind%[1]d}}, ", second)
	}
	g = startTogetherWith(g.t, g.redis.Another(g.t), strings.Replace(togetherSettings, "mailboxes: {", mailboxes, 1), "ZONEINFO="+zones)
	for pod := range g.pods {
		g.wantReply("451 ", pod, fmt.Sprintf("a@digest%d.test", pod), mailbox, fmt.Sprint("offer number ", pod))
	}
	g.awaitHeld(0, mailbox, 3)
	at := time.Now().UTC().Add(2 * step * time.Second).Truncate(step * time.Second)
	g.api(0, "PATCH /settings/"+mailbox, fmt.Sprintf(`{"digest": {"at": [%q], "zone": "Behind%d"}}`, at.Format("15:04"), at.Second()), nil)
	g.await("digest", func() bool { return len(g.delivered(mailbox)) > 0 })
	for pod := range g.pods { // a pod that stops finishes the digests that it has begun
		g.stop(pod, syscall.SIGTERM)
		g.start(pod)
		g.awaitAll()
	}
	digests := g.delivered(mailbox)
	text := strings.ReplaceAll(string(digests[0].Content), "=\r\n", "")
	for pod := range g.pods {
		if len(digests) != 1 || !strings.Contains(text, fmt.Sprint("offer number ", pod)) {
			g.t.Fatalf("%d digests, the first is:\n%s", len(digests), text)
		}
	}
}

// replacePod: a pod's history outlives it, and its successor has the settings before its first message.
func (g *together) replacePod() {
	g.wantReply("250 ", 2, "a@stop.test", "stop@y.test", "before")
	g.stop(2, syscall.SIGTERM)
	g.await("its mail", func() bool { n, silent := g.search(0, "a@stop.test"); return n == 1 && silent == nil })
	g.api(0, "POST /lists/stop@y.test", `{"add": {"block": ["stop.test"]}}`, nil)
	g.start(2)
	g.wantReply("5", 2, "a@stop.test", "stop@y.test", "after")
	g.awaitAll()
}

func (g *together) killPod() {
	name := g.name(2)
	g.stop(2, syscall.SIGKILL)
	if _, silent := g.search(0, "a@kill.test"); !slices.Contains(silent, name) && len(statusOf(g.t, g.members[0].admin).Members) == 3 {
		g.t.Errorf("a search misses %q, want %s", silent, name)
	}
	g.awaitProblem(0, "Only 2 of 3 pods")
	g.start(2)
	g.awaitAll()
	g.await("a page that misses no pod", func() bool {
		return !slices.ContainsFunc(g.status(0).Problems, func(p problem.Problem) bool { return strings.HasPrefix(p.What, "Only ") })
	})
}

func (g *together) upgradePod() {
	g.wantReply("250 ", 2, "a@upgrade.test", "upgrade@y.test", "before")
	g.pods[2].signal(syscall.SIGUSR2)
	pid := int(g.pods[2].await("handed over")["pid"].(float64))
	defer func() {
		_ = syscall.Kill(pid, syscall.SIGTERM)
		g.pods[2].gone()
	}()
	g.pods[2].await("stopped")
	g.awaitAll()
	g.await("its mail", func() bool { n, silent := g.search(0, "a@upgrade.test"); return n == 1 && silent == nil })
	report := "POST /mail/" + regexp.MustCompile(`X-Sluice-Id: (\S+)`).FindStringSubmatch(g.lastFor("upgrade@y.test"))[1] + "/report"
	g.await("a report of it", func() bool { return g.tryAPI(0, report, `{"as": "ham"}`, nil) })
	g.api(0, "POST /lists/upgrade@y.test", `{"add": {"block": ["upgrade.test"]}}`, nil)
	g.awaitReply("5", 2, "a@upgrade.test", "upgrade@y.test", "after")
}
