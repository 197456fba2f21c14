package main

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

var (
	toAnn        = probe{alone: inMailbox}
	localProgram = probe{to: "kim@far.test", swaks: "--server 127.0.0.1", alone: atFar}
	// The content filter of these hosts is far.test's server, which keeps all that it gets.
	filtered = probe{alone: atFar}
)

const filterOption = "content_filter=smtp:[192.0.2.2]"

var postfixHosts = []hostKind{
	{
		name: "programs relay and log in at localhost, or relay at the host's name",
		prepare: `echo -e 'service auth {\n unix_listener /var/spool/postfix/private/auth {\n mode = 0666\n }\n}' > /etc/dovecot/local.conf; systemctl restart dovecot
			postconf -e smtpd_sasl_auth_enable=yes smtpd_sasl_type=dovecot smtpd_sasl_path=private/auth`,
		probes: []probe{toAnn, localProgram, {client: "2001:db8::2", alone: inMailbox}, {to: "gone@example.test", alone: bounces},
			{to: "kim@far.test", swaks: "--server mx", alone: atFar},
			{to: "ann@localhost", swaks: "--server 127.0.0.1 --auth PLAIN --auth-user ann --auth-password secret", alone: inMailbox}},
		says: []string{"is not filtered", "smtpd_sasl_auth_enable"},
		then: checkRewriting,
		last: checkSharedPort,
	},
	{
		name:    "TLS is required, and there is no IPv6",
		prepare: "postconf -e smtpd_tls_security_level=encrypt inet_protocols=ipv4",
		probes:  []probe{toAnn, {isClear: true, alone: bounces, behind: inMailbox, protected: bounces}},
		says:    []string{"tls: may", "requires TLS"},
		then: func(d *debian) {
			d.want(d.run("! (: </dev/tcp/::1/25)"), "refused") // so a program that tries ::1 first still reaches Postfix
		},
	},
	{
		name: "an access map requires TLS of one sender",
		prepare: `echo 'sender1.test reject_plaintext_session' > /etc/postfix/tls; postmap /etc/postfix/tls
			postconf -e 'smtpd_sender_restrictions=check_sender_access hash:/etc/postfix/tls' plaintext_reject_code=530
			postconf -e smtpd_tls_req_ccert=yes # without effect, as TLS is optional`,
		probes: []probe{toAnn},
		says:   []string{"tls: may", "reject_plaintext_session"},
	},
	{
		name: "domains in a database, subdomains, and other hosts that relay",
		prepare: `echo '/^(kim@)?customer[.]test$/ ann@example.test' > /etc/postfix/virtual
			postconf -e virtual_alias_maps=regexp:/etc/postfix/virtual relay_domains=lists.test 'relay_transport=relay:[192.0.2.2]' 'mynetworks=127.0.0.0/8 198.18.200.0/24 10.9.0.0/24'`,
		probes: []probe{{to: "kim@customer.test", alone: inMailbox, behind: waits, inPlan: "virtual_alias_domains", inStatus: "customer.test"},
			{to: "kim@old.lists.test", alone: atFar},
			{to: "kim@far.test", client: "198.18.200.1", alone: atFar, behind: waits, inPlan: "198.18.200.0/24", inStatus: "198.18.200.1"},
			{to: "kim@far.test", client: "10.9.0.2", alone: atFar, behind: waits}},
		says: []string{"virtual_alias_domains", "198.18.200.0/24", "postconf -Me '2525/inet="},
	},
	{
		name: "port 25 has a filter and rules of its own, and Amavis has port 10025",
		prepare: `echo '/^X-Spam-Flag: *yes/ DISCARD' > /etc/postfix/headers; postconf -e header_checks=regexp:/etc/postfix/headers
			postconf -Me '127.0.0.1:10025/inet=127.0.0.1:10025 inet n - y - - smtpd' \
				'smtp/inet=smtp inet n - y - - smtpd -o ` + filterOption + ` -o { smtpd_client_restrictions = reject_unknown_reverse_client_hostname, check_client_access inline:{198.18.2.1=REJECT} }'`,
		probes: []probe{filtered, {client: "198.18.2.1", alone: bounces}, {client: "198.18.201.1", alone: waits, behind: atFar}},
		says:   []string{"127.0.0.1:10035", "header_checks", "X-Spam-Flag", "connection.ptr_missing"},
	},
	{
		name: "postscreen, with the filter behind it",
		prepare: `postconf -e postscreen_greet_wait=1s
			postconf -Me 'smtp/inet=smtp inet n - y - 1 postscreen' 'smtpd/pass=smtpd pass - - y - - smtpd -o ` + filterOption + `'`,
		probes: []probe{filtered, localProgram},
		says:   []string{"postscreen"},
	},
	{
		name:    "Postfix sends from a fixed address, and port 8443 is taken",
		prepare: "postconf -e smtp_bind_address=192.0.2.1; postconf -Me '8443/inet=8443 inet n - y - - smtpd'",
		probes:  []probe{toAnn},
		says:    []string{"https://mx.example.test:8444"},
		then: func(d *debian) {
			d.run(readManual(d.t).relay + "systemctl restart postfix")
			d.wantFate(localProgram, atFar)
			awaitFile(d.t, farMail, "s=sluice")
			d.want(d.run(showConcurrency), "= 20\n")
		},
	},
	keepsConcurrency("smtp_initial_destination_concurrency", "20"),
	keepsConcurrency("initial_destination_concurrency", "2"),
	{
		name: "the PROXY protocol, and rules about HELO",
		prepare: `postconf -e 'smtpd_helo_restrictions=permit_mynetworks check_helo_access inline:{mx.example.test=REJECT} reject_non_fqdn_helo_hostname'
			postconf -Me '127.0.0.1:12525/inet=127.0.0.1:12525 inet n - y - - smtpd -o smtpd_upstream_proxy_protocol=haproxy'`,
		flags:  "--server 127.0.0.1:12525 --identity proxy_v2",
		probes: []probe{toAnn, localProgram, {helo: "pc", alone: bounces}},
	},
	{
		name: "a header check would reject every message",
		prepare: `echo '/^Received:.*by mx[.]example[.]test [(][^P]/ REJECT forged' > /etc/postfix/headers
			postconf -e header_checks=regexp:/etc/postfix/headers`,
		probes:  []probe{toAnn},
		says:    []string{"header_checks", "Received", "--force"},
		refuses: true,
	},
	{
		name:    "the null sender is refused",
		prepare: "postconf -e 'smtpd_sender_restrictions=check_sender_access inline:{<>=REJECT}'",
		probes:  []probe{toAnn},
		says:    []string{"refuses postmaster@example.test", "--force"},
		refuses: true,
	},
	{
		name:    "the same, with the flag",
		prepare: "postconf -e 'smtpd_sender_restrictions=check_sender_access inline:{<>=REJECT}'",
		flags:   "--force",
		probes:  []probe{toAnn},
	},
}

