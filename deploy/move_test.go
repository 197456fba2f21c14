package main

import (
	"cmp"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/smtp"
	"net/textproto"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// Hosts that are in use get the same messages before setup, after it, with protection on, and after the way back.
func TestMove(t *testing.T) {
	t.Parallel()
	t.Run("postfix", func(t *testing.T) { runIsolated(t, movePostfixHosts) })
	t.Run("exim", func(t *testing.T) { runIsolated(t, moveEximHosts) })
}

// A fate is what becomes of a probe.
type fate string

const (
	inMailbox fate = "in a mailbox"
	atFar     fate = "at far.test's server"
	waits     fate = "deferred"
	bounces   fate = "rejected"
)

// A probe is a message to port 25. What it leaves empty is as in a stranger's letter to Ann.
type probe struct {
	to, helo string
	from     string // the header field
	client   string // its IP address
	swaks    string // options with which a program on the host sends it instead
	isClear  bool   // no STARTTLS

	alone     fate // without Sluice
	behind    fate // in shadow mode; "": the same
	protected fate // with protection on; "": as in shadow mode

	inPlan, inStatus string // how these name mail that arrived without Sluice, and no longer does
}

// A hostKind is a row of TestMove.
type hostKind struct {
	name    string
	prepare string        // commands that make the host one of this kind
	flags   string        // of setup
	probes  []probe       // beside a stranger's attempt to relay
	says    []string      // in what setup prints
	refuses bool          // setup starts nothing
	then    func(*debian) // in shadow mode
	last    func(*debian) // with protection on
}

// A mailServer has the steps that differ between Postfix and Exim.
type mailServer struct {
	reset, restart string // commands before and after those of a row
	// move follows the manual, and returns what setup has printed, if it was used.
	move   func(*debian, hostKind) (string, error)
	goBack func(*debian)
}

// moveHosts plays each row on a host that runs, and has the package.
func moveHosts(d *debian, server mailServer, kinds []hostKind) {
	for _, kind := range kinds {
		d.t.Log(kind.name)
		d.run("umask 022\n" + server.reset + "\n" + kind.prepare + "\n" + server.restart)
		sendAll := func(when string, want func(probe) fate) {
			awaitPort(d.t, "192.0.2.1:25")
			for _, p := range kind.probes {
				if got, reply := d.sendProbe(p); got != want(p) {
					d.t.Errorf("%s, %s: %+v is %s: %s", kind.name, when, p, got, reply)
				}
			}
			if got, _ := d.sendProbe(probe{to: "kim@far.test"}); got != waits && got != bounces {
				d.t.Errorf("%s, %s: the host is an open relay", kind.name, when)
			}
		}
		alone := func(p probe) fate { return p.alone }
		sendAll("before setup", alone)
		printed, err := server.move(d, kind)
		if (err != nil) != kind.refuses || slices.ContainsFunc(kind.says, func(words string) bool { return !strings.Contains(printed, words) }) {
			d.t.Errorf("%s: want %q, got %v:\n%s", kind.name, kind.says, err, printed)
		}
		if err == nil {
			sendAll("after setup", func(p probe) fate { return cmp.Or(p.behind, p.alone) })
			if kind.then != nil {
				kind.then(d)
			}
			d.run(readManual(d.t).protect)
			sendAll("with protection on", func(p probe) fate { return cmp.Or(p.protected, p.behind, p.alone) })
			d.wantRefusalsNamed(kind.probes, printed)
			if kind.last != nil {
				kind.last(d)
			}
		}
		server.goBack(d)
		d.run("rm -rf /etc/sluice/{sluice.yaml,setup.txt} /etc/systemd/system/sluice.*.d /run/sluice-setup.json /tmp/sluice-relay-*; systemctl reset-failed")
		sendAll("after the way back", alone)
	}
}

// wantRefusalsNamed sees that both the plan and the status name the mail that Sluice keeps from arriving.
func (d *debian) wantRefusalsNamed(probes []probe, plan string) {
	d.t.Helper()
	changes := regexp.MustCompile(`What will change for mail:\n(.+\n)+`).FindString(plan)
	for _, p := range probes {
		if p.inStatus == "" {
			continue
		}
		if plan != "" && (p.inPlan == "" || !strings.Contains(changes, p.inPlan)) {
			d.t.Errorf("%+v waits without a warning:\n%s", p, plan)
		}
		await(d.t, p.inStatus+" in the status", func() bool {
			status, _ := d.try("sluice status", "") // it fails for any warning
			return strings.Contains(status, p.inStatus)
		})
	}
}

// sendProbe makes one attempt. It follows a message that is accepted to where it arrives.
func (d *debian) sendProbe(p probe) (got fate, reply string) {
	d.t.Helper()
	mark := rand.Text()
	p.to = cmp.Or(p.to, "ann@example.test")
	if p.swaks != "" {
		out, err := d.try(fmt.Sprintf("swaks --from ann@example.test --to %s --body %s %s", p.to, mark, p.swaks), "")
		if _, reply, _ = strings.Cut(out, "<** "); err != nil && reply == "" {
			d.t.Fatalf("%+v: %v\n%s", p, err, out)
		}
	} else if err := p.sendFromOutside(mark); err != nil {
		if _, isReply := errors.AsType[*textproto.Error](err); !isReply {
			d.t.Fatalf("%+v: %v", p, err)
		}
		reply = err.Error()
	}
	if reply != "" {
		return map[byte]fate{'4': waits, '5': bounces}[reply[0]], reply
	}
	await(d.t, fmt.Sprintf("the delivery of %+v", p), func() bool {
		for folder, f := range map[string]fate{hostRoot + "/home": inMailbox, hostRoot + "/var/mail": inMailbox, farMail: atFar} {
			if len(findFiles(folder, mark)) > 0 {
				got = f
			}
		}
		return got != ""
	})
	return got, "250"
}

func (p probe) sendFromOutside(mark string) error {
	from, to := net.ParseIP(cmp.Or(p.client, "198.18.1.1")), "192.0.2.1:25"
	if from.To4() == nil {
		to = "[2001:db8::1]:25"
	}
	conn, err := (&net.Dialer{LocalAddr: &net.TCPAddr{IP: from}}).Dial("tcp", to)
	if err != nil {
		return err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(2 * time.Minute)) // it only ends a test that hangs
	c, err := smtp.NewClient(conn, "mx.example.test")
	if err != nil {
		return err
	}
	defer c.Quit()
	if err := c.Hello(cmp.Or(p.helo, "mx.sender1.test")); err != nil {
		return err
	}
	if isOffered, _ := c.Extension("STARTTLS"); isOffered && !p.isClear {
		if err := c.StartTLS(&tls.Config{InsecureSkipVerify: true}); err != nil {
			return err
		}
	}
	if err := c.Mail("pat@sender1.test"); err != nil {
		return err
	}
	if err := c.Rcpt(p.to); err != nil {
		return err
	}
	text, err := c.Data()
	if err != nil {
		return err
	}
	fmt.Fprintf(text, "From: %s\nTo: %s\nDate: %s\nMessage-ID: <%s@sender1.test>\nSubject: Minutes\n\n%s\n",
		cmp.Or(p.from, "pat@sender1.test"), p.to, time.Now().Format(time.RFC1123Z), mark, harmless)
	return text.Close()
}
