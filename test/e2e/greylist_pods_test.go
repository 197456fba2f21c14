package e2e

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// TestGreylistOfAllPods: a sender whom one pod has deferred is accepted by another, by a
// new one, and after a hand-over.
func TestGreylistOfAllPods(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	up := &smtptest.Server{}
	if err := up.Start(); err != nil {
		t.Fatal(err)
	}
	defer up.Close()
	members, files := clusterConfigs(t, 3, up.Addr(),
		"greylist: {mode: doubt, delay: 1s}\nuser_rules: [{name: odd, when: 'peer_in(\"127.0.0.0/8\")', score: 5}]\n")
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		writeFile(t, file, strings.Replace(string(text), "auth: {enabled: false}", "auth: {enabled: false, exempt: [10.0.0.0/8]}", 1))
	}
	pods := startPods(t, files)
	send := func(m member, from string) string {
		c := smtptest.Dial(t, m.smtp)
		defer c.Quit()
		c.Hello()
		c.Send("MAIL FROM:<" + from + ">")
		c.Want("250 *")
		if r := c.Do("RCPT TO:<b@y.test>"); r[0] != '2' {
			return r
		}
		return c.Data(guardedMessage)
	}
	want := func(reply, begins string) {
		t.Helper()
		if !strings.HasPrefix(reply, begins) {
			t.Errorf("%s, want %s", reply, begins)
		}
	}
	const again = "451 4.7.1 [greylist.new]"
	for _, from := range []string{"a@one.test", "a@two.test", "a@three.test"} {
		want(send(members[0], from), again)
	}
	pace := time.Tick(100 * time.Millisecond)                      // a hundred sessions at once would look like a balancer's
	for _, from := range []string{"a@later.test", "a@last.test"} { // a new pod knows ages to a quarter of a second
		want(send(members[0], from), again)
		smtptest.Await(t, patience, "the end of the delay", func() bool {
			<-pace
			return strings.HasPrefix(send(members[0], from), "250 ")
		})
	}
	want(send(members[1], "a@one.test"), "250 ")
	pods[2].signal(syscall.SIGKILL)
	pods[2].gone()
	pods[2] = start(t, nil, "run", "--config", files[2])
	pods[2].await("ready")
	want(send(members[2], "a@two.test"), "250 ")
	pods[0].signal(syscall.SIGUSR2)
	pid := int(pods[0].await("handed over")["pid"].(float64))
	pods[0].await("stopped") // else it may take the next connection
	want(send(members[0], "a@three.test"), "250 ")
	_ = syscall.Kill(pid, syscall.SIGTERM)
	pods[0].gone()
	stopPods(pods[1:])
}
