package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"sluice/console/backend"
	"sluice/daemon"
	"sluice/policy/problem"
	"sluice/test/smtptest"
)

// together is three running programs in front of one server, for the rows of TestPodsTogether.
type together struct {
	t       *testing.T // of the row that runs
	whole   *testing.T // of all rows
	server  *held
	redis   *smtptest.Redis // nil: the pods are a mesh
	members []member
	relays  []string // each pod's relay listener, if the settings begin with "relay:"
	files   []string
	environ []string // the pods' further variables
	pods    []*child
}

// togetherSettings hold mail with "offer" in its subject, and greylist mail for grey@y.test with "odd" there.
const togetherSettings = `quarantine: sender
thresholds: {tag: 8, quarantine: 10, reject: 30}
digest: {at: []}
greylist: {mode: "off", delay: 1s}
mailboxes: {grey@y.test: {greylist: doubt}}
user_rules:
  - {name: offer, when: 'header("subject") contains "offer"', score: 12}
  - {name: odd, when: 'header("subject") contains "odd"', score: 5}
`

// startTogether starts the pods. If redis is not nil, they know nothing else of each other.
func startTogether(t *testing.T, redis *smtptest.Redis) *together {
	return startTogetherWith(t, redis, togetherSettings)
}

func startTogetherWith(t *testing.T, redis *smtptest.Redis, settings string, environ ...string) *together {
	return startManyTogether(t, 3, redis, settings, environ...)
}

func startManyTogether(t *testing.T, pods int, redis *smtptest.Redis, settings string, environ ...string) *together {
	g := &together{t: t, whole: t, server: startHeld(t), redis: redis, environ: environ}
	g.members, g.files = clusterConfigs(t, pods, g.server.Addr(), settings)
	for _, file := range g.files {
		b, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		text := strings.Replace(string(b), "auth: {enabled: false}", "auth: {enabled: false, exempt: [10.0.0.0/8]}", 1)
		if strings.HasPrefix(settings, "relay:") {
			g.relays = append(g.relays, smtptest.FreeAddr(t))
			text = strings.Replace(text, "}]", fmt.Sprintf("}, {address: %q, relay: true}]", g.relays[len(g.relays)-1]), 1)
		}
		if redis != nil { // the wait is for a busy machine
			before, rest, _ := strings.Cut(text, " peers: [")
			_, after, _ := strings.Cut(rest, "]")
			text = fmt.Sprintf("%s redis: %q, redis_wait: 5s%s", before, redis.URL, after)
		}
		writeFile(t, file, text)
	}
	g.pods = startPods(t, g.files, environ...)
	t.Cleanup(func() {
		if t.Failed() {
			for i, p := range g.pods {
				t.Logf("pod %d has warned of:\n%s", i, strings.Join(p.takeWarnings(), "\n"))
			}
		}
	})
	g.awaitAll()
	return g
}

// await polls until done. It pauses, as a hundred sessions at once would look like a balancer's.
func (g *together) await(what string, done func() bool) {
	g.t.Helper()
	pace := time.Tick(100 * time.Millisecond)
	smtptest.Await(g.t, patience/2, what, func() bool {
		if done() {
			return true
		}
		<-pace
		return false
	})
}

// awaitAll waits until each pod knows the others as ready, and no further one.
func (g *together) awaitAll() {
	g.t.Helper()
	for _, m := range g.members {
		g.await("all pods", func() bool {
			all := statusOf(g.t, m.admin).Members
			return len(all) == len(g.members) && !slices.ContainsFunc(all, func(m daemon.MemberStatus) bool { return m.State != "ready" })
		})
	}
}

func (g *together) stop(pod int, how syscall.Signal) {
	g.pods[pod].signal(how)
	g.pods[pod].gone()
}

func (g *together) start(pod int) {
	g.pods[pod] = startPods(g.whole, g.files[pod:pod+1], g.environ...)[0]
}

func (g *together) name(pod int) string { return statusOf(g.t, g.members[pod].admin).Node }

// send sends a message to a pod, and returns the last reply. The same arguments give the same message.
func (g *together) send(pod int, from, to, subject string) string {
	g.t.Helper()
	c := smtptest.Dial(g.t, g.members[pod].smtp)
	defer c.Quit()
	c.Hello()
	for _, line := range []string{"MAIL FROM:<" + from + ">", "RCPT TO:<" + to + ">"} {
		if reply := c.Do(line); reply[0] != '2' {
			return reply
		}
	}
	return c.Data(fmt.Sprintf("Message-ID: <%x@x.test>\r\nDate: Wed, 23 Dec 2026 12:00:00 +0000\r\nFrom: %s\r\nTo: %s\r\nSubject: %s\r\n\r\nGood morning.\r\n",
		from+subject, from, to, subject))
}

