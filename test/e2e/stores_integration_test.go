//go:build integration

package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"sluice/console/backend"
	"sluice/test/smtptest"
)

// TestFolderStoreFails gives the program a small disk of its own, fills it, and makes it read-only.
func TestFolderStoreFails(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	mountPoint := t.TempDir()
	mount := "mount -t tmpfs -o size=1m none " + mountPoint
	if out, err := exec.Command("unshare", "--mount", "sh", "-c", mount).CombinedOutput(); err != nil {
		t.Skipf("root: no disk can be mounted: %v, %s", err, out)
	}
	holder := exec.Command("unshare", "--mount", "sh", "-c", mount+" && echo && exec cat")
	stay, _ := holder.StdinPipe()
	mounted, _ := holder.StdoutPipe()
	if err := holder.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { stay.Close(); holder.Wait() })
	mounted.Read(make([]byte, 1))
	disk := fmt.Sprintf("/proc/%d/root%s", holder.Process.Pid, mountPoint)
	remount := func(how string) {
		t.Helper()
		for deadline := time.Now().Add(patience); ; time.Sleep(10 * time.Millisecond) { // it is busy during a write
			out, err := exec.Command("nsenter", "--mount", "--target", fmt.Sprint(holder.Process.Pid), "mount", "-o", "remount,"+how, mountPoint).CombinedOutput()
			if err == nil {
				return
			} else if time.Now().After(deadline) {
				t.Fatalf("%v, %s", err, out)
			}
		}
	}

	server := startHeld(t)
	pods, files := clusterConfigs(t, 1, server.Addr(), storeSecret+"stores: [{name: disk, url: \"file://"+disk+"\"}]\n")
	pod, p := pods[0], startPods(t, files)[0]
	block := func(domain string) (int, string) {
		return askAdmin(t, pod.admin, "POST", "/-/api/v1/lists/b@y.test", `{"add": {"block": ["`+domain+`"]}}`)
	}
	wantNotSaved := func(why string) {
		t.Helper()
		if status, text := block("unsaved.test"); status != http.StatusServiceUnavailable || !strings.Contains(strings.ToLower(text), "not saved") {
			t.Errorf("%s, and a change gets %d %s", why, status, text)
		}
		if _, text := askAdmin(t, pod.admin, "GET", "/-/api/v1/status", ""); !strings.Contains(text, why) {
			t.Errorf("%s, and the status is %s", why, text)
		}
		if _, text := askAdmin(t, pod.admin, "GET", "/metrics", ""); !strings.Contains(text, `sluice_store_failing{store="disk"} 1`) {
			t.Errorf("%s, and no metric says so", why)
		}
		deliver(t, pod.smtp)
	}
	if status, text := block("before.test"); status != http.StatusOK {
		t.Fatalf("%d %s", status, text)
	}

	if err := os.WriteFile(disk+"/.ballast", make([]byte, 2<<20), 0o600); err == nil {
		t.Fatal("the disk is not full")
	}
	wantNotSaved("the store is full")
	if line := p.await("a store fails"); !strings.Contains(fmt.Sprint(line["reason"]), "no space left") {
		t.Errorf("the log has %v", line)
	}
	os.Remove(disk + "/.ballast")
	remount("ro")
	wantNotSaved("the folder is read-only")
	remount("rw")
	if status, text := block("after.test"); status != http.StatusOK {
		t.Errorf("the disk works again: %d %s", status, text)
	}

	p.signal(syscall.SIGKILL)
	p.gone()
	writeFile(t, disk+"/.unfinished-HALF", "half")
	defer stopPods(startPods(t, files))
	_, lists := askAdmin(t, pod.admin, "GET", "/-/api/v1/lists/b@y.test", "")
	if !strings.Contains(lists, "before.test") || !strings.Contains(lists, "after.test") || strings.Contains(lists, "unsaved.test") {
		t.Errorf("after kill -9 the lists are %s", lists)
	}
	var status backend.Status
	if _, text := askAdmin(t, pod.admin, "GET", "/-/api/v1/status", ""); json.Unmarshal([]byte(text), &status) != nil || len(status.Stores) != 1 || !status.Stores[0].OK || status.Restart != "" {
		t.Errorf("after kill -9 the status is %s", text)
	}
}
