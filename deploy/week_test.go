package main

import (
	"cmp"
	endian "encoding/binary"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// An administrator who types only what the manual says gets a protected domain, lives with it, and gets the old host back.
func TestFirstWeek(t *testing.T) {
	t.Parallel()
	t.Run("default", func(t *testing.T) { runIsolated(t, liveWithDefaults) })
	t.Run("recommended", func(t *testing.T) { runIsolated(t, liveWithRecommendations) })
	t.Run("smart_host", func(t *testing.T) { runIsolated(t, liveWithSmartHost) })
}

// liveWithDefaults answers no question, and purges the package without reading the manual first.
func liveWithDefaults(t *testing.T) {
	w := beginWeek(t, newDebian(t, reachFar), startInternet(t), "")
	w.publish(`example.test. TXT "v=spf1 mx -all"`, `mx.example.test. TXT "v=spf1 a -all"`, "1.2.0.192.in-addr.arpa. PTR mx.example.test.")
	w.run(installEarlier)                                                                            // releaseFromDigest upgrades it
	w.want(w.run(strings.TrimSpace(w.manual.plan)+" --store=nothing"), "installed, not running yet") // clamd has no signatures
	w.run(w.manual.move)
	printed := w.run(w.manual.apply)
	w.checkRecordsFit(printed)
	w.takeOver(printed, newBrowser(t, nil))
	w.learn()
	w.run("test ! -e /etc/dovecot/sluice\n" + readBlocks(t, "mail-servers/dovecot.md", "## Junk filing and Junk learning")[0])

	batch := w.makeBatch()
	forecast := w.forecast(batch)
	w.run(w.manual.protect)
	sent := w.checkForecast(batch, forecast)
	w.releaseFromDigest(sent[toCleo])
	w.skipRelease()

	// Nothing is stored, but the file has the protection, and the senders have the quarantined mail.
	w.rebootInOrder()
	w.want(w.sendNew(batch[gtube].letter), "550 5.7.1")
	w.want(w.sendPatiently(sent[quarantined]), "451 ")
	w.releaseByAPI(sent[quarantined])
	w.want(w.sendPatiently(sent[quarantined]), "250 ")
	w.awaitMail(sent[quarantined])
	w.run("test ! -e /var/lib/sluice")
	w.checkSigning()

	w.checkQueue()
	out := w.run("apt purge sluice")
	w.run(findCommands(t, out, "The way back"))
	w.checkPostfixIsBack()
	w.deleteRest(out)
}

// checkRecordsFit sees that setup and check-config go by the public records, which are right. The stub of
// systemd-resolved gives the host's name the address in /etc/hosts, and no other record.
func (w *week) checkRecordsFit(ofSetup string) {
	w.t.Helper()
	ofCheck, _ := w.try("sluice check-config --connect", "") // the DKIM key is not published yet
	advice := regexp.MustCompile(`.*(IN TXT "v=spf1|IN PTR|(ip4:|PTR of )127\.).*`)
	for who, out := range map[string]string{"setup": ofSetup, "check-config": ofCheck} {
		for _, line := range advice.FindAllString(out, -1) {
			w.t.Errorf("%s says: %s", who, line)
		}
	}
	for _, record := range []string{"PTR of 192.0.2.1", "SPF of example.test", "SPF of mx.example.test"} {
		if !strings.Contains(ofCheck, record+": fits") {
			w.t.Errorf("check-config does not say that the %s fits", record)
		}
	}

	const cause = "its list of servers is empty or missing"
	if strings.Contains(ofCheck, cause) {
		w.t.Errorf("check-config blames systemd-resolved, which has servers:\n%s", ofCheck)
	}
	withoutServers, _ := w.try(`unshare --mount sh -ec 'mount --bind /dev/null /run/systemd/resolve/resolv.conf; sluice check-config --connect'`, "")
	w.want(withoutServers, cause, "dns.servers")
}

// liveWithRecommendations has a store, DNS lists, clamd, a certificate by ACME, and Junk filing and learning in Dovecot.
func liveWithRecommendations(t *testing.T) {
	d := newDebian(t, reachFar, "SLUICE_ACME__DIRECTORY="+authorityURL, "SLUICE_ACME__CA="+authorityFile)
	w := beginWeek(t, d, nil, `printf 'ann.lee: ann\ninfo: ann, cleo\n' >> /etc/aliases; newaliases`)
	w.run(w.manual.install)
	w.wantRefusal(w.manual.plan, "DNS does not answer", "/etc/resolv.conf")
	w.internet, w.hasVault = startInternet(t), true
	roots := startAuthority(t)
	w.want(string(must(os.ReadFile("../README.md"))), strings.TrimSpace(w.manual.plan), strings.TrimSpace(w.manual.apply))

	// At a terminal. Enter is no answer about the store, and takes Dovecot.
	out := w.answer("script -qec '"+w.manual.plan+"' /dev/null", "ann@example.test\n\nmail\nyes\nno\nyes\nyes\nyes\n\n")
	t.Log(out)
	w.want(out, "Dovecot will put tagged spam into Junk")
	w.want(strings.ReplaceAll(out, "'", ""), strings.Split(strings.ReplaceAll(w.manual.move, "'", ""), "\n")...)
	w.wantRefusal(w.manual.apply, "Port 25 still belongs to Postfix", "postconf -Me")
	w.run(w.manual.move)
	w.wantRefusal("setpriv --reuid 65534 "+w.manual.apply, "only root", "sudo")
	w.wantRefusal("chmod 700 /etc/sluice; trap 'chmod 755 /etc/sluice' EXIT; "+w.manual.apply, "permission denied", "mode 755", "To give it back to Postfix")
	out = w.run(w.manual.apply)
	t.Log(out)
	report := w.run("cat /etc/sluice/setup.txt")
	w.want(report, "/etc/dovecot/sluice/junk.sieve")
	w.want(report, strings.Split(w.manual.protect+findCommands(t, w.run("sluice setup --way-back"), "The way back"), "\n")...)
	w.want(out, strings.Split(regexp.MustCompile(`.* \|\|\s+`).ReplaceAllString(w.manual.relay, ""), "\n")...) // setup knows the condition
	const button = "Switch protection on"
	w.want(report, "TAKEN AS")
	w.want(out, button, "outlive a restart")
	w.awaitLog("certificate from ACME in use", 1)
	w.want(w.takeOver(out, newBrowser(t, roots)), button+"</button>")
	w.awaitExamples()
	w.addScanners(findCommands(t, report, "To add it then"))

	virus := letter{to: "ann", text: virusMark}
	listed := letter{to: "ann", header: "X-Test: bad\n", text: "See https://offers.test/today"} // without the DNS list it is quarantined
	batch := append(w.makeBatch(), trial{virus, refused}, trial{listed, refused})
	forecast := w.forecast(batch)
	w.open("POST", w.api+"/checklist", `{"do":"virus"}`)
	w.open("POST", w.api+"/protection", `{"on":true}`)
	sent := w.checkForecast(batch, forecast)
	if got := w.fetch(sent[tagged]); got.Mailbox != "Junk" {
		t.Errorf("tagged spam is not in Junk: %+v", got)
	}

	// The session, the certificate, the quarantined mail, the key, the examples and the protection all outlast a crash.
	starts := w.countLog(ready)
	w.run("systemctl kill --signal KILL sluice")
	w.awaitLog(ready, starts+1)
	w.want(w.sendNew(virus), "550 5.7.1")
	w.awaitExamples()
	w.releaseFromDigest(sent[toCleo])

	w.open("POST", w.api+"/lists/ann@example.test", `{"add":{"block":["pest.test"]}}`)
	w.want(w.sendNew(batch[good].letter), "250 2.0.0 Ok: queued")
	spam := w.moveToJunk()
	w.moveMailOfAliases()
	review := w.finishReview()
	w.checkNothingLost("the reboot", "", w.rebootInOrder)
	w.want(w.open("GET", review, ""), "Nothing is left to review")
	w.want(w.open("GET", review+"&judged=1", ""), "✓ Reviewed")
	w.moveBack(spam)
	w.want(w.sendNew(virus), "550 5.7.1")
	w.releaseByAPI(sent[quarantined])
	w.awaitMail(sent[quarantined])
	w.checkSigning()
	if n := strings.Count(awaitFile(t, authorityLog), "Added order"); n != 1 {
		t.Errorf("%d orders of a certificate", n)
	}

	// Undo brings shadow mode back, and the manual's commands end it without the console.
	w.open("POST", w.api+"/protection", `{"on":false}`)
	w.want(w.sendNew(virus), "250 2.0.0 Ok: queued")
	w.run(w.manual.protect)
	w.want(w.sendNew(virus), "550 5.7.1")

	const sums = "sha256sum /etc/sluice/*"
	before := w.run(sums)
	w.want(w.run(w.manual.apply), "stays as it is")
	w.want(w.run(sums), before)

	w.checkQueue()
	backup := w.backUp()
	w.sayYes(w.manual.back)
	w.checkPostfixIsBack()
	w.deleteRest(w.run("apt purge sluice"))
	w.restoreWithScannerAndACME(backup, roots)
}

// addScanners adds clamd by setup's commands, and a DNS list by the manual's, to a file that takeOver has edited.
func (w *week) addScanners(commands string) {
	w.t.Helper()
	start, _, _ := strings.Cut(commands, "\n")
	w.run(start)
	w.wantRefusal(commands, "clamd does not answer") // it has no signatures yet
	w.run("cp /etc/sluice/sluice.yaml edited")
	w.startClamd()
	out, _ := w.try("chgrp clamav /run/clamav/clamd.ctl; chmod 660 /run/clamav/clamd.ctl\n"+commands, "") // as on Fedora
	w.run(findCommands(w.t, out, "not in the group"))
	w.want(w.run(commands), "in force now")
	w.want(w.run(commands), "Nothing to add")
	w.want(w.run(readBlocks(w.t, "install.md", "## Add ClamAV or DNS lists")[0]), "Nothing to add", "{preset: spamcop}", "in force now")
	if diff := w.run("! diff edited /etc/sluice/sluice.yaml"); strings.Contains(diff, "\n<") {
		w.t.Error("lines of the file are lost:\n", diff)
	}
}

func (w *week) startClamd() {
	w.t.Helper()
	// clamd's unit wants these two names, and would take minutes to load the real ones.
	w.run(fmt.Sprintf(`umask 022; cd /var/lib/clamav; mkdir main.inc daily.inc
		echo 'Sluice.Test.Mark:0:*:%x' > test.ndb; systemctl enable --now clamav-daemon`, virusMark))
	await(w.t, "clamd", func() bool { return strings.Contains(w.run("cat /var/log/clamav/clamav.log || :"), "Self checking") })
}

// liveWithSmartHost sets up in one command, with a store, learns only afterwards, and needs its backup.
func liveWithSmartHost(t *testing.T) {
	w := beginWeek(t, newDebian(t), startInternet(t), "postconf -e 'relayhost=[smtp.provider.test]:587'")
	startSink(t, "192.0.2.2:587")
	w.run(w.manual.install)
	out := w.run(readBlocks(t, "install.md", "## Run setup from a script")[0] + w.manual.relay + w.manual.protect)
	w.learn()
	w.run("systemctl stop sluice.socket sluice\n" + findCommands(t, out, "Back up") + "rm -r /etc/sluice /var/lib/private/sluice")
	w.run(readBlocks(t, "backup.md", "### Restore a host that was configured by hand")[0] + readBlocks(t, "backup.md", "### Restore only the store")[0])
	w.awaitExamples()

	l := w.address(letter{to: "bob"})
	w.want(w.sendPatiently(l), "250 ")
	w.awaitMail(l)

	w.checkQueue()
	w.want(w.run("journalctl -u postfix -o cat"), "relay=smtp.provider.test[192.0.2.2]:587")
	w.sayYes(w.manual.back)
	w.checkPostfixIsBack()
}

const (
	// reachFar lets Sluice deliver to far.test, whose address is none of the Internet.
	reachFar  = "SLUICE_RELAY__PRIVATE_NETWORKS=192.0.2.2/32"
	virusMark = "sluice-marker-" + "3f6c2a9d51"
	ready     = `"msg":"ready`
	// examples is the number of good messages, and of spam, that the users have at the start.
	examples = 12
	// showPostfix prints all that Postfix is told, whether by a default or by a line.
	showPostfix = "postconf | grep -v ^process_id; postconf -M"
)

// A manual has the commands of tutorial.md and install.md. move has those that setup runs for Postfix.
type manual struct{ install, plan, move, apply, relay, protect, back string }

func readManual(t *testing.T) manual {
	t.Helper()
	m := manual{
		install: readBlocks(t, "tutorial.md", "## 1. Install the package")[0],
		plan:    readBlocks(t, "tutorial.md", "## 2. Make a plan")[0],
		move:    readBlocks(t, "install.md", "## How Postfix moves")[0],
		apply:   readBlocks(t, "tutorial.md", "## 3. Start Sluice")[0],
		relay:   readBlocks(t, "install.md", "### Let Postfix send through Sluice")[0],
		protect: readBlocks(t, "install.md", "## End shadow mode")[0],
		back:    readBlocks(t, "install.md", "## Remove Sluice")[0],
	}
	all := m.install + m.plan + m.move + m.apply + m.relay + strings.TrimSuffix(m.protect, "sluice reload\n")
	if len(regexp.MustCompile(`(?m)^(sluice|apt) `).FindAllString(all, -1)) > 3 || regexp.MustCompile(`editor|openssl`).MatchString(all) {
		t.Errorf("more than three commands for Sluice, an editor, or a secret by hand:\n%s", all)
	}
	return m
}

// codeBlock matches a block's language and its lines.
var codeBlock = regexp.MustCompile("(?ms)^ *```(\\w*)\n(.*?)^ *```")

// readBlocks returns the blocks of code after a heading of the manual.
func readBlocks(t *testing.T, page, heading string) (blocks []string) {
	t.Helper()
	_, text, found := strings.Cut(string(must(os.ReadFile("../docs/"+page))), heading+"\n")
	if !found {
		t.Fatalf("%s has no %q", page, heading)
	}
	for _, m := range codeBlock.FindAllStringSubmatch(text, -1) {
		blocks = append(blocks, m[2])
	}
	return blocks
}

// findCommands returns the indented lines below the line of a program's output that has these words.
func findCommands(t *testing.T, out, words string) string {
	t.Helper()
	m := regexp.MustCompile(regexp.QuoteMeta(words) + `.*\n((    .*\n)+)`).FindStringSubmatch(strings.ReplaceAll(out, "\r", ""))
	if m == nil {
		t.Fatalf("no commands after %q in:\n%s", words, out)
	}
	return m[1]
}

// A week is the life of one host.
type week struct {
	t *testing.T
	*debian
	*internet
	*browser // of the operator
	manual   manual
	api      string
	postfix  string // its settings before Sluice came
	hasVault bool
}

// beginWeek boots the host, and lets its administrator prepare it by a script.
func beginWeek(t *testing.T, d *debian, n *internet, script string) *week {
	t.Helper()
	w := &week{t: t, debian: d, internet: n, manual: readManual(t)}
	for i := range examples {
		const message = "From: sam@%s%d.test\nDate: %s\nSubject: %s\n\n%[4]s, part %[2]d.\n"
		date := time.Now().Format(time.RFC1123Z)
		d.write(fmt.Sprint("/home/ann/Maildir/cur/", i), fmt.Sprintf(message, "club", i, date, "The agenda that we agreed on"))
		d.write(fmt.Sprint("/home/ann/Maildir/.Junk/cur/", i), fmt.Sprintf(message, "shop", i, date, "Cheap watches and pills"))
	}
	d.boot()
	d.run("mkdir /home/ann/Maildir{,/.Junk}/{new,tmp}; chown -R ann: /home/ann\n" + script)
	w.postfix = d.run(showPostfix)
	return w
}

// takeOver does what "setup --apply" has printed, and returns the console's first page.
func (w *week) takeOver(printed string, b *browser) string {
	w.t.Helper()
	w.publish(regexp.MustCompile(`sluice\._domainkey\.example\.test.*`).FindString(findCommands(w.t, printed, "Publish")))
	w.run(w.manual.relay)
	// Only this differs from setup's file: greylisting takes no five minutes, and the test can give points, whatever the checks' scores.
	w.run(`sed -i 's/^greylist: doubt/greylist: {mode: doubt, delay: 1s}/' /etc/sluice/sluice.yaml
		cat >> /etc/sluice/sluice.yaml <<-END
		user_rules: [{name: doubtful, when: 'header("x-test") == "doubtful"', score: 7.5}, {name: bad, when: 'header("x-test") == "bad"', score: 12}]
		END
		systemctl reload sluice`)
	link := strings.TrimSpace(findCommands(w.t, printed, "signs you in"))
	console, _, _ := strings.Cut(link, "/login/")
	w.browser, w.api = b, console+"/api/v1"
	return w.open("GET", link, "")
}

func (w *week) learn() {
	w.t.Helper()
	const command = "sluice learn /home/*/Maildir"
	if !strings.Contains(string(must(os.ReadFile("../docs/install.md"))), "`"+command+"`") {
		w.t.Errorf("install.md does not have %q", command)
	}
	w.run(command)
	w.awaitExamples()
}

// awaitExamples waits until the model rests on at least the users' mail, and returns the numbers.
func (w *week) awaitExamples() (good, spam int) {
	w.t.Helper()
	await(w.t, "the learned examples", func() bool {
		metrics := w.run(`exec 3<>/dev/tcp/127.0.0.1/8025; printf 'GET /metrics HTTP/1.0\r\n\r\n' >&3; grep '^sluice_learned_examples.*\(good\|spam\)' <&3 | sort`)
		_, _ = fmt.Sscanf(metrics, "sluice_learned_examples{label=\"good\"} %d\nsluice_learned_examples{label=\"spam\"} %d", &good, &spam) // else they are 0
		return min(good, spam) >= examples
	})
	return good, spam
}

// moveToJunk lets Ann get spam that Sluice has missed, and move it to Junk. It returns the letter.
func (w *week) moveToJunk() letter {
	w.t.Helper()
	const lastMove = "The last move"
	status := strings.TrimSuffix(w.api, "/api/v1") + "/status"
	l := w.address(letter{to: "ann"})
	w.sendCopy(l, "ann", "first", "INBOX")
	if strings.Contains(w.open("GET", status, ""), lastMove) {
		w.t.Error("Status shows a move before the first")
	}
	w.moveFirstCopy("INBOX", "Junk")
	w.sendCopy(l, "ann", "again", "Junk")
	w.sendCopy(l, "cleo", "colleague", "INBOX")
	await(w.t, "the move on Status", func() bool { return strings.Contains(w.open("GET", status, ""), lastMove) })
	return l
}

// moveBack sees that Ann's move still counts, and lets her take it back.
func (w *week) moveBack(l letter) {
	w.t.Helper()
	w.sendCopy(l, "ann", "later", "Junk")
	w.sendCopy(l, "cleo", "colleague.later", "INBOX")
	w.moveFirstCopy("Junk", "INBOX")
	w.sendCopy(l, "ann", "wanted", "INBOX")
}

// moveMailOfAliases lets Ann move spam that has come to an alias of hers, and to one that she shares with Cleo.
func (w *week) moveMailOfAliases() {
	w.t.Helper()
	send := func(l letter, id string, folders map[string]string) {
		w.t.Helper()
		c := l.copyTo(l.to, l.to+"."+id)
		w.want(w.sendPatiently(c), "250 2.0.0 Ok: queued")
		for user, folder := range folders {
			c.to = user
			content := w.awaitMail(c)
			w.want(content, "X-Original-To: "+l.to+"@example.test") // Postfix has got the address that the sender wrote
			if got := w.fetch(c).Mailbox; got != folder {
				w.t.Errorf("%s has the copy %q in %s, want %s:\n%s", user, c.id, got, folder, content)
			}
		}
	}
	move := func(l letter) {
		w.t.Helper()
		w.imap("ann", "SELECT INBOX", `SEARCH RETURN (SAVE) HEADER Message-ID "<`+l.to+`.first@"`, "MOVE $ Junk")
	}
	w.want(w.run("cat /etc/sluice/sluice.yaml"), `"ann.lee@example.test": "ann@example.test"`)
	own := w.address(letter{to: "ann.lee"})
	send(own, "first", map[string]string{"ann": "INBOX"})
	move(own)
	send(own, "again", map[string]string{"ann": "Junk"})

	shared := w.address(letter{to: "info", header: "X-Sluice-Junk-For: cleo@example.test\n"}) // the sender's own means nothing
	send(shared, "first", map[string]string{"ann": "INBOX", "cleo": "INBOX"})
	move(shared)
	send(shared, "again", map[string]string{"ann": "Junk", "cleo": "INBOX"})
	w.wantQuietDovecot()
}

func (w *week) moveFirstCopy(from, to string) {
	w.t.Helper()
	w.imap("ann", "SELECT "+from, `SEARCH RETURN (SAVE) HEADER Message-ID "<first@"`, "MOVE $ "+to)
	w.wantQuietDovecot()
}

// sendCopy sends a letter under another Message-ID, and looks in which folder it arrives.
func (w *week) sendCopy(l letter, to, id, folder string) {
	w.t.Helper()
	c := l.copyTo(to, id)
	w.want(w.sendPatiently(c), "250 2.0.0 Ok: queued")
	if content, got := w.awaitMail(c), w.fetch(c).Mailbox; got != folder {
		w.t.Errorf("the copy %q is in %s, want %s:\n%s", id, got, folder, content)
	}
}

// An ending is what becomes of a message, in the words of the API.
type ending string

const delivered, marked, held, refused ending = "delivered", "marked", "held", "refused"

// A trial is a letter, and what protection has to do with it.
type trial struct {
	letter
	want ending
}

// These are places in a batch.
const (
	good = iota
	forwarded
	tagged
	quarantined
	toCleo
	gtube
	notForwarded
)

func (w *week) makeBatch() []trial {
	return []trial{
		good:         {letter{to: "ann"}, delivered},
		forwarded:    {letter{to: "bob"}, delivered},
		tagged:       {letter{to: "ann", header: "X-Test: doubtful\n"}, marked},
		quarantined:  {letter{to: "ann", header: "X-Test: bad\n"}, held},
		toCleo:       {letter{to: "cleo", header: "X-Test: bad\n"}, held},
		gtube:        {letter{to: "ann", text: strings.TrimSpace(w.run("sluice gtube"))}, refused},
		notForwarded: {letter{to: "bob", header: "X-Test: doubtful\n"}, held},
	}
}

// sendNew returns the reply to a new sender's first attempt.
func (w *week) sendNew(l letter) string {
	w.t.Helper()
	_, reply := w.send(w.address(l))
	return reply
}

// forecast sends a batch in shadow mode, and returns what the console says would have become of each message.
func (w *week) forecast(batch []trial) (endings []ending) {
	w.t.Helper()
	counts := map[ending]int{}
	for _, c := range batch {
		l := w.address(c.letter)
		_, reply := w.send(l)
		w.want(reply, "250 2.0.0 Ok: queued")
		content := w.awaitMail(l)
		w.want(content, fmt.Sprintf("(mx.sender%d.test [198.18.%[1]d.1])", l.sender), "\nSubject: "+l.subject)
		var found struct{ Mail []struct{ Would ending } }
		await(w.t, l.subject+" in the history", func() bool {
			w.read(w.api+"/mail?rcpt="+l.to+"@example.test&from="+l.from(), &found)
			return len(found.Mail) > 0
		})
		e := cmp.Or(found.Mail[0].Would, delivered)
		endings = append(endings, e)
		counts[e]++
	}
	w.awaitChecklist(seen{counts[marked], counts[held], counts[refused]})

	forged := w.address(letter{to: "bob", author: "ann@example.test"})
	_, reply := w.send(forged)
	w.want(reply, "250 ")
	if content := w.awaitMail(forged); strings.Contains(content, "DKIM-Signature") {
		w.t.Errorf("a forwarded forgery is signed:\n%s", content)
	}
	return endings
}

// A seen is what the checklist says that shadow mode has prevented.
type seen struct{ Tagged, Quarantined, Rejected int }

// awaitChecklist presses "Test again" until the checklist has counted the last message, too.
func (w *week) awaitChecklist(want seen) {
	w.t.Helper()
	last := want
	await(w.t, fmt.Sprintf("%+v in the checklist", want), func() bool {
		var checklist struct{ Seen *seen }
		if w.read(w.api+"/checklist", &checklist); checklist.Seen == nil || *checklist.Seen == want {
			return checklist.Seen != nil
		}
		if *checklist.Seen != last {
			last = *checklist.Seen
			w.t.Logf("the checklist has %+v", last)
		}
		w.open("POST", w.api+"/checklist", `{"do":"test"}`)
		return false
	})
}

// checkForecast sends the batch with protection on, from senders that retry, and looks where it ends. It returns the letters.
func (w *week) checkForecast(batch []trial, forecast []ending) (sent []letter) {
	w.t.Helper()
	var replies []string
	for _, c := range batch { // all wait at the same time
		l := w.address(c.letter)
		_, reply := w.send(l)
		sent, replies = append(sent, l), append(replies, reply)
	}
	w.want(replies[good], "250 2.0.0 Ok: queued")
	w.want(replies[forwarded], "250 2.0.0 Ok: queued")
	w.want(replies[tagged], "451 4.7.1 [greylist.")
	for i, l := range sent {
		if isGreylisted(replies[i]) {
			replies[i] = w.sendPatiently(l)
		}
		got := w.findEnding(l, replies[i])
		if want := batch[i].want; got != forecast[i] || got != want {
			w.t.Errorf("%q to %s: %s (%s), forecast: %s, want %s", l.header+l.text, l.to, got, replies[i], forecast[i], want)
		}
	}
	return sent
}

// findEnding goes by what people see, so spam that is tagged only in a header field counts as delivered.
func (w *week) findEnding(l letter, reply string) ending {
	w.t.Helper()
	if reply[0] == '5' {
		return refused
	}
	if !strings.HasPrefix(reply, "250 2.0.0 Ok: queued") { // Postfix has not got it
		if strings.HasPrefix(reply, "250 2.0.0 ") != w.hasVault {
			w.t.Errorf("quarantined mail gets %s", reply)
		}
		w.awaitHeld(l)
		return held
	}
	if w.awaitMail(l); l.to == "bob" {
		return delivered
	}
	if shown := w.fetch(l); shown.Mailbox == "INBOX" && shown.Subject == l.subject {
		return delivered
	}
	return marked
}

func findMailbox(l letter) string {
	if l.to == "bob" {
		return farMail
	}
	return hostRoot + "/home/" + l.to + "/Maildir"
}

// awaitMail returns a letter as it has arrived.
func (w *week) awaitMail(l letter) string {
	w.t.Helper()
	var files []string
	await(w.t, "the delivery of "+l.subject, func() bool {
		if files = findFiles(findMailbox(l), l.messageID()); len(files) == 0 {
			w.checkNoBounce()
		}
		return len(files) > 0
	})
	if len(files) > 1 {
		w.t.Errorf("%s has arrived %d times", l.subject, len(files))
	}
	return files[0]
}

// A shown is a message as a mail client lists it.
type shown struct {
	Mailbox string
	Subject string `json:"hdr.subject"`
}

// fetch asks Dovecot for a letter that has arrived.
func (w *week) fetch(l letter) shown {
	w.t.Helper()
	var found []shown
	out := w.run("doveadm -f json fetch -u " + l.to + " 'mailbox hdr.subject' header Message-ID '" + l.messageID() + "'")
	if err := json.Unmarshal([]byte(out), &found); err != nil || len(found) != 1 {
		w.t.Fatalf("%s in Dovecot: %v\n%s", l.subject, err, out)
	}
	return found[0]
}

// awaitHeld returns the id of a letter in the quarantine, which its recipient must not have.
func (w *week) awaitHeld(l letter) string {
	w.t.Helper()
	var list struct{ Held []struct{ ID string } }
	await(w.t, l.subject+" in the quarantine", func() bool {
		w.read(w.api+"/quarantine?rcpt="+l.to+"@example.test&from="+l.from(), &list)
		return len(list.Held) > 0
	})
	if files := findFiles(findMailbox(l), l.messageID()); len(list.Held) != 1 || len(files) > 0 {
		w.t.Fatalf("%s is quarantined %d times, and has arrived %d times", l.subject, len(list.Held), len(files))
	}
	return list.Held[0].ID
}

// finishReview confirms all verdicts that are to review, and returns the URL of that page.
func (w *week) finishReview() string {
	// A kill takes the history's last seconds, so earlier close calls may be gone.
	w.want(w.sendPatiently(w.address(letter{to: "ann", header: "X-Test: doubtful\n"})), "250")
	url := strings.TrimSuffix(w.api, "/api/v1") + "/mail?view=review"
	w.checkQueue()
	page := w.open("GET", url, "")
	w.want(page, "Verdict is right", "SPF <b", "DMARC <b")
	for _, row := range regexp.MustCompile(`data-id="(.*?)"`).FindAllStringSubmatch(page, -1) {
		w.open("POST", w.api+"/mail/review", `{"do":"right","ids":["`+row[1]+`"]}`)
	}
	return url
}

func (w *week) releaseByAPI(l letter) {
	w.t.Helper()
	w.open("POST", w.api+"/quarantine/"+w.awaitHeld(l)+"/release", `{"rcpt":"`+l.to+`@example.test"}`)
}

// releaseFromDigest lets it become morning, and taps the digest's first link as the letter's recipient.
func (w *week) releaseFromDigest(l letter) {
	w.t.Helper()
	// The host has the test's clock, so it gets a time zone in which it is nearly 8 o'clock. Sluice reads that by an
	// upgrade of the package, which forgets nothing. If that ends after 8, the digest comes a minute later.
	morning := time.Now().Add(6 * time.Second).Truncate(time.Second)
	w.write("/usr/share/zoneinfo/Test/Morning", formatZone(8*time.Hour-morning.Sub(morning.Truncate(24*time.Hour))))
	w.run(`echo 'digest: {at: ["08:00"], zone: Test/Morning}' >> /etc/sluice/sluice.yaml`)
	w.replacePackage(strings.Replace(w.manual.install, "install", "install --reinstall", 1))

	digest := strings.ReplaceAll(awaitFile(w.t, findMailbox(l), "filter@example.test"), "=\n", "") // quoted-printable breaks lines
	link := strings.TrimSpace(regexp.MustCompile(`https://mx\.example\.test[:\d]*/q/[\w.~-]+\s`).FindString(digest))
	if link == "" {
		w.t.Fatalf("no link in:\n%s", digest)
	}
	user := newBrowser(w.t, nil)
	w.want(user.open("GET", link, ""), l.subject, "Deliver to my inbox")
	w.awaitHeld(l) // opening the link has changed nothing
	user.open("POST", link, "")
	if !w.hasVault {
		w.want(w.sendPatiently(l), "250 2.0.0 Ok: queued")
	}
	w.awaitMail(l)
	if got := w.fetch(l); got != (shown{"INBOX", l.subject}) {
		w.t.Errorf("released mail looks like spam: %+v", got)
	}
}

// replaceProcess runs commands that begin a live upgrade, and returns their output when that is over.
func (w *week) replaceProcess(script string) string {
	w.t.Helper()
	old := strings.TrimSpace(w.run("systemctl show --property MainPID --value sluice"))
	out := w.run(script)
	await(w.t, "the end of the old process", func() bool { return w.run("[ ! -e /proc/"+old+" ] || echo runs") == "" })
	w.run("systemctl is-active sluice")
	return out
}

// formatZone returns the file of a time zone with one offset from UTC (RFC 8536).
func formatZone(offset time.Duration) string {
	file := append([]byte("TZif"), make([]byte, 16)...)
	for _, n := range []int32{0, 0, 0, 0, 1, 2, int32(offset.Seconds())} { // no transitions, one type, and two bytes for its name
		file = endian.BigEndian.AppendUint32(file, uint32(n))
	}
	return string(file) + "\x00\x00T\x00"
}

// rebootInOrder reboots the host, whose systemd has to let Sluice finish, also after a live upgrade.
func (w *week) rebootInOrder() {
	w.t.Helper()
	const stopped = `"msg":"stopped"`
	before := w.countLog(stopped)
	if w.reboot(); w.countLog(stopped) == before {
		w.t.Error("the reboot has killed Sluice")
	}
}

// checkNothingLost compares what Sluice knows before and after an event. search narrows the history.
func (w *week) checkNothingLost(what, search string, event func()) {
	w.t.Helper()
	type memory struct {
		Mail, Held []struct{ ID, Verdict string }
		Total      map[string]any
	}
	recall := func() (m memory, lists string) {
		for _, page := range []string{"/mail?limit=100&" + search, "/quarantine", "/overview"} {
			w.read(w.api+page, &m)
		}
		return m, w.open("GET", w.api+"/lists/ann@example.test", "")
	}
	w.checkQueue()
	good, spam := w.awaitExamples()
	before, lists := recall()
	event()
	after, listsAfter := recall()
	if goodAfter, spamAfter := w.awaitExamples(); goodAfter < good || spamAfter < spam {
		w.t.Errorf("%d and %d examples have become %d and %d", good, spam, goodAfter, spamAfter)
	}
	if w.want(lists, "pest.test"); listsAfter != lists {
		w.t.Errorf("the lists were %s, and are %s", lists, listsAfter)
	}
	if len(before.Mail) == 0 || len(before.Held) == 0 || len(before.Total) == 0 {
		w.t.Fatalf("there was nothing to lose: %+v", before)
	}
	for _, row := range slices.Concat(before.Mail, before.Held) {
		if !slices.Contains(slices.Concat(after.Mail, after.Held), row) {
			w.t.Errorf("%s has lost %+v", what, row)
		}
	}
	for name, count := range before.Total {
		was, _ := count.(float64)
		if is, _ := after.Total[name].(float64); is < was {
			w.t.Errorf("the count %q was %v, and is %v", name, was, is)
		}
	}
}

func (w *week) checkSigning() {
	w.t.Helper()
	w.answer("sendmail -f ann@example.test pat@far.test", "From: ann@example.test\nTo: pat@far.test\nSubject: Re: Offer\n\nNo, thank you.\n")
	w.want(awaitFile(w.t, farMail, "No, thank you."), "DKIM-Signature:", "d=example.test", "s=sluice")
	out, _ := w.try("sluice check-config --connect", "") // SPF and PTR are not published
	w.want(out, "DKIM of sluice._domainkey.example.test: fits")
}

func (d *debian) checkNoBounce() {
	d.t.Helper()
	if lines := d.run("journalctl -u 'postfix*' -o cat 2>&1 | grep status=bounced || :"); lines != "" {
		d.t.Fatal("mail has bounced:\n", lines)
	}
}

// checkQueue waits until Postfix has dealt with all mail, and has bounced none.
func (w *week) checkQueue() {
	w.t.Helper()
	count := func() int { return strings.Count(w.run("postqueue -j"), "\n") }
	// sendDuring can leave hundreds of messages, and a busy host delivers a few a second. So each part has its own time.
	const part = 50
	for left := count(); left > 0; left = count() {
		await(w.t, "a shorter queue", func() bool { return count() <= max(0, left-part) })
	}
	w.want(w.run("journalctl --sync; journalctl -u 'postfix*' -o cat"), "status=sent")
	w.checkNoBounce()
}

func (w *week) checkPostfixIsBack() {
	w.t.Helper()
	w.write("/root/before", w.postfix)
	w.run("diff before <(" + showPostfix + ")")
	l := w.address(letter{to: "bob"})
	greeting, reply := w.send(l)
	w.want(greeting, "ESMTP Postfix")
	w.want(reply, "250 2.0.0 Ok: queued")
	awaitFile(w.t, farMail, l.messageID())
}

// deleteRest runs the commands that the purge has printed. Then nothing of Sluice is left.
func (w *week) deleteRest(printed string) {
	w.t.Helper()
	w.run(findCommands(w.t, printed, "To delete them"))
	if left := w.run("grep sluice /etc/group || :; find /etc /usr/bin /usr/lib/systemd /usr/share/doc /var/lib /var/cache -iname '*sluice*'"); left != "" {
		w.t.Error("left after the purge:\n", left)
	}
}