// wantReply sends a message once.
func (g *together) wantReply(begins string, pod int, from, to, subject string) {
	g.t.Helper()
	if reply := g.send(pod, from, to, subject); !strings.HasPrefix(reply, begins) {
		g.t.Fatalf("pod %d answers %s, want %s", pod, reply, begins)
	}
}

// awaitReply sends a message until it gets a reply.
func (g *together) awaitReply(begins string, pod int, from, to, subject string) {
	g.t.Helper()
	g.await(fmt.Sprintf("%s from pod %d", begins, pod), func() bool { return strings.HasPrefix(g.send(pod, from, to, subject), begins) })
}

// api sends a request, such as "GET /status", to a pod's console. result may be nil.
func (g *together) api(pod int, request, body string, result any) {
	g.t.Helper()
	if !g.tryAPI(pod, request, body, result) {
		g.t.FailNow()
	}
}

// tryAPI is api for a request that needs a store. It reports false after a 503, which asks people to
// try again: the store has not answered within 10 s, as happens on a busy machine.
func (g *together) tryAPI(pod int, request, body string, result any) bool {
	g.t.Helper()
	answer, text, err := g.callAPI(pod, request, body)
	if err != nil {
		g.t.Fatal(err)
	}
	if answer.StatusCode == http.StatusServiceUnavailable {
		g.t.Logf("%s at pod %d: %s %s", request, pod, answer.Status, text)
		return false
	}
	if answer.StatusCode/100 != 2 || result != nil && json.Unmarshal(text, result) != nil {
		g.t.Fatalf("%s at pod %d: %s %s", request, pod, answer.Status, text)
	}
	return true
}

// callAPI returns a pod's answer to a request, and its body. Any goroutine may call it.
func (g *together) callAPI(pod int, request, body string) (*http.Response, []byte, error) {
	method, path, _ := strings.Cut(request, " ")
	r, _ := http.NewRequest(method, "http://"+g.members[pod].admin+"/-/api/v1"+path, strings.NewReader(body))
	r.Close = true
	r.Header.Set("Content-Type", "application/json")
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return nil, nil, err
	}
	defer answer.Body.Close()
	text, _ := io.ReadAll(answer.Body)
	return answer, text, nil
}

func (g *together) status(pod int) (s backend.Status) {
	g.t.Helper()
	g.api(pod, "GET /status", "", &s)
	return s
}

// awaitProblem waits until a pod's status page has a problem with some words.
func (g *together) awaitProblem(pod int, words string) {
	g.t.Helper()
	g.await("problem: "+words, func() bool {
		return slices.ContainsFunc(g.status(pod).Problems, func(p problem.Problem) bool { return strings.Contains(p.What+p.Remedy, words) })
	})
}

// search returns how many messages of a sender a pod finds, and the pods that did not answer.
func (g *together) search(pod int, from string) (found int, silent []string) {
	g.t.Helper()
	var result struct {
		Mail []struct{}
		Pods []struct {
			Name string
			OK   bool
		}
	}
	g.api(pod, "GET /mail?from="+from, "", &result)
	for _, p := range result.Pods {
		if !p.OK {
			silent = append(silent, p.Name)
		}
	}
	return len(result.Mail), silent
}

// awaitHeld waits until a pod lists n held messages for a mailbox, and returns their ids.
func (g *together) awaitHeld(pod int, mailbox string, n int) (ids []string) {
	g.t.Helper()
	var list struct{ Held []struct{ ID string } }
	g.await("held mail", func() bool {
		return g.tryAPI(pod, "GET /quarantine?rcpt="+mailbox, "", &list) && len(list.Held) == n
	})
	for _, h := range list.Held {
		ids = append(ids, h.ID)
	}
	return ids
}

// command runs a command against a pod, and returns its exit code and all that it printed.
func (g *together) command(pod int, stdin string, args ...string) (int, string) {
	code, out, errs := command(g.t, stdin, append(args, "--admin", g.members[pod].admin)...)
	return code, out + errs
}

func (g *together) mustCommand(pod int, args ...string) {
	g.t.Helper()
	if code, out := g.command(pod, "", args...); code != 0 {
		g.t.Fatalf("%q: %d %s", args, code, out)
	}
}

// delivered returns the messages that the server has for a recipient.
func (g *together) delivered(to string) []smtptest.Message {
	return slices.DeleteFunc(slices.Clone(g.server.Messages()), func(m smtptest.Message) bool { return !slices.Contains(m.To, to) })
}
