package main

import (
	"crypto/x509"
	"os"
	"strings"
)

// archives has the content of files in root's home, by their names.
type archives map[string]string

func readArchives(names ...string) archives {
	all := archives{}
	for _, name := range names {
		all[name] = string(must(os.ReadFile(hostRoot + "/root/" + name)))
	}
	return all
}

// backUp makes the manual's two archives. It stops Sluice, so that they have the last changes too.
func (w *week) backUp() archives {
	w.t.Helper()
	w.run("systemctl stop sluice.socket sluice\n" + readBlocks(w.t, "backup.md", "## Back up")[0] + "systemctl start sluice")
	return readArchives("sluice-config.tar.gz", "sluice.tar.gz")
}

// unpackOnFreshHost follows the manual up to its last command. Another group has the number of the keys' group there.
func (w *week) unpackOnFreshHost(files string, backups ...archives) {
	w.t.Helper()
	w.replace(files)
	for _, backup := range backups {
		for name, content := range backup {
			w.write("/root/"+name, content)
		}
	}
	unpack, isLast := strings.CutSuffix(readBlocks(w.t, "backup.md", "### Restore a host")[0], w.manual.apply)
	if !isLast {
		w.t.Fatalf("the restore does not end with %q", w.manual.apply)
	}
	w.run(w.manual.install + unpack + "number=$(stat -c %g /etc/sluice/console.secret); getent group $number || groupadd --gid $number others")
}

// restoreOnFreshHosts restores a backup with fresh and with old files of Postfix and Dovecot.
func (w *week) restoreOnFreshHosts(files string, backup, servers archives, held letter) {
	w.unpackOnFreshHost(findDebian(), backup) // from Debian 12, it is a move to 13
	out := w.answer(atTerminal(w.manual.apply), "\nyes\n")
	w.t.Log(out)
	if w.want(out, "--dovecot [yes]", "restored"); strings.Count(out, "(type an answer)") != 1 {
		w.t.Errorf("it asks what the file answers:\n%s", out)
	}
	w.checkRestored(held)

	for _, old := range []string{"postfix dovecot", "postfix", "dovecot"} {
		w.unpackOnFreshHost(files, backup, servers)
		out = w.run("tar -C /etc -xzf servers.tar.gz " + old + "; systemctl restart " + old + "\n" + moveByScript)
		w.t.Logf("with the old files of %s:\n%s", old, out)
		w.checkRestored(held)
	}
}

// relayAt prints the greeting of an address, and its reply to a recipient in another domain.
const relayAt = `relay() {
	exec 3<>/dev/tcp/$1/25; read -r greeting <&3
	for line in 'HELO mx' 'MAIL FROM:<ann@example.test>' 'RCPT TO:<kim@far.test>'; do printf '%s\r\n' "$line" >&3; read -r reply <&3; done
	echo "$greeting $reply"
}; relay `

// checkRestored sees that the host does all that the old one did. held was in the quarantine at the backup.
func (w *week) checkRestored(held letter) {
	w.t.Helper()
	w.want(w.run("stat -c %G /etc/sluice/{console.secret,vault.key,dkim.key,tls.key} | uniq | paste -s"), "sluice-keys\n")
	w.run("test -z \"$(find /etc/sluice -group others 2>/dev/null)\"; test -d /var/cache/sluice-dovecot")
	for _, address := range []string{"127.0.0.1", "::1", "127.0.1.1"} {
		w.want(w.run(relayAt+address), "ESMTP Postfix", "250 2.1.5")
	}
	tagged := w.address(letter{to: "ann", header: "X-Test: doubtful\n"})
	greeting, _ := w.send(tagged)
	w.want(greeting, "ESMTP Sluice")
	w.want(w.sendPatiently(tagged), "250 2.0.0 Ok: queued")
	if w.awaitMail(tagged); w.fetch(tagged).Mailbox != "Junk" {
		w.t.Error("tagged spam is not in Junk")
	}

	w.browser = newBrowser(w.t, nil)
	w.open("GET", strings.TrimSpace(w.run("sluice console")), "")
	w.want(w.open("GET", w.api+"/lists/ann@example.test", ""), "pest.test")
	await(w.t, "the restore in the status", func() bool {
		status, _ := w.try("sluice status", "") // it fails for any warning
		return strings.Contains(status, "store_restored")
	})
	w.run("sluice confirm stores")
	w.releaseByAPI(held)
	w.awaitMail(held)
}

// restoreWithScannerAndACME restores a host that has got clamd after its setup, and its certificate by ACME.
func (w *week) restoreWithScannerAndACME(backup archives, roots *x509.CertPool) {
	authority := string(must(os.ReadFile(hostRoot + authorityFile)))
	w.unpackOnFreshHost(findDebian(), backup)
	w.write(authorityFile, authority)
	w.wantRefusal(moveByScript, "Test/Morning", "restore the files that it names") // the time zone of releaseFromDigest
	w.run("sed -i /Morning/d /etc/sluice/sluice.yaml")
	w.wantRefusal(moveByScript, "the scanner clamav", "wait until it has loaded")
	w.startClamd()
	w.run("chgrp clamav /run/clamav/clamd.ctl; chmod 660 /run/clamav/clamd.ctl")
	out := w.run(moveByScript)
	w.t.Log(out)
	w.want(out, "sluice dovecot add") // a script is told what it has not asked for
	w.want(w.sendNew(letter{to: "ann", text: virusMark}), "550 5.7.1")
	w.awaitLog("certificate from ACME in use", 1)
	newBrowser(w.t, roots).open("GET", strings.TrimSpace(w.run("sluice console")), "")
	w.run("systemctl is-active sluice-acme.socket")
	if n := strings.Count(awaitFile(w.t, authorityLog), "Added order"); n != 1 {
		w.t.Errorf("%d orders of a certificate", n)
	}
}
