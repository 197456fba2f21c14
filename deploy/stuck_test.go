package main

import (
	"archive/zip"
	"bytes"
	"encoding/base64"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// endlessVariable in the environment names the program with the module of testdata/endless.go.
const endlessVariable = "SLUICE_ENDLESS"

// A host whose program has a module that never returns answers the sender, and gets a new process.
func TestStuckScanIsReplaced(t *testing.T) {
	runIsolated(t, func(t *testing.T) {
		w := beginWeek(t, newDebian(t, reachFar), startInternet(t), "")
		w.run(w.manual.install + w.manual.move)
		w.takeOver(w.run("sluice setup example.test --store=nothing --apply </dev/null"), newBrowser(t, nil))
		w.write("/root/endless", string(must(os.ReadFile(os.Getenv(endlessVariable)))))
		w.run(`install -m 755 endless /usr/bin/sluice
			echo 'content: {unpack: {time: 6s}}' >> /etc/sluice/sluice.yaml
			systemctl restart sluice`)
		const unused = "\nsluice_unpack_memory_bytes_in_use 0\n"
		get := func(path string) string {
			return w.run(`exec 3<>/dev/tcp/127.0.0.1/8025; printf 'GET ` + path + ` HTTP/1.0\r\n\r\n' >&3; cat <&3`)
		}
		sendEndless := func() {
			_, reply := w.send(w.addressZip("endless.txt"))
			w.want(reply, "451 4.7.1 Could not be checked")
		}

		// With a faulty file on the disk, no new process can start.
		w.run("cp /etc/sluice/sluice.yaml good.yaml; echo 'faulty: true' >> /etc/sluice/sluice.yaml")
		sendEndless()
		w.awaitLog("hand-over failed", 1)
		w.run("cat good.yaml > /etc/sluice/sluice.yaml")
		w.want(get("/livez"), "200 OK")
		w.want(w.run("sluice status --json || true"), `"scan_stuck"`, `"critical"`)
		w.want(w.run("journalctl -t sluice -o cat"), "reading a message does not end", "limit.time")
		if strings.Contains(get("/metrics"), unused) {
			t.Error("the stuck message holds no memory")
		}
		w.want(w.sendNew(letter{to: "ann"}), "250 ")
		const showWatchdog = "systemctl show --property WatchdogTimestampMonotonic sluice"
		heard := w.run(showWatchdog)
		await(t, "a word to the watchdog", func() bool { return w.run(showWatchdog) != heard })
		w.want(w.run("systemctl show --property NRestarts sluice"), "NRestarts=0")
		w.run("systemctl restart sluice")
		w.awaitLog("stopped", 2)

		old := strings.TrimSpace(w.run("systemctl show --property MainPID --value sluice"))
		sendEndless()
		await(t, "the end of the old process", func() bool { return w.run("[ ! -e /proc/"+old+" ] || echo runs") == "" })
		w.want(get("/metrics"), unused)
		w.want(w.run("systemctl show --property NRestarts --property ActiveState sluice"), "NRestarts=0", "ActiveState=active")
		honest := w.addressZip("minutes.txt")
		w.want(w.sendPatiently(honest), "250 ")
		w.awaitMail(honest)
		if found := findFiles(hostRoot+"/home/ann/Maildir", "filename=endless.txt.zip"); len(found) > 0 {
			t.Errorf("a message that got 451 has arrived:\n%s", found[0])
		}
	}, buildEndless)
}

// buildEndless builds the program with the module of testdata/endless.go, and returns the variable that names it.
func buildEndless(t *testing.T) string {
	if _, err := program(); err != nil { // it has compiled nearly all packages
		t.Fatal(err)
	}
	folder := t.TempDir()
	added := map[string]string{"daemon/assemble/endless.go": must(filepath.Abs("testdata/endless.go"))}
	writeFile(t, folder+"/overlay", string(must(json.Marshal(map[string]any{"Replace": added}))))
	if _, err := runGo("..", "build", "-trimpath", "-buildvcs=false", "-overlay", folder+"/overlay", "-ldflags=-s -w", "-o", folder+"/sluice", "./cmd/proxy"); err != nil {
		t.Fatal(err)
	}
	return endlessVariable + "=" + folder + "/sluice"
}

// addressZip returns a letter with a zip that has a file of this name.
func (w *week) addressZip(name string) letter {
	var packed bytes.Buffer
	z := zip.NewWriter(&packed)
	must(must(z.Create(name)).Write([]byte(harmless)))
	if err := z.Close(); err != nil {
		w.t.Fatal(err)
	}
	return w.address(letter{
		to:     "ann",
		header: "MIME-Version: 1.0\nContent-Type: multipart/mixed; boundary=cut\n\n--cut\n",
		text: "--cut\nContent-Type: application/zip\nContent-Disposition: attachment; filename=" + name + ".zip\n" +
			"Content-Transfer-Encoding: base64\n\n" + base64.StdEncoding.EncodeToString(packed.Bytes()) + "\n--cut--",
	})
}
