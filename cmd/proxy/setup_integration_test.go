//go:build integration

package main

import (
	"crypto/tls"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"sluice/internal/testkit/smtptest"
)

// onOwnHost in the environment tells TestSetupGuide that testdata/setup/host.sh has started it.
const onOwnHost = "PROXY_TEST_ON_OWN_HOST"

// An administrator who types only what install.md says gets a protected domain.
func TestSetupGuide(t *testing.T) {
	if _, err := os.Stat("/run/host"); err == nil && os.Getenv(onOwnHost) != "" && os.Getppid() == 1 {
		followSetupGuide(t)
		return
	}
	for _, peer := range []string{"postfix", "clamd", "pebble", "swaks", "systemd-socket-activate"} {
		smtptest.NeedPeer(t, peer)
	}
	smtptest.Unraced(t, "it tries a document")
	t.Parallel()
	own := []string{"--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"}
	const probe = "ip link add name a type veth peer name b && mount -t tmpfs none /run && mkdir /run/a /run/b && mount -t overlay -o lowerdir=/etc,upperdir=/run/a,workdir=/run/b none /etc"
	if out, err := exec.Command("unshare", append(own, "sh", "-c", probe)...).CombinedOutput(); err != nil {
		t.Skipf("root: no namespaces: %v %s", err, out)
	}
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	host := exec.CommandContext(t.Context(), "unshare", append(own, "sh", "testdata/setup/host.sh", program, "-test.run=^TestSetupGuide$", "-test.v", "-test.timeout=5m")...)
	host.Env = []string{onOwnHost + "=1", "PATH=/usr/bin:/bin:/usr/sbin:/sbin"}
	out, err := host.CombinedOutput()
	if t.Logf("%s", out); err != nil || !strings.Contains(string(out), "--- PASS: TestSetupGuide") {
		t.Fatal(err)
	}
}

// A guidedHost is the host of host.sh, seen from within.
type guidedHost struct {
	t       *testing.T
	environ []string
}

// try runs commands, and answers their questions with typed. The package is installed already.
func (h guidedHost) try(script, typed string) (string, error) {
	shell := exec.Command("bash", "-ec", "apt() { :; }; umask 027\n"+script)
	shell.Env, shell.Stdin = h.environ, strings.NewReader(typed)
	out, err := shell.CombinedOutput()
	return string(out), err
}

func (h guidedHost) must(script, typed string) string {
	h.t.Helper()
	out, err := h.try(script, typed)
	if err != nil {
		h.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return out
}

func (h guidedHost) want(text string, words ...string) {
	h.t.Helper()
	for _, w := range words {
		if !strings.Contains(text, w) {
			h.t.Fatalf("%q is not in:\n%s", w, text)
		}
	}
}

// wantRefusal runs a command that must fail with these words, and change nothing.
func (h guidedHost) wantRefusal(script string, words ...string) {
	h.t.Helper()
	const state = "find /etc/sluice /etc/systemd/system -printf '%p %m\n' | sort; cat /etc/group /etc/sluice/* /etc/postfix/ma*.cf"
	before := h.must(state, "")
	out, err := h.try(script, "")
	if h.want(out, words...); err == nil || h.must(state, "") != before {
		h.t.Fatalf("%s has changed the host, or has not failed: %v\n%s", script, err, out)
	}
}

// send returns the dialog of a message from the Internet.
func (h guidedHost) send(flags string) string {
	out, _ := h.try("ip netns exec far swaks --server 192.0.2.1 --helo mx.far.test --from pat@far.test --to ann@example.test "+flags, "") // it may be refused
	return out
}

// await returns the file in a folder that has this text.
func (h guidedHost) await(folder, text string) (file string) {
	h.t.Helper()
	smtptest.Await(h.t, patience, text+" in "+folder, func() bool {
		file, _ = h.try("grep -rlF '"+text+"' "+folder+" | xargs -r cat", "")
		return strings.Contains(file, text)
	})
	return file
}

// servePort53 passes questions on to a name server of the test.
func servePort53(t *testing.T, to string) {
	packets, err := net.ListenPacket("udp", "127.0.0.1:53")
	if err != nil {
		t.Fatal(err)
	}
	up := make(chan struct{})
	server := &dns.Server{PacketConn: packets, NotifyStartedFunc: func() { close(up) }, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, q *dns.Msg) {
		if r, err := dns.Exchange(q, to); err == nil {
			_ = w.WriteMsg(r) // the client asks again
		}
	})}
	go func() { _ = server.ActivateAndServe() }()
	<-up
	t.Cleanup(func() { _ = server.Shutdown() })
}

