package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/textproto"
	"os"
	"os/exec"
	"reflect"
	"strings"
	"testing"
	"time"
)

// This file has what a debian meets in its network: a name server, mail servers, a certificate authority and a browser.

// An internet has a name server, and the mail server of far.test.
type internet struct {
	t       *testing.T
	unbound *exec.Cmd
	senders int // so many were used
}

const (
	// maxSenders is the number of domains senderN.test. Each has a network of its own, so none inherits a reputation.
	maxSenders = 40
	// farMail is the folder with the mail for far.test.
	farMail = "/run/far"
)

func startInternet(t *testing.T) *internet {
	n := &internet{t: t}
	n.publish()
	startSink(t, "192.0.2.2:25")
	return n
}

// publish starts the name server anew, with these records beside the usual ones.
func (n *internet) publish(records ...string) {
	n.t.Helper()
	records = append(records,
		"example.test. MX 10 mx.example.test.", "mx.example.test. A 192.0.2.1",
		"far.test. MX 10 mx.far.test.", "mx.far.test. A 192.0.2.2", "smtp.provider.test. A 192.0.2.2",
		"2.0.0.127.bl.spamcop.net. A 127.0.0.2",
		"2.0.0.127.zen.spamhaus.org. A 127.0.0.2", "test.dbl.spamhaus.org. A 127.0.1.2", "offers.test.dbl.spamhaus.org. A 127.0.1.2")
	for i := 1; i <= maxSenders; i++ {
		for _, record := range []string{
			"sender#.test. MX 10 mx.sender#.test.", `sender#.test. TXT "v=spf1 mx -all"`,
			"mx.sender#.test. A 198.18.#.1", "1.#.18.198.in-addr.arpa. PTR mx.sender#.test.",
		} {
			records = append(records, strings.ReplaceAll(record, "#", fmt.Sprint(i)))
		}
	}
	settings := `server:
		interface: 192.0.2.2
		access-control: 192.0.2.0/24 allow
		username: ""
		chroot: ""
		pidfile: ""
		use-syslog: no
		module-config: iterator
		local-zone: . static
		local-zone: test. static
	`
	for _, record := range records {
		settings += "local-data: '" + record + "'\n"
	}
	writeFile(n.t, "/run/unbound.conf", settings)
	if n.unbound != nil {
		_ = n.unbound.Process.Kill()
		_ = n.unbound.Wait() // it was killed
	}
	n.unbound = startLogged(n.t, "/run/console", "unbound", "-d", "-c", "/run/unbound.conf")
	awaitPort(n.t, "192.0.2.2:53")
}

func awaitPort(t *testing.T, address string) {
	t.Helper()
	await(t, address, func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})
}

// startSink starts a mail server that keeps all mail in farMail.
func startSink(t *testing.T, address string) {
	t.Helper()
	if out, err := exec.Command("install", "-d", "-o", "nobody", farMail).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	startLogged(t, "/run/console", "smtp-sink", "-u", "nobody", "-d", farMail+"/mail", address, "10")
	awaitPort(t, address)
}

// A letter is a message from a stranger.
type letter struct {
	to     string // a user of the host
	author string // "": the sender
	header string // further fields
	text   string // after some harmless words
	id     string // of its Message-ID; "": the usual one

	// These are set by address.
	sender  int
	subject string
	content string
}

const harmless = `I think we should talk about the garden again on Tuesday but maybe that was already in my notes from last week
	when Sam said it seems fine although nobody has looked at those old drafts yet so thanks for reading them before lunch
	anyway yesterday our neighbour wrote something similar which probably means another meeting tomorrow morning upstairs`

// address gives a letter a sender that has not written before.
func (n *internet) address(l letter) letter {
	if n.senders++; n.senders > maxSenders {
		n.t.Fatal("raise maxSenders")
	}
	l.sender, l.subject = n.senders, fmt.Sprintf("Minutes of meeting %02d", n.senders)
	// With the same text, good letters would get points for resembling the rejected ones.
	words := strings.Fields(harmless)
	rand.New(rand.NewPCG(1, uint64(l.sender))).Shuffle(len(words), reflect.Swapper(words))
	l.content = fmt.Sprintf("From: Pat Miller <%s>\nTo: %s@example.test\nDate: %s\nMessage-ID: %s\nSubject: %s\n%s\n%s.\n%s\n",
		cmp.Or(l.author, l.from()), l.to, time.Now().Format(time.RFC1123Z), l.messageID(), l.subject, l.header, strings.Join(words[:24], " "), l.text)
	return l
}

func (l letter) from() string { return fmt.Sprintf("pat@sender%d.test", l.sender) }

func (l letter) messageID() string {
	return fmt.Sprintf("<%s@sender%d.test>", cmp.Or(l.id, "minutes"), l.sender)
}

