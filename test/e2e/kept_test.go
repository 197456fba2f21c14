package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"sluice/test/smtptest"
)

// A keptHost is one pod with a folder store, which a test restarts with other settings.
type keptHost struct {
	*child
	t                           *testing.T
	smtp, admin, server, folder string
	file                        string
	copy                        string // the text that must be refused after a report of the lure
	sent                        int
}

func newKeptHost(t *testing.T) *keptHost {
	smtptest.Long(t)
	t.Parallel()
	up := &smtptest.Server{}
	if err := up.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { up.Close() })
	return &keptHost{t: t, copy: changedLure, smtp: smtptest.FreeAddr(t), admin: smtptest.FreeAddr(t), server: up.Addr(), folder: t.TempDir(), file: filepath.Join(t.TempDir(), "sluice.yaml")}
}

// configure writes the file. Each letter of secrets stands for one console.secret.
func (h *keptHost) configure(secrets, extra string) {
	var all []string
	for _, letter := range secrets {
		all = append(all, strings.Repeat(string(letter), 32))
	}
	writeFile(h.t, h.file, fmt.Sprintf("hostname: mx.test\nlisteners: [{address: %q}]\nadmin: {address: %q}\nshutdown: {delay: 0s}\n"+
		"dns: {servers: [\"127.0.0.1:9\"], timeout: 100ms}\nauth: {enabled: false, exempt: []}\nroutes: [{domains: [y.test], servers: [{address: %q}], tls: none}]\n%s\n",
		h.smtp, h.admin, h.server, extra))
	if secrets != "" {
		text, _ := os.ReadFile(h.file)
		writeFile(h.t, h.file, fmt.Sprintf("%sconsole: {secret: [%s]}\nstores: [{name: disk, url: \"file://%s\"}]\n", text, strings.Join(all, ", "), h.folder))
	}
}

// restart ends the process, if there is one, and starts another.
func (h *keptHost) restart(how syscall.Signal, secrets, extra string) {
	if h.child != nil {
		h.signal(how)
		h.gone()
	}
	h.configure(secrets, extra)
	h.child = start(h.t, nil, "run", "--config", h.file)
	h.await("ready")
}

func (h *keptHost) list(args ...string) string {
	_, out, errs := command(h.t, "", append([]string{"list", args[0], "--admin", h.admin}, args[1:]...)...)
	return out + errs
}

// teach blocks gone.test and ads.test, takes back the first, and reports the lure.
func (h *keptHost) teach() {
	h.t.Helper()
	if said := h.list("add", "block", "gone.test") + h.list("add", "block", "ads.test") + h.list("remove", "gone.test"); strings.Count(said, "blocked") != 2 || !strings.Contains(said, "removed") {
		h.t.Fatal(said)
	}
	reportBy(h.t, h.admin, mailOf("a@x.test", "r", lure), "--as", "spam")
}

func (h *keptHost) refusesLure() bool {
	h.sent++
	return strings.HasPrefix(sendBy(h.t, h.smtp, "a@x.test", "b@y.test", mailOf("a@x.test", fmt.Sprint(h.sent), h.copy)), "550 5.7.1 [fuzzy.campaign]")
}

// knows reports whether all that teach did is in force.
func (h *keptHost) knows() bool {
	shown := h.list("show")
	return strings.Contains(shown, "ads.test") && !strings.Contains(shown, "gone.test") && h.refusesLure()
}

// TestKeptThroughNewSecret kills the pod at each step of changing console.secret.
func TestKeptThroughNewSecret(t *testing.T) {
	h := newKeptHost(t)
	h.restart(0, "o", "")
	h.teach()
	for _, c := range [][2]string{{"o"}, {"on"}, {"no"}, {"no", "cluster: {secret: " + strings.Repeat("c", 32) + "}"}} {
		if h.restart(syscall.SIGKILL, c[0], c[1]); !h.knows() {
			t.Errorf("forgotten with %q", c)
		}
	}
	if state := reportBy(t, h.admin, mailOf("a@x.test", "r", lure), "--as", "spam", "--undo"); state != "none" {
		t.Errorf("undone: %s", state)
	}
	if h.restart(syscall.SIGKILL, "no", ""); h.refusesLure() {
		t.Error("the report is back")
	}
}

// TestKeptAfterGeneratedSecret adds secret and store to a running pod by a hand-over.
func TestKeptAfterGeneratedSecret(t *testing.T) {
	h := newKeptHost(t)
	h.copy = lure // under some generated secrets, a changed one is missed
	const greylist = "greylist: {mode: doubt, delay: 1h}\nuser_rules: [{name: stranger, when: 'from_domain == \"new.test\"', score: 5}]"
	waits := func() string {
		c := smtptest.Dial(t, h.smtp)
		defer c.Quit()
		c.Hello()
		c.Do("MAIL FROM:<a@new.test>")
		return c.Do("RCPT TO:<b@y.test>")
	}
	h.restart(0, "", greylist)
	h.teach()
	if reply := waits(); !strings.Contains(reply, "greylist") {
		t.Fatal(reply)
	}
	h.configure("o", greylist)
	h.signal(syscall.SIGUSR2)
	pid := int(h.await("handed over")["pid"].(float64))
	h.await("stopped")
	if !h.knows() {
		t.Error("forgotten at the hand-over")
	}
	_ = syscall.Kill(pid, syscall.SIGTERM)
	h.gone()
	h.child = nil
	if h.restart(0, "o", greylist); !h.knows() {
		t.Error("forgotten at the restart")
	}
	if _, out, _ := command(t, "", "cluster", "status", "--json", "--admin", h.admin); !strings.Contains(out, `"greylist":1,`) {
		t.Errorf("the greylist is not back: %s", out)
	}
}

// TestNotSaved has a file in the place of the store's folder.
func TestNotSaved(t *testing.T) {
	h := newKeptHost(t)
	h.restart(0, "o", "")
	h.teach()
	path := filepath.Join(h.folder, "registers")
	if err := os.Rename(path, path+"-away"); err != nil {
		t.Fatal(err)
	}
	writeFile(t, path, "")
	_, _, undo := command(t, mailOf("a@x.test", "r", lure), "report", "--admin", h.admin, "--as", "spam", "--undo", "-")
	for _, said := range []string{h.list("add", "block", "gone.test"), h.list("remove", "ads.test"), undo} {
		if !strings.Contains(said, "not saved: store disk") {
			t.Errorf("without a store: %s", said)
		}
	}
	if !h.knows() {
		t.Error("what was not saved is in force")
	}
}
