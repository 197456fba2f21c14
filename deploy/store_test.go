package main

import (
	"os"
	"strings"
	"testing"
)

// A host that has lived without a store gets one by the manual's commands, and loses nothing.
func TestStoreIsAddedLater(t *testing.T) {
	t.Parallel()
	t.Run("at_once", func(t *testing.T) { runIsolated(t, addStoreAtOnce) })
	t.Run("in_steps", func(t *testing.T) { runIsolated(t, addStoreInSteps) })
}

// liveWithoutStore returns a host whose state is only in memory, and a function that looks for all of it.
// If the environment names an earlier release, that sets the host up.
func liveWithoutStore(t *testing.T) (w *week, sent []letter, check func()) {
	w = beginWeek(t, newDebian(t, reachFar), startInternet(t), "")
	install, old := w.manual.install, os.Getenv(oldVariable)
	if old != "" {
		w.write("/root/old.deb", string(must(os.ReadFile(old))))
		install = "apt install ./old.deb\n"
	}
	w.run(install + w.manual.move)
	w.takeOver(w.run("sluice setup example.test --store=nothing --apply </dev/null"), newBrowser(t, nil))
	w.run(`sluice dovecot add; sluice list add block 203.0.113.9`)
	w.learn()
	batch := w.makeBatch()
	forecast := w.forecast(batch)
	w.open("POST", w.api+"/protection", `{"on":true}`)
	sent = w.checkForecast(batch, forecast)
	pest := w.address(letter{to: "ann"})
	w.open("POST", w.api+"/lists/ann@example.test", `{"add":{"block":["pest.test","`+pest.from()+`"]}}`)
	w.releaseByAPI(sent[toCleo])
	spam := w.moveToJunk()
	if old != "" {
		w.replaceProcess(w.manual.install)
	}
	return w, sent, func() {
		t.Helper()
		w.want(w.sendNew(batch[gtube].letter), "550 5.7.1")
		w.want(w.sendPatiently(pest), "550 5.7.1")
		w.want(w.run("sluice list show"), "203.0.113.9")
		w.sendCopy(spam, "ann", "later", "Junk")
		w.want(w.sendPatiently(sent[toCleo]), "250 2.0.0 Ok: queued")
		w.awaitMail(sent[toCleo])
	}
}

func addStoreAtOnce(t *testing.T) {
	w, sent, check := liveWithoutStore(t)
	commands := readBlocks(t, "install.md", "## Add a store")[0]
	w.checkNothingLost("a failed step", "", func() {
		w.run("sluice vault key | install -m 600 /dev/stdin /etc/sluice/vault.key") // setup can read it, but the new process cannot
		w.wantRefusal(commands, "no new process", "is as it was")
		w.run("rm /etc/sluice/vault.key")
	})
	w.checkNothingLost("the new store", "rcpt=ann@example.test", func() { w.sendDuring(0, func() { t.Log(w.run(commands)) }) })
	w.want(w.run(commands), "Nothing to add")
	w.wantRefusal("sluice setup --store=settings --apply", "takes no store away")
	w.checkNothingLost("the reboot", "rcpt=ann@example.test", w.rebootInOrder)
	check()
	w.moveToVault(sent[quarantined])
}

func addStoreInSteps(t *testing.T) {
	w, sent, check := liveWithoutStore(t)
	w.checkNothingLost("a crash right after the new store", "", func() {
		t.Log(w.run("sluice setup --store=settings --apply"))
		starts := w.countLog(ready)
		w.run("systemctl kill --signal KILL sluice")
		w.awaitLog(ready, starts+1)
	})
	w.want(w.sendPatiently(sent[quarantined]), "451 ")
	t.Log(w.run("sluice setup example.test --store=mail --apply"))
	check()
	w.moveToVault(sent[quarantined])
	w.want(w.run(w.manual.apply), "stays as it is")
}

// moveToVault lets the sender of a quarantined letter try again, and releases it from the vault.
func (w *week) moveToVault(l letter) {
	w.t.Helper()
	if reply := w.sendPatiently(l); !strings.HasPrefix(reply, "250 ") {
		w.t.Fatal("the vault does not take it: ", reply)
	}
	var list struct{ Held []struct{ ID string } } // the newest first; the entry from its time at the sender stays
	w.read(w.api+"/quarantine?rcpt="+l.to+"@example.test&from="+l.from(), &list)
	w.open("POST", w.api+"/quarantine/"+list.Held[0].ID+"/release", `{"rcpt":"`+l.to+`@example.test"}`)
	w.awaitMail(l)
}
