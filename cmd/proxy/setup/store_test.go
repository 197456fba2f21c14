package setup

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"sluice/daemon/process"
	"sluice/test/smtptest"
)

// newHostWithoutStore returns a stopped host that is set up. edits are pairs of old and new text of its file.
func newHostWithoutStore(t *testing.T, edits ...string) *fakeHost {
	h := newHost(t)
	a := h.answers()
	a.Store = storeNothing
	h.mustSetup(a, true, "")
	h.write(ConfigFile, strings.NewReplacer(edits...).Replace(h.snapshot()[ConfigFile][11:]))
	h.outputs["systemctl show --property=SupplementaryGroups"], h.ran = keyGroup, nil
	return h
}

func (h *fakeHost) addStore(store string, apply bool) string {
	var out strings.Builder
	err := NewAddition(&h.Host, Answers{Store: store}, apply).Run(h.t.Context(), apply, &out)
	return fmt.Sprint(&out, err)
}

func TestStoreIsAddedToEditedFiles(t *testing.T) {
	const at = "greylist: doubt"
	for name, c := range map[string]struct {
		edits            []string
		quarantine, says string
	}{
		"unedited":      {nil, "vault", "replaces the old one"},
		"CRLF":          {[]string{"\n", "\r\n"}, "vault", "Training examples are stored"},
		"own sections":  {[]string{at, "stores: []\nlearned:\n    keep: false # no\nreports: {}\n" + at}, "vault", "still lose the training examples"},
		"quoted":        {[]string{"quarantine: sender", `quarantine: "sender" # ours`}, "vault", "in the vault"},
		"no quarantine": {[]string{"quarantine: sender", "#", "quarantine: 10, ", ""}, "vault", "in the vault"},
		"no secret":     {[]string{"  secret:", "#"}, "vault", "will stop working"},
		"a route": {
			[]string{"quarantine: sender", "quarantine: jail", "routes:\n", "routes:\n  - {name: jail, servers: [{address: \"127.0.0.1:9\"}], tls: none}\n"},
			"jail", "quarantine stays",
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHostWithoutStore(t, c.edits...)
			before := h.snapshot()
			wantWords(t, h.addStore(storeMail, false), c.says, "Nothing was changed")
			if h.snapshot()[ConfigFile] != before[ConfigFile] || h.has(vaultKey) || h.has(stateDropIn) {
				t.Error("the plan has changed the host")
			}
			wantWords(t, h.addStore("", true), "at the next start")
			after := h.snapshot()
			if l := h.load(); len(l.Stores) != 1 || !l.HasVault() || l.Quarantine != c.quarantine || l.Reports.Keep == 0 || after[consoleSecret] != before[consoleSecret] {
				t.Error(after[ConfigFile])
			}
			for line := range strings.Lines(before[ConfigFile]) {
				if key, _, _ := strings.Cut(line, ":"); !slices.Contains([]string{"quarantine", "stores", "reports"}, key) && !strings.HasPrefix(line, answersMark) {
					wantWords(t, after[ConfigFile], line)
				}
			}
			wantWords(t, after[stateDropIn]+after[ConfigFile], "StateDirectory=sluice", `"store":"mail"`)
			wantWords(t, h.addStore(storeMail, true), "Nothing to add")
			wantWords(t, h.addStore(storeSettings, true), "takes no store away")
			wantWords(t, h.addStore(storeNothing, true), "takes no store away")
			h.wantUnchanged(after)
		})
	}
}

func TestAnotherStoreOnlyGetsTheVault(t *testing.T) {
	h := newHostWithoutStore(t, "greylist:", "stores: [{name: ours, url: \"file:///srv/ours\"}]\ngreylist:")
	wantWords(t, h.addStore(storeSettings, true), "Nothing to add")
	out := h.addStore(storeMail, true)
	if l := h.load(); len(l.Stores) != 1 || l.Stores[0].Name != "ours" || !l.HasVault() || h.has(stateDropIn) {
		t.Error(out, h.snapshot()[ConfigFile])
	}
}