// copyTo returns the letter with another recipient and Message-ID.
func (l letter) copyTo(to, id string) letter {
	c := l
	c.to, c.id = to, id
	c.content = strings.NewReplacer(l.messageID(), c.messageID(), "To: "+l.to, "To: "+to).Replace(l.content)
	return c
}

// send makes one attempt, and returns the greeting and the reply that ends it.
func (n *internet) send(l letter) (greeting, reply string) {
	n.t.Helper()
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(198, 18, byte(l.sender), 1)}}
	conn, err := dialer.Dial("tcp", "192.0.2.1:25")
	if err != nil {
		n.t.Fatal(err)
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(2 * time.Minute)) // it only ends a test that hangs
	c := textproto.NewConn(conn)
	read := func() string {
		n.t.Helper()
		code, text, err := c.ReadResponse(0)
		if err != nil {
			n.t.Fatal(err)
		}
		return fmt.Sprint(code, " ", text)
	}
	if greeting = read(); greeting[0] >= '4' {
		return greeting, greeting
	}
	for _, line := range []string{
		fmt.Sprintf("EHLO mx.sender%d.test", l.sender), "MAIL FROM:<" + l.from() + ">", "RCPT TO:<" + l.to + "@example.test>",
		"DATA", strings.ReplaceAll(l.content, "\n", "\r\n") + ".",
	} {
		_ = c.PrintfLine("%s", line) // read fails then
		if reply = read(); reply[0] >= '4' {
			break
		}
	}
	_ = c.PrintfLine("QUIT")
	_, _, _ = c.ReadResponse(0) // the attempt is over either way
	return greeting, reply
}

// sendPatiently tries again for as long as the letter is greylisted, and returns the last reply.
func (n *internet) sendPatiently(l letter) (reply string) {
	n.t.Helper()
	await(n.t, "the end of greylisting", func() bool {
		_, reply = n.send(l)
		return !isGreylisted(reply)
	})
	return reply
}

func isGreylisted(reply string) bool { return strings.HasPrefix(reply, "451 4.7.1 [greylist.") }

const (
	authorityURL = "https://192.0.2.2:14000/dir"
	// authorityFile is the certificate of that URL, on the host.
	authorityFile = "/etc/authority.pem"
	authorityLog  = "/run/pebble.log"
)

// startAuthority starts Pebble, which stands for Let's Encrypt, and returns the root of what it issues.
func startAuthority(t *testing.T) *x509.CertPool {
	t.Helper()
	if out, err := exec.Command("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=pebble",
		"-addext", "subjectAltName=IP:192.0.2.2", "-keyout", "/run/pebble.key", "-out", hostRoot+authorityFile).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if err := os.Chmod(hostRoot+authorityFile, 0o644); err != nil {
		t.Fatal(err)
	}
	writeFile(t, "/run/pebble.json", `{"pebble": {"listenAddress": "192.0.2.2:14000", "managementListenAddress": "192.0.2.2:15000",
		"certificate": "`+hostRoot+authorityFile+`", "privateKey": "/run/pebble.key", "httpPort": 80}}`)
	startLogged(t, authorityLog, "env", "PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0", "pebble", "-config", "/run/pebble.json", "-dnsserver", "192.0.2.2:53")
	awaitPort(t, "192.0.2.2:14000")
	awaitPort(t, "192.0.2.2:15000")
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(newBrowser(t, nil).open("GET", "https://192.0.2.2:15000/roots/0", "")))
	return roots
}

// A browser keeps cookies.
type browser struct {
	t      *testing.T
	client http.Client
}

// newBrowser returns one that trusts these roots. With nil, its user clicks the warning away.
func newBrowser(t *testing.T, roots *x509.CertPool) *browser {
	return &browser{t, http.Client{Jar: must(cookiejar.New(nil)), Timeout: 2 * time.Minute, Transport: &http.Transport{
		TLSClientConfig:   &tls.Config{RootCAs: roots, InsecureSkipVerify: roots == nil},
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, strings.Replace(address, "mx.example.test", "192.0.2.1", 1))
		},
	}}}
}

// open returns a page, which must have the status 200. The content is JSON or empty.
func (b *browser) open(method, url, content string) string {
	b.t.Helper()
	request := must(http.NewRequest(method, url, strings.NewReader(content)))
	if content != "" {
		request.Header.Set("Content-Type", "application/json")
	}
	response, err := b.client.Do(request)
	if err != nil {
		b.t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		b.t.Fatalf("%s: %s, %v\n%s", url, response.Status, err, body)
	}
	return string(body)
}

func (b *browser) read(url string, answer any) {
	b.t.Helper()
	if body := b.open("GET", url, ""); json.Unmarshal([]byte(body), answer) != nil {
		b.t.Fatalf("%s: %s", url, body)
	}
}
