package setup

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sluice/test/released"
	"sluice/test/smtptest"
)

// unpackBackup sets the host up, and leaves of that what a backup has. edit has pairs of old and new text of the file.
func (h *fakeHost) unpackBackup(a Answers, edit ...string) {
	h.t.Helper()
	h.mustSetup(a, true, "")
	text, err := os.ReadFile(h.path(ConfigFile))
	if err == nil {
		err = os.RemoveAll(h.path("/etc/systemd"))
	}
	if err != nil {
		h.t.Fatal(err)
	}
	h.write(ConfigFile, strings.NewReplacer(edit...).Replace(string(text)))
	h.ran, h.group = nil, false
}

func TestRestoreFollowsTheFileAndNotItsFirstAnswers(t *testing.T) {
	h := newHost(t)
	mail := h.path("/var/vmail")
	h.write("/var/vmail/1", "")
	a := h.answers()
	a.Learn = mail
	h.unpackBackup(a, "\nconsole:\n", fmt.Sprintf("\nacme: {agree: true, key: %q}\nstores: [{name: disk, url: %q}]\nconsole:\n", h.path(tlsKey), "file://"+h.path(stateFolder)),
		fmt.Sprintf("{cert: %q, key: %q}", h.path(tlsCert), h.path(tlsKey)), "{acme: true}")
	if err := os.RemoveAll(mail); err != nil {
		t.Fatal(err)
	}
	h.write(answersFile, (&Answers{Domains: []string{"y.test"}, Store: storeMail}).formatLine()) // as the package has proposed
	if NewAddition(&h.Host, Answers{}, true) != nil {
		t.Error("the plan from before the backup counts as an addition")
	}
	before := h.snapshot()[ConfigFile]
	_, err := h.setup(Answers{}, true, "")
	wantWords(t, fmt.Sprint(err), "The store would begin empty", "--force")
	h.write(privateFolder+"/x", "")
	wantWords(t, h.mustSetup(Answers{}, true, ""), "restored")
	wantWords(t, h.snapshot()[dropInFile], "StateDirectory=sluice")
	wantWords(t, strings.Join(h.ran, "\n"), "systemctl enable sluice.socket sluice.service sluice-acme.socket\n") // the console has kept its port
	if h.snapshot()[ConfigFile] != before {
		t.Error("the file has changed")
	}
}

func TestRestoreWaitsForWhatTheFileNames(t *testing.T) {
	for name, c := range map[string]struct {
		spoil func(*fakeHost)
		want  string
	}{
		"scanner": {func(h *fakeHost) {
			h.write(ConfigFile, h.snapshot()[ConfigFile][11:]+fmt.Sprintf("antivirus: {engines: [{name: clamav, address: %q}]}\n", smtptest.FreeAddr(h.t)))
		}, "the scanner clamav"},
		"domain": {func(h *fakeHost) {
			h.write(ConfigFile, strings.Replace(h.snapshot()[ConfigFile][11:], "routes:\n", "routes:\n  - {domains: [shop.test], servers: [{address: \"192.0.2.9:25\"}], tls: none}\n", 1))
			h.outputs["postconf -x"] = strings.NewReplacer("hash:/v", "", "proxy:mysql:/etc/postfix/d.cf", "").Replace(h.outputs["postconf -x"])
		}, "does not take mail for other.test, which"},
		"secret":  {func(h *fakeHost) { _ = os.Remove(h.path(consoleSecret)) }, "restore the files that it names"},
		"Postfix": {func(h *fakeHost) { h.outputs["postconf -x"] = "!not found" }, "Install Postfix"},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHost(t)
			h.movePostfix(h.server)
			h.unpackBackup(Answers{Domains: []string{"y.test"}, Store: storeNothing})
			c.spoil(h)
			before := h.snapshot()
			_, err := h.setup(Answers{}, true, "")
			wantWords(t, fmt.Sprint(err), c.want)
			h.wantUnchanged(before)
		})
	}
}

func TestFailedRestoreIsARestoreAgain(t *testing.T) {
	h := newHost(t)
	a := h.answers()
	a.Store = storeSettings
	h.unpackBackup(a)
	h.write(privateFolder+"/x", "")
	h.outputs["systemctl start"] = "!failed"
	_, err := h.setup(Answers{}, true, "")
	wantWords(t, fmt.Sprint(err), "does not start")
	delete(h.outputs, "systemctl start")
	wantWords(t, h.mustSetup(Answers{}, true, ""), "restored")
}

// The manual of 0.12.0 had people write drop-ins under other names.
func TestHostThatWasRestoredByHandKeepsItsPorts(t *testing.T) {
	h := newHost(t)
	h.unpackBackup(h.answers())
	h.outputs["systemctl is-active"] = "active"
	if p, err := NewPlan(t.Context(), &h.Host, Answers{}, true, strings.NewReader(""), new(strings.Builder)); err != nil || p.isNewHost() {
		t.Errorf("it counts as new: %v", err)
	}
}

func TestReleasedConfigurationIsRestored(t *testing.T) {
	h := newHost(t)
	a := h.answers()
	a.Store = storeMail
	h.unpackBackup(a) // for the keys
	h.write(ConfigFile, strings.NewReplacer("/etc/", h.Root+"/etc/", "/var/", h.Root+"/var/", `[{address: "127.0.0.1:44489"`, `[{address: "`+h.server+`"`).Replace(released.Eighth.Read(t, "setup.yaml")))
	h.write(privateFolder+"/x", "")
	wantWords(t, h.mustSetup(Answers{}, true, ""), "restored")
	wantWords(t, h.snapshot()[filepath.Dir(privateFolder)], "drwx------")
}