const showConcurrency = "postconf -x smtp_initial_destination_concurrency"

// keepsConcurrency returns a host whose own value outlasts the commands of setup and of the manual, in both directions.
func keepsConcurrency(setting, value string) hostKind {
	return hostKind{
		name:    "its own " + setting,
		prepare: "postconf -e " + setting + "=" + value,
		then: func(d *debian) {
			d.run(findCommands(d.t, d.run("sluice setup --apply"), "Let Postfix send") + readManual(d.t).relay)
			d.want(d.run(showConcurrency), "= "+value+"\n")
		},
		last: func(d *debian) { d.run(findCommands(d.t, d.run("cat /etc/sluice/setup.txt"), "The way back")) },
	}
}

func movePostfixHosts(t *testing.T) {
	d := newDebian(t, reachFar)
	const addClients = "ip route add local 10.9.0.0/24 dev lo; ip addr add 2001:db8::2/64 dev wire nodad; ip -n host addr add 2001:db8::1/64 dev wire nodad"
	if out, err := exec.Command("sh", "-ec", addClients).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	startInternet(t).publish("customer.test. MX 10 mx.example.test.")
	d.boot()
	d.run("cp /etc/postfix/ma*.cf /srv")
	// On a quick machine, this test restarts Postfix more often than systemd allows.
	d.run(`mkdir -p /run/systemd/system/postfix.service.d; echo -e '[Unit]\nStartLimitIntervalSec=0' > /run/systemd/system/postfix.service.d/restarts.conf
		systemctl daemon-reload; [ "$(systemctl show -P StartLimitIntervalUSec postfix)" = 0 ]`)
	bySetup := mailServer{
		reset:   "cp /srv/ma*.cf /etc/postfix",
		restart: "systemctl restart postfix; cp /etc/postfix/ma*.cf /root; (" + showPostfix + ") > before",
		move: func(d *debian, kind hostKind) (string, error) {
			plan, err := d.try("sluice setup example.test --store=nothing "+kind.flags, "")
			if err != nil {
				d.wantRefusal("sluice setup --apply", kind.says...)
				return plan, err
			}
			return plan + d.sayYes(findCommands(t, plan, "To go on")), nil
		},
		goBack: func(d *debian) {
			d.run("sluice setup --way-back --apply --move-postfix")
			d.run("diff -I 12525 before <(" + showPostfix + ")") // the port with the PROXY protocol was only for Sluice
		},
	}
	byHand := bySetup
	byHand.move = configureByHand
	probes := []probe{toAnn, {to: localProgram.to, swaks: localProgram.swaks, alone: atFar, behind: waits, inStatus: "127.0.0.1"}}

	installArchive(d)
	moveHosts(d, byHand, []hostKind{{name: "without a package", probes: probes}})
	d.run("rm /usr/bin/sluice /etc/systemd/system/sluice*\n" + readManual(t).install)
	moveHosts(d, byHand, []hostKind{{name: "by hand", probes: probes, then: func(d *debian) {
		d.wantFate(probe{to: localProgram.to, swaks: "--server 127.0.0.1:10025"}, atFar)
		d.wantOnlyLocalHeadersCompleted()
	}}})
	moveHosts(d, bySetup, postfixHosts)
}

