package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"sluice/console"
	"sluice/internal/testkit/smtptest"
)

// askAdmin sends a request to a pod's admin address.
func askAdmin(t *testing.T, admin, method, path, body string) (status int, text string) {
	t.Helper()
	request, err := http.NewRequest(method, "http://"+admin+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	request.Close = true
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	all, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(all)
}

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
	var status console.Status
	if _, text := askAdmin(t, pod.admin, "GET", "/-/api/v1/status", ""); json.Unmarshal([]byte(text), &status) != nil || len(status.Stores) != 1 || !status.Stores[0].OK || status.Restart != "" {
		t.Errorf("after kill -9 the status is %s", text)
	}
}

func TestCheckConfigOfStores(t *testing.T) {
	t.Parallel()
	server, folder := startHeld(t), t.TempDir()
	for _, c := range []struct {
		stores, more string
		code         int
		want         string
	}{
		{`url: "file://` + folder + `"`, "", 0, "store a: writes, reads, lists and deletes"},
		{`url: "file://` + folder + `/missing"`, "", exitFailed, "store a: put: the folder does not exist"},
		{`url: "http://` + smtptest.FreeAddr(t) + `", bucket: mail, region: eu-1`, "", exitFailed, "store a: put: the store does not answer"},
		{`url: /var/lib/sluice`, "", exitFailed, `write a folder as "file:///var/lib/sluice"`},
		{`url: "file://var/lib/sluice"`, "", exitFailed, "three slashes"},
		{`url: "https://s3.test"`, "", exitFailed, "bucket: needs a name"},
		{`url: "https://s3.test", bucket: mail, ca: ` + folder + `/none`, "", exitFailed, "ca: open "},
		{`url: "file://` + folder + `"`, "cluster: {secret: 0123456789abcdef0123456789abcdef, peers: [127.0.0.1]}\n", 0, "pods do not share a folder"},
	} {
		_, files := clusterConfigs(t, 1, server.Addr(), storeSecret+c.more+"stores: [{name: a, "+c.stores+"}]\n")
		if code, out, _ := command(t, "", "check-config", "--connect", files[0]); code != c.code || !strings.Contains(out, c.want) {
			t.Errorf("%s: exit %d, want %d with %q:\n%s", c.stores, code, c.code, c.want, out)
		}
	}
	if left, _ := os.ReadDir(folder); len(left) > 0 {
		t.Errorf("the check has left %v, which the service's user may not be able to use", left)
	}
}
