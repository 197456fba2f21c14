package main

import (
	"crypto/rand"
	"errors"
	"net/textproto"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// Setup moves Postfix off port 25 and back, and does so again for a backup on another host. No failure leaves the port closed.
func TestSetupMovesPostfix(t *testing.T) {
	t.Parallel()
	for version, files := range map[string]string{"13": findDebian(), "12": findOlderDebian()} {
		t.Run(version, func(t *testing.T) {
			_, err := os.Stat(files)
			needPeer(t, err)
			runIsolated(t, func(t *testing.T) { moveRestoreAndLeave(t, files) })
		})
	}
}

const (
	showPostfixFiles = "cd /etc/postfix; stat -c '%N %U %G %a' ma*.cf*; cat ma*.cf"
	// showPostfixLines leaves out an empty relayhost, which Debian writes, and which the way back takes out with Sluice's.
	showPostfixLines = "postconf -n | grep -vx 'relayhost ='; postconf -M"
	moveByScript     = "sluice setup --apply --move-postfix"
)

func moveRestoreAndLeave(t *testing.T, files string) {
	w := beginWeek(t, newDebianOf(t, files), startInternet(t), "postconf -e 'master_service_disable=submission/inet, 465/inet'")
	w.hasVault = true
	w.run(w.manual.install + "sluice setup example.test --store=mail --dovecot=yes")
	w.failToMove()
	w.run("postconf -e message_size_limit=9000000") // an edit that has to outlast the way back
	w.postfix = w.run(showPostfix)
	lines := w.run(showPostfixLines)
	w.run("postconf -e message_size_limit=8000000")

	var printed string
	w.sendWithoutPause("the move", func() { printed = w.sayYes(w.manual.apply) })
	w.run("test ! -e /etc/postfix/main.cf.before-sluice; postconf -e message_size_limit=9000000")
	w.takeOver(printed, newBrowser(t, nil))
	w.run(w.manual.protect)
	held := w.address(letter{to: "ann", header: "X-Test: bad\n"})
	w.want(w.sendPatiently(held), "250 ")
	w.awaitHeld(held)
	w.open("POST", w.api+"/lists/ann@example.test", `{"add":{"block":["pest.test"]}}`)
	backup := w.backUp()
	w.run("tar -C /etc -czf servers.tar.gz postfix dovecot")
	servers := readArchives("servers.tar.gz")

	w.refuseWayBack()
	w.sendWithoutPause("the way back", func() { printed = w.sayYes(w.manual.back) })
	w.want(printed, "Quarantined messages: 1.")
	if now := w.run(showPostfixLines); now != lines {
		t.Errorf("before setup, Postfix had:\n%s\nNow it has:\n%s", lines, now)
	}
	w.checkPostfixIsBack()
	w.restoreOnFreshHosts(files, backup, servers, held)
}

// failToMove lets the move fail in each of its steps. Postfix then has to greet, with its files as they were.
func (w *week) failToMove() {
	// This postconf does something before the command that closes port 25, when master.cf has changed already.
	interfere := func(action string) string {
		return `printf '#!/bin/sh\n[ "$1" != -e ] || ` + action + `\nexec /usr/sbin/postconf "$@"\n' | install -D /dev/stdin /root/bin/postconf`
	}
	const (
		withIt      = "echo $$ > pid; PATH=/root/bin:$PATH exec " + moveByScript
		isBack      = "Postfix has port 25 again, and its files are as they were."
		removeUnits = "rm /run/systemd/system/*.d/fail.conf; systemctl daemon-reload"
	)
	failUnits := func(units, unless string) string {
		return `for unit in ` + units + `; do
			printf '[Service]\nExecStartPre=sh -c "` + unless + `"\n' | install -D /dev/stdin /run/systemd/system/$unit.service.d/fail.conf
		done; systemctl daemon-reload`
	}
	for _, c := range []struct{ name, spoil, command, typed, says, mend string }{
		{name: "no", command: atTerminal(w.manual.apply), typed: "\nno\n", says: "Nothing was changed"},
		{name: "a script without the flag", command: w.manual.apply, typed: "yes\n", says: "A script agrees with --move-postfix"},
		{"a linked main.cf", "mv /etc/postfix/main.cf /srv; ln -s /srv/main.cf /etc/postfix", moveByScript, "", "main.cf is a link, run these commands yourself", "mv /srv/main.cf /etc/postfix"},
		{"a read-only master.cf", "chmod 444 /etc/postfix/master.cf", moveByScript, "", "master.cf is read-only", "chmod 644 /etc/postfix/master.cf"},
		{"a failing command", interfere("exit 1"), withIt, "", isBack, ""},
		{"a hang-up", interfere("kill -HUP $(cat /root/pid)"), withIt, "", isBack, ""},
		{"a failing restart", failUnits("postfix@ $(test -e /run/systemd/generator/postfix.service.wants || echo postfix)", "! grep -q 10025 /etc/postfix/master.cf"), moveByScript, "", isBack, removeUnits},
		{"a Sluice that does not start", failUnits("sluice", "false"), moveByScript, "", isBack, removeUnits},
	} {
		w.run(c.spoil)
		before := w.run(showPostfixFiles)
		out, err := w.try(c.command, c.typed)
		w.t.Logf("%s:\n%s", c.name, out)
		if w.want(out, c.says); err == nil || w.run(showPostfixFiles) != before {
			w.t.Fatalf("%s has changed Postfix's files, or has not failed: %v", c.name, err)
		}
		greeting, _ := w.send(w.address(letter{to: "ann"}))
		w.want(greeting, "ESMTP Postfix")
		w.run(c.mend)
	}
}

// refuseWayBack gives the host a spooled message and a customer with its own server, one after the other. Then it lets the way back fail.
func (w *week) refuseWayBack() {
	const leave = "sluice setup --way-back --apply --move-postfix"
	w.wantRefusal(w.manual.back, "Add --move-postfix")

	w.run(`cp /etc/sluice/sluice.yaml edited; sed -i 's/^    identity: xclient.*/&\n    spool: {after: 1s}/' /etc/sluice/sluice.yaml; sluice reload`)
	known := w.address(letter{to: "ann"})
	w.want(w.sendPatiently(known), "250 2.0.0 Ok: queued")
	w.checkQueue()
	w.run("systemctl stop 'postfix*'")
	spooled := known.copyTo("ann", "spooled")
	await(w.t, "the spool", func() bool {
		reply := w.sendPatiently(spooled)
		return strings.HasPrefix(reply, "250 ") && !strings.Contains(reply, "Ok: queued") // Postfix's last process may still take it
	})
	w.wantRefusal(leave, "spooled mail waits")
	w.run("systemctl stop sluice.socket sluice")
	w.wantRefusal(leave, "spooled mail waits")
	w.run("systemctl start postfix sluice")
	awaitFile(w.t, findMailbox(spooled), spooled.messageID())

	w.run(`sed -i 's/^routes:/&\n  - {domains: [shop.test], servers: [{address: "192.0.2.2:25"}], tls: none}/' /etc/sluice/sluice.yaml`)
	await(w.t, "the end of the spool", func() bool {
		out, _ := w.try(leave, "")
		return !strings.Contains(out, "spooled mail waits")
	})
	w.wantRefusal(leave, "mail for shop.test goes to another server")

	// Postfix cannot listen at this address. The way back fails, and a second one has all steps again.
	w.run("cp edited /etc/sluice/sluice.yaml; postconf -Me '192.0.2.77:2587/inet=192.0.2.77:2587 inet n - y - - smtpd'")
	before := w.run(showPostfixFiles)
	out, _ := w.try(leave, "")
	w.want(out, "senders wait")
	w.want(w.run(showPostfixFiles), before)
	w.want(w.run("systemctl is-enabled sluice; systemctl is-active sluice"), "enabled\nactive")
	w.run("postconf -MX 192.0.2.77:2587/inet; systemctl reset-failed; systemctl restart postfix")
	w.run("sed 's/shadow: false/shadow: true/' edited > /etc/sluice/sluice.yaml; sluice reload") // so that no copy of one text is taken for spam
}

// sendWithoutPause sends mail from before an event until after it, and tries again at once if an attempt fails.
// No message may be rejected or lost. One can arrive twice, as with any restart of Postfix.
func (w *week) sendWithoutPause(what string, event func()) {
	var isOver atomic.Bool
	var sender sync.WaitGroup
	var marks []string
	var longest time.Duration
	stop := func() { isOver.Store(true); sender.Wait() }
	defer stop()
	w.wantFate(toAnn, inMailbox)
	sender.Go(func() {
		for isLast := false; !isLast; {
			isLast = isOver.Load()
			mark, began := rand.Text(), time.Now()
			for err := errors.New("not tried yet"); err != nil; time.Sleep(10 * time.Millisecond) {
				err = probe{to: "someone@example.test"}.sendFromOutside(mark)
				if reply, is := errors.AsType[*textproto.Error](err); is && reply.Code >= 500 || time.Since(began) > 2*time.Minute {
					w.t.Errorf("during %s: %v", what, err)
					return
				}
			}
			marks, longest = append(marks, mark), max(longest, time.Since(began))
		}
	})
	event()
	stop()
	await(w.t, "an empty queue", func() bool { return w.run("postqueue -f; postqueue -j") == "" })
	w.checkNoBounce()
	arrived := strings.Join(findFiles(hostRoot+"/home/someone"), "")
	for _, mark := range marks {
		if !strings.Contains(arrived, mark) {
			w.t.Errorf("%s has lost %s", what, mark)
		}
	}
	w.t.Logf("during %s, %d messages were sent, and the slowest took %.1f s", what, len(marks), longest.Seconds())
}