// installArchive types the commands of "Without a package".
func installArchive(d *debian) {
	d.t.Helper()
	archives := must(filepath.Glob(filepath.Dir(os.Getenv(packageVariable)) + "/*-" + runtime.GOARCH + ".tar.gz"))
	if len(archives) != 1 {
		d.t.Fatalf("want one tar archive beside the package, got %q", archives)
	}
	d.write("/root/dist/"+filepath.Base(archives[0]), string(must(os.ReadFile(archives[0]))))
	d.run(strings.ReplaceAll(readBlocks(d.t, "install.md", "### Without a package")[0], "amd64", runtime.GOARCH))
}

// configureByHand types the commands of "Configure by hand", with an editor that does what the text says.
func configureByHand(d *debian, _ hostKind) (string, error) {
	const editor = `editor() { sed -i 's/mail.example.test:25.*/127.0.0.1:10025"}]\n    identity: xclient/' "$1"; }`
	blocks := readBlocks(d.t, "install.md", "## Configure by hand")
	d.run(editor + "\n" + blocks[0] + blocks[1])
	return "", nil
}

func (d *debian) wantFate(p probe, want fate) {
	d.t.Helper()
	if got, reply := d.sendProbe(p); got != want {
		d.t.Errorf("%+v is %s, want %s: %s", p, got, want, reply)
	}
}

// keepsStrangersHeader reports whether a From without a domain arrives from outside as it was sent.
func (d *debian) keepsStrangersHeader(client string) bool {
	d.t.Helper()
	name := rand.Text()
	d.wantFate(probe{client: client, from: name + " <kim>"}, inMailbox)
	return strings.Contains(awaitFile(d.t, hostRoot+"/home/ann", name), name+" <kim>")
}