func TestStoreIsRefused(t *testing.T) {
	for want, prepare := range map[string]func(*fakeHost){
		"earlier store":    func(h *fakeHost) { h.write(stateFolder+"/mark", "") },
		"not in the group": func(h *fakeHost) { h.outputs["systemctl show --property=SupplementaryGroups"] = "" },
		"not run systemd":  func(h *fakeHost) { _ = os.RemoveAll(h.path("/run/systemd")) },
		"SETUP_STORE":      func(h *fakeHost) { h.write(ConfigFile, containerMark) },
		"same bucket": func(h *fakeHost) {
			h.write(ConfigFile, h.snapshot()[ConfigFile][11:]+fmt.Sprintf("cluster: {redis: \"redis://127.0.0.1:9\", secret: %q}\n", formatReference(h.path(consoleSecret))))
		},
	} {
		t.Run(want, func(t *testing.T) {
			h := newHostWithoutStore(t)
			prepare(h)
			before := h.snapshot()
			wantWords(t, h.addStore(storeMail, true), want, "Nothing was changed")
			h.wantUnchanged(before)
		})
	}
}

func TestFailedStoreIsTakenBack(t *testing.T) {
	for _, step := range []string{"systemctl reload", "systemctl bind", "systemctl kill", "the new process"} {
		t.Run(step, func(t *testing.T) {
			const pid, status = "systemctl show --property=MainPID", "systemctl show --property=StatusText"
			h := newHostWithoutStore(t)
			h.write("/proc/7/mountinfo", "")
			h.outputs["systemctl is-active"], h.outputs[pid], h.outputs[step] = "", "7", "!failed"
			onSignal := func() { h.outputs[status] = process.UpgradeFailed }
			h.Run = func(ctx context.Context, as *syscall.Credential, program string, args ...string) (string, error) {
				if args[0] == "kill" {
					onSignal()
				}
				return h.run(ctx, as, program, args...)
			}
			before := h.snapshot()
			wantWords(t, h.addStore(storeSettings, true), "is as it was")
			h.wantUnchanged(before)

			delete(h.outputs, step)
			onSignal = func() {
				h.outputs[pid] += "1"
				h.write(stateFolder+"/mark", "")
				_ = os.RemoveAll(h.path("/proc"))
			}
			wantWords(t, h.addStore(storeSettings, true), "in force now")
			h.outputs["systemctl reload"] = "!needs a restart"
			wantWords(t, h.addStore(storeSettings, true), "do not restart it")
		})
	}
}

// Once the signal is sent, a new process may be storing mail, whatever systemctl answers.
func TestInterruptedHandOverKeepsTheStore(t *testing.T) {
	for failures, want := range map[int]string{1: "in force now", 2: "in force now", 20: "in force now", 1e6: "keeps the store"} {
		t.Run(fmt.Sprint(failures), func(t *testing.T) {
			const pid = "systemctl show --property=MainPID"
			h, left := newHostWithoutStore(t), 0
			h.write("/proc/7/mountinfo", "")
			h.outputs["systemctl is-active"], h.outputs[pid] = "", "7"
			h.Run = func(ctx context.Context, as *syscall.Credential, program string, args ...string) (string, error) {
				if args[0] == "kill" {
					h.outputs[pid], left = h.outputs[pid]+"1", failures
					h.write(stateFolder+"/mark", "")
					_ = os.RemoveAll(h.path("/proc"))
				}
				if left--; left >= 0 {
					return "", syscall.EINTR
				}
				return h.run(ctx, as, program, args...)
			}
			smtptest.Bubble(t, func(t *testing.T) { wantWords(t, h.addStore(storeMail, true), want) })
			if !h.load().HasVault() {
				t.Errorf("after %d failures the file has no vault", failures)
			}
		})
	}
}

// A terminal sends Ctrl-C to a process group.
func TestSystemctlHasItsOwnProcessGroup(t *testing.T) {
	folder := t.TempDir()
	if err := os.Symlink("/bin/sh", folder+"/systemctl"); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", folder)
	if _, err := runProgram(context.WithoutCancel(t.Context()), nil, "systemctl", "-c", "kill -0 -$$"); err != nil {
		t.Error(err)
	}
}