func followSetupGuide(t *testing.T) {
	blocks := slices.Concat(guideBlocks(t, "install.md", "## Set up one host")[:4],
		guideBlocks(t, "install.md", "## End shadow mode")[:1], guideBlocks(t, "install.md", "## Remove Sluice")[:1])
	plan, move, apply, relay, protect, back := blocks[0], blocks[1], blocks[2], blocks[3], blocks[4], blocks[5]
	if all := strings.Join(blocks, ""); len(regexp.MustCompile(`(?m)^(sluice|apt) `).FindAllString(all, -1)) > 3 || regexp.MustCompile(`editor|openssl`).MatchString(all) {
		t.Errorf("more than three commands for Sluice, an editor, or a secret by hand:\n%s", all)
	}
	smtptest.StartClamd(t, "unused", "LocalSocket /run/clamav/clamd.ctl\nLocalSocketGroup clamav\nLocalSocketMode 660")
	authority := smtptest.StartPebble(t, "127.0.0.1:80", "mx.example.test")
	// Only what this small Internet needs is set beside the page: its addresses, its authority, and no wait of five minutes.
	h := guidedHost{t, append(os.Environ(), asProgram+"=1", "SLUICE__GREYLIST=off", "SLUICE_RELAY__PRIVATE_NETWORKS=192.0.2.2/32")}
	writeFile(t, "/run/authority.pem", string(smtptest.TheCA().PEM()))
	h.environ = append(h.environ, "SLUICE_ACME__DIRECTORY="+authority.Directory, "SLUICE_ACME__CA=/run/authority.pem")
	h.must("chmod 644 /run/authority.pem; echo 192.0.2.1 mx.example.test >> /etc/hosts", "")
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(h.must("tail -n 60 /var/log/sluice.log /var/log/postfix.log || :", ""))
		}
	})

	h.wantRefusal(plan, "DNS does not answer", "/etc/resolv.conf")
	zone := []string{
		"example.test. 1 IN MX 10 mx.example.test.", "mx.example.test. 1 IN A 192.0.2.1",
		"far.test. 1 IN MX 10 mx.far.test.", "mx.far.test. 1 IN A 192.0.2.2", "2.2.0.192.in-addr.arpa. 1 IN PTR mx.far.test.",
		`far.test. 1 IN TXT "v=spf1 mx -all"`, "2.0.0.127.zen.spamhaus.org. 1 IN A 127.0.0.2", "test.dbl.spamhaus.org. 1 IN A 127.0.1.2",
		"2.2.0.192.zen.spamhaus.org. 1 IN A 127.0.0.10", "offers.test.dbl.spamhaus.org. 1 IN A 127.0.1.2",
	}
	names := smtptest.StartDNS(t, zone...)
	servePort53(t, names.Addr)
	h.must("mkdir -p /var/vmail/old/cur /var/vmail/old/new; printf 'From: sam@old.test\\nDate: %s\\nSubject: Minutes\\n\\nAs agreed.\\n' \"$(date -R)\" > /var/vmail/old/cur/1", "")

	out := h.must(plan, "ann@example.test\nmail\nyes\nno\nyes\n/var/vmail\n")
	t.Log(out)
	h.want(strings.ReplaceAll(out, "'", ""), strings.Split(strings.ReplaceAll(move, "'", ""), "\n")...)
	h.wantRefusal(apply, "Port 25 still belongs to Postfix", "postconf -Me")
	h.must(move, "")
	h.wantRefusal("setpriv --reuid 65534 "+apply, "only root", "sudo")
	h.wantRefusal("chmod 700 /etc/sluice; trap 'chmod 755 /etc/sluice' EXIT; "+apply, "permission denied", "mode 755", "To give it back to Postfix")
	out = h.must(apply, "")
	t.Log(out)
	h.want(out, strings.Split(relay+protect+back, "\n")...)
	h.want(out, "TAKEN AS")
	record := regexp.MustCompile(`sluice\._domainkey\.example\.test.*`).FindString(out[strings.Index(out, "Publish"):])
	names.Set(t, append(zone, record)...)
	h.must(relay, "")

	const virus = "--body " + smtptest.VirusMark + "-bad"
	h.want(h.send(virus), "250 2.0.0 Ok: queued")
	h.want(h.await("/var/vmail/ann/new", smtptest.VirusMark), "(mx.far.test [192.0.2.2])")

	h.await("/var/log/sluice.log", "certificate from ACME in use")
	jar, _ := cookiejar.New(nil) // it cannot fail
	browser := http.Client{Jar: jar, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: authority.Roots}, DisableKeepAlives: true}}
	open := func(method, url, content string) []byte {
		t.Helper()
		request, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(content))
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Content-Type", "application/json")
		response, err := browser.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		if err != nil || response.StatusCode != http.StatusOK {
			t.Fatalf("%s: %s, %v\n%s", url, response.Status, err, body)
		}
		return body
	}
	const button, protection = "Switch protection on", "https://mx.example.test/api/v1/protection"
	h.want(out, button)
	h.want(string(open("GET", regexp.MustCompile(`https://mx.example.test/login/\S+`).FindString(out), "")), button+"</button>")
	open("POST", "https://mx.example.test/api/v1/checklist", `{"do":"virus"}`)
	open("POST", protection, `{"on":true}`)
	h.want(h.send("--header 'Subject: Offer' --body 'See https://offers.test/today'"), "\n<-  250 2.0.0 ")

	// The session, the certificate, the held message, the key and the protection all outlast this.
	h.must("systemctl reboot", "")
	h.want(h.send(virus), "<** 550 5.7.1")
	const api = "https://mx.example.test/api/v1/quarantine"
	var list heldList
	if body := open("GET", api, ""); json.Unmarshal(body, &list) != nil || len(list.Held) != 1 {
		t.Fatalf("%s", body)
	}
	open("POST", api+"/"+list.Held[0].ID+"/release", `{"rcpt":"ann@example.test"}`)
	h.await("/var/vmail/ann/new", "offers.test")
	h.must("sendmail -f ann@example.test pat@far.test", "From: ann@example.test\nTo: pat@far.test\nSubject: Re: Offer\n\nNo, thank you.\n")
	h.want(h.await("/run/far", "No, thank you."), "DKIM-Signature:", "d=example.test", "s=sluice")
	out, _ = h.try("sluice check-config --connect", "") // SPF and PTR are not published
	h.want(out, "DKIM of sluice._domainkey.example.test: fits")
	if files, _ := filepath.Glob("/var/vmail/ann/new/*"); len(files) != 2 || authority.Orders() != 1 {
		t.Errorf("%d orders, mail: %v", authority.Orders(), files)
	}

	// Undo brings shadow mode back, and the page's commands end it without the console.
	open("POST", protection, `{"on":false}`)
	h.want(h.send(virus), "250 2.0.0 Ok: queued")
	h.must(protect, "")
	h.want(h.send(virus), "<** 550 5.7.1")

	const sums = "sha256sum /etc/sluice/*"
	before := h.must(sums, "")
	h.want(h.must(apply, ""), "stays as it is")
	h.want(h.must(sums, ""), before)
	h.must(back, "")
	h.want(h.send("--quit-after RCPT"), "ESMTP Postfix", "250 2.1.5")
}