// wantOnlyLocalHeadersCompleted also sends as a local program does that uses the port for Sluice.
func (d *debian) wantOnlyLocalHeadersCompleted() {
	d.t.Helper()
	if !d.keepsStrangersHeader("198.18.1.1") {
		d.t.Error("Postfix has rewritten a stranger's From")
	}
	name := rand.Text()
	d.wantFate(probe{swaks: "--server 127.0.0.1:10025 --header 'From: " + name + " <root>'"}, inMailbox)
	d.want(awaitFile(d.t, hostRoot+"/home/ann", name), name+" <root@example.test>")
	d.run("sluice check-config > said; ! grep postconf said")
}

// checkRewriting sees that a stranger's header stays after setup, after the command that check-config gives to a host
// without the option, and after the commands for the first host of a cluster.
func checkRewriting(d *debian) {
	d.want(d.run("postconf -F 127.0.0.1:10025/inet/chroot"), "= y")
	d.wantOnlyLocalHeadersCompleted()

	d.run("postconf -PX 127.0.0.1:10025/inet/local_header_rewrite_clients; systemctl restart postfix")
	if d.keepsStrangersHeader("198.18.2.1") {
		d.t.Error("Postfix needs no option to leave a stranger's From alone")
	}
	_, remedy, _ := strings.Cut(d.run("sluice check-config | grep postconf"), "run: ")
	d.run(remedy)
	clients := 0 // each try has its own, as the session that Sluice keeps for a client has the settings of its start
	await(d.t, "Postfix's reload", func() bool {
		clients++
		return d.keepsStrangersHeader(fmt.Sprint("198.18.3.", clients))
	})
	d.wantOnlyLocalHeadersCompleted()

	d.run("cp -p /etc/sluice/sluice.yaml alone.yaml\n" + readBlocks(d.t, "cluster.md", "### Prepare the first host")[0] + "sluice reload")
	d.wantOnlyLocalHeadersCompleted()
	d.run("cp -p alone.yaml /etc/sluice/sluice.yaml; sluice reload; postconf -MX 192.0.2.1:10025/inet; systemctl restart postfix")
}

// sendBeforeStart lets a local program send whenever Postfix is about to start: in a restart, and after a boot.
const sendBeforeStart = `[Service]
ExecStartPre=-sh -c 'swaks --server 127.0.0.1 --from ann@example.test --to kim@far.test > /run/before-postfix 2>&1'
`

// checkSharedPort sees that Sluice and Postfix each keep their addresses of port 25, whichever starts first.
func checkSharedPort(d *debian) {
	check := func() {
		d.t.Helper()
		before := len(findFiles(hostRoot+"/home/ann", "(Sluice)"))
		d.wantFate(toAnn, inMailbox)
		d.wantFate(probe{client: "2001:db8::2"}, inMailbox)
		await(d.t, "both messages from Sluice", func() bool { return len(findFiles(hostRoot+"/home/ann", "(Sluice)")) == before+2 })
		d.wantFate(localProgram, atFar)
		d.want(d.run("head -1 </dev/tcp/::1/25"), "Postfix")
		d.run("! sluice status | grep port_shared")
	}
	const dropIn = "/etc/systemd/system/postfix.service.d/send.conf"
	d.write(dropIn, sendBeforeStart)
	d.run("systemctl daemon-reload")
	for _, unit := range []string{"postfix", "sluice", "sluice.socket sluice"} {
		d.run("systemctl restart " + unit)
		check()
	}
	d.want(d.run("cat /run/before-postfix"), "451 4.7.1 Relay denied")
	d.reboot()
	check()
	d.want(d.run("cat /run/before-postfix"), "451 4.7.1 Relay denied")
	await(d.t, "the attempt in the log", func() bool { return strings.Contains(d.run("journalctl -b -t sluice -o cat"), `"smtp.relay"`) })
	d.wantFate(probe{to: "kim@far.test"}, waits)
	d.run("rm " + dropIn + "; systemctl daemon-reload")

	d.run("cp ma*.cf /etc/postfix; systemctl restart postfix") // as the upgrade of a mail stack does
	d.wantFate(toAnn, inMailbox)
	d.want(d.run("! sluice status"), "CRITICAL", "port_shared", "sluice setup --apply")
	d.sayYes("sluice setup --apply")
	check()
}
