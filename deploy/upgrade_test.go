package main

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// oldVariable in the environment names the Debian package of an earlier release.
const oldVariable = "SLUICE_OLD_PACKAGE"

// A host that has lived with an earlier release is upgraded as the manual says, while mail arrives. It loses nothing.
func TestUpgrade(t *testing.T) {
	if os.Getenv(oldVariable) == "" {
		t.Skip("long: make upgrade")
	}
	runIsolated(t, liveThroughUpgrade)
}

func liveThroughUpgrade(t *testing.T) {
	w := beginWeek(t, newDebian(t, reachFar), startInternet(t), "")
	w.hasVault = true
	w.write("/root/old.deb", string(must(os.ReadFile(os.Getenv(oldVariable)))))
	w.run(findCommands(t, w.run("apt install ./old.deb; sluice setup example.test --store=mail"), "Postfix has to leave"))
	w.takeOver(w.run("sluice setup example.test --store=mail --apply </dev/null"), newBrowser(t, nil))
	w.learn()
	batch := w.makeBatch()[:notForwarded] // 0.4.0 forwards tagged spam
	forecast := w.forecast(batch)
	w.open("POST", w.api+"/protection", `{"on":true}`)
	sent := w.checkForecast(batch, forecast)
	w.open("POST", w.api+"/lists/ann@example.test", `{"add":{"block":["pest.test"]}}`)
	backup := w.backUp()

	w.checkNothingLost("the upgrade", "rcpt=ann@example.test", func() { w.sendDuring(1, w.upgrade) })
	w.releaseByAPI(sent[toCleo])
	w.awaitMail(sent[toCleo])

	// The old process has handed its memory over. Only a reboot shows that the new one reads the store.
	w.checkNothingLost("the reboot", "rcpt=ann@example.test", w.rebootInOrder)
	w.releaseByAPI(sent[quarantined])
	w.awaitMail(sent[quarantined])
	w.want(w.sendNew(batch[gtube].letter), "550 5.7.1")
	w.checkSigning()
	if lines := w.run(`journalctl -t sluice -o cat 2>&1 | grep -i '"level":"error"' || :`); lines != "" {
		t.Error("errors in the log:\n", lines)
	}

	w.unpackOnFreshHost(findDebian(), backup)
	w.run("sluice setup --apply --move-postfix --dovecot=yes")
	w.checkRestored(sent[quarantined])
}

// upgrade types the manual's commands, and waits for the end of the old process.
func (w *week) upgrade() {
	version := strings.TrimSpace(w.run("dpkg-deb -f dist/*.deb Version"))
	w.run("cp dist/*.deb sluice_" + commit{version: version}.number() + "_amd64.deb")
	w.t.Log(w.replacePackage(readBlocks(w.t, "install.md", "## Upgrade")[0]))
	w.want(w.run("sluice cluster status"), "v"+version)
}

// skipRelease runs the package's script as a much later release will have it. It must not ask for a live upgrade.
func (w *week) skipRelease() {
	w.t.Helper()
	script := `sed 's/^previous=.*/previous=v10.0.0/; s/kill -USR2/exit 1/' /var/lib/dpkg/info/sluice.postinst | sh -s configure 0.0.1`
	w.want(w.run(script), "Sluice v"+strings.TrimSpace(w.run("dpkg-deb -f dist/*.deb Version"))+" keeps running", "systemctl restart sluice")
}

// installEarlier installs this program in a package that has another sample as a conffile, as those up to 0.9.0 do.
const installEarlier = `umask 022; dpkg-deb --raw-extract dist/*.deb earlier
	sed -i 's/^Version:.*/Version: 0.0.1/' earlier/DEBIAN/control
	sed '1i # An earlier sample' earlier/usr/share/sluice/sluice.yaml > earlier/etc/sluice/sluice.yaml
	echo /etc/sluice/sluice.yaml > earlier/DEBIAN/conffiles
	rm earlier/DEBIAN/postrm
	dpkg-deb -Znone --build earlier; dpkg -i earlier.deb`

// replacePackage is replaceProcess for commands that install a package. Nobody answers dpkg, and the configuration has to stay.
func (w *week) replacePackage(script string) string {
	w.t.Helper()
	const show = "stat -c '%U %G %a' /etc/sluice/sluice.yaml; sha256sum /etc/sluice/sluice.yaml"
	before := w.run(show)
	out := w.replaceProcess(script)
	w.want(w.run(show), before)
	return out
}

// sendDuring sends mail from before an event until after it. Each message must arrive once. A sender may have to
// connect again once for each live upgrade from 0.13.0, as that release ends the sessions that have had no transaction.
func (w *week) sendDuring(upgrades int, event func()) {
	var isOver atomic.Bool
	var senders sync.WaitGroup
	stop := func() { isOver.Store(true); senders.Wait() }
	defer stop()
	sent := make([][]letter, 3)
	for i := range sent {
		first := w.address(letter{to: "someone"})
		senders.Go(func() {
			for isLast, deferrals := false, 0; !isLast; {
				isLast = isOver.Load()
				l := first.copyTo(first.to, fmt.Sprint("copy", len(sent[i])))
				greeting, reply := w.send(l)
				for strings.HasPrefix(reply, "421 4.3.2 ") && deferrals < upgrades {
					w.t.Logf("%s is deferred: %s; the greeting was %.3s", l.from(), reply, greeting)
					deferrals++
					greeting, reply = w.send(l)
				}
				if !strings.HasPrefix(reply, "250 2.0.0 Ok: queued") {
					w.t.Errorf("%s: %s", l.messageID(), reply)
					return
				}
				sent[i] = append(sent[i], l)
			}
		})
		w.awaitMail(first.copyTo(first.to, "copy0"))
	}
	event()
	stop()
	w.checkQueue()
	for _, letters := range sent {
		arrived := strings.Join(findFiles(findMailbox(letters[0]), letters[0].from()), "")
		for _, l := range letters {
			if n := strings.Count(arrived, l.messageID()); n != 1 {
				w.t.Errorf("%s has arrived %d times", l.messageID(), n)
			}
		}
		w.t.Logf("%s has sent %d messages", letters[0].from(), len(letters))
	}
}
