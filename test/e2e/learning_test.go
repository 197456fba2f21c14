package e2e

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"sluice/console/backend"
	"sluice/daemon"
	"sluice/daemon/assemble"
	"sluice/filter/learning"
	"sluice/test/smtptest"
)

// writeLesson returns a message whose words are typical of its kind, in an order of its own.
func writeLesson(from string, spam bool, n int) string {
	words := strings.Fields("agenda minutes budget review meeting room thanks draft schedule colleague figures quarter")
	if spam {
		words = strings.Fields("bargain miracle slimming exclusive jackpot voucher hurry unlock secret gadget discount claim")
	}
	random, text := rand.New(rand.NewPCG(uint64(n), 0)), ""
	for range 30 {
		text += words[random.IntN(len(words))] + " "
	}
	return mailOf(from, fmt.Sprint(n), text+"\r\n")
}

// learnFromReports: reports at two pods make a model for the third, and for the pod that replaces it.
func (g *together) learnFromReports() {
	const to = "learn@y.test"
	before := make([][]byte, len(g.files))
	reloadAll := func(settings string) {
		for pod, file := range g.files {
			if before[pod] == nil {
				before[pod], _ = os.ReadFile(file) // an empty configuration fails the reload
			}
			writeFile(g.t, file, string(before[pod])+settings)
			g.pods[pod].signal(syscall.SIGHUP)
			g.pods[pod].await("reloaded")
		}
	}
	reloadAll("learned: {online: false}\n") // drops the examples of other rows
	reloadAll("")
	defer reloadAll("")
	defer reloadAll("learned: {online: false}\n")
	describe := func(pod int) (l backend.Layer) {
		for _, l = range g.status(pod).Layers {
			if l.Name == "learning" {
				break
			}
		}
		return l
	}
	if l := describe(0); !l.On || !strings.Contains(l.State, "It needs 15 examples") {
		g.t.Errorf("%+v", l)
	}
	n := 0
	send := func(pod int, spam bool) string {
		n++
		from := fmt.Sprintf("a@learn%d.test", n)
		if reply := sendBy(g.t, g.members[pod].smtp, from, to, writeLesson(from, spam, n)); reply[0] != '2' {
			g.t.Fatal(reply)
		}
		all := g.delivered(to)
		return string(all[len(all)-1].Content)
	}
	for i := range 80 {
		if i == 75 { // no sooner, as all pods fit a model in each round that brings a report
			reloadAll("learned: {every: 100ms}\n")
		}
		as := []string{"spam", "ham"}[i%2]
		url := fmt.Sprintf("http://%s/-/reports?as=%s&by=%s", g.members[1].admin, as, to)
		answer, err := http.Post(url, "message/rfc822", strings.NewReader(send(0, as == "spam")))
		if err != nil {
			g.t.Fatal(err)
		}
		text, _ := io.ReadAll(answer.Body)
		if answer.Body.Close(); answer.StatusCode != http.StatusOK {
			g.t.Fatalf("%s: %s", answer.Status, text)
		}
	}
	hasModel := func() bool { return strings.Contains(describe(2).State, "is active. It uses 40 examples") }
	g.await("a model of all reports", hasModel)
	g.stop(2, syscall.SIGTERM)
	g.start(2)
	if smtptest.Race { // on a busy machine, the detector makes the fit outlast the 30 s that a start waits for it
		g.await("the new pod's model", hasModel)
	}
	if spam, good := send(2, true), send(2, false); !strings.Contains(spam, "learned.score") || strings.Contains(good, "learned.score") {
		g.t.Errorf("the new pod's first messages:\n%s\n%s", spam, good)
	}
	g.awaitAll()
}

// learnFromFolders: a lesson at one pod counts at another without waiting for its round, and a third takes it back.
func (g *together) learnFromFolders() {
	teach := func(pod int, undo bool) {
		w := daemon.SendLesson(g.t.Context(), g.members[pod].admin, daemon.LessonOptions{Undo: undo})
		defer w.Close()
		for i := range 120 {
			domain := fmt.Sprintf("filed%d.test", i)
			message := "Authentication-Results: mx.y.test; dkim=pass header.d=" + domain + "\r\n" + writeLesson("a@"+domain, i%2 == 1, i)
			if err := w.Add([]learning.Kind{learning.Good, learning.Spam}[i%2], domain, []byte(message)); err != nil {
				g.t.Fatal(err)
			}
		}
		if s, err := w.Finish(); err != nil || s.Changed != 120 || s.Senders != 60 {
			g.t.Fatalf("%+v, %v", s, err)
		}
	}
	await := func(want bool, pods ...int) {
		for _, pod := range pods {
			g.await(fmt.Sprint("a model and a known sender: ", want), func() bool {
				_, out := g.command(pod, "", "explain", "filed2.test")
				counts := slices.ContainsFunc(g.status(pod).Layers, func(l backend.Layer) bool { return strings.Contains(l.State, "Learning is active.") })
				return counts == want && strings.Contains(out, "known sender:") == want
			})
		}
	}
	teach(0, false)
	await(true, 1, 2)
	teach(2, true)
	await(false, 0, 1)
}

func TestMistakesInLearning(t *testing.T) {
	for settings, want := range map[string]string{
		"learned: {memory: 1MiB}": "less than 4MiB", "learned: {every: 10ms}": "100ms", "learned: {keep: true}": "there are no stores",
	} {
		if _, found := assemble.Load(goodConfig(t, settings+"\n")); len(found) != 1 || !strings.Contains(fmt.Sprint(found), want) {
			t.Errorf("%s: %v, want %s", settings, found, want)
		}
	}
}
