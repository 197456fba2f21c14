package main

import (
	"context"
	"fmt"
	"net/netip"
	"regexp"
	"strings"
	"sync"
	"time"

	"sluice/internal/cluster/pace"
)

// An mxKind is a kind of connections to an MX.
type mxKind string

const (
	mxListed  mxKind = "listed"
	mxUnknown mxKind = "unknown"
	mxTLS     mxKind = "tls"
	mxMail    mxKind = "mail"
	mxSlow    mxKind = "slow" // mail, with pauses; only during the day
	mxDay     mxKind = "day"  // the kinds of dayOrder
)

// kindLabels has the kinds that can be measured.
var kindLabels = map[mxKind]string{mxListed: "listed client", mxUnknown: "unknown recipient", mxTLS: "STARTTLS and QUIT",
	mxMail: "message", mxDay: "the day"}

// dayOrder has the kinds of a day in their shares: 60 % listed, 20 % unknown, 15 % mail and 5 % slow mail.
var dayOrder = []mxKind{
	mxListed, mxUnknown, mxListed, mxListed, mxSlow, mxListed, mxUnknown, mxListed, mxListed, mxMail,
	mxListed, mxUnknown, mxListed, mxListed, mxMail, mxListed, mxUnknown, mxListed, mxListed, mxMail,
}

// slowLag is a slow sender's pause before each write: 200 ms, about 2 s for a session.
const slowLag = 200 * time.Millisecond

// play makes count connections. Those of a day begin at a fixed rate, whatever the peer does; others as
// soon as one of the parallel clients is free.
func (m *mxRun) play(ctx context.Context, p *peer, kind mxKind, count int) (mxSample, error) {
	run := m.running[p.name]
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var mu sync.Mutex // guards one
	one := mxSample{Kind: kind, Connections: count, Refused: refusals{}, Listed: refusals{}}
	sendMail := func(n, visit int, lag time.Duration) {
		mail := m.mails[n]
		if m.varied {
			mail.data = mail.addReplyTo(visit)
		}
		mail.domain = fmt.Sprintf("out%d.%s", visit, mail.domain) // a server and a reverse-path that no peer has seen
		took, o := m.bringMail(ctx, dialer{address: run.address, header: proxyHeader(m.mx.addSender(mail.domain)), lag: lag}, mail)
		mu.Lock()
		defer mu.Unlock()
		switch {
		case o.ok():
			if one.Accepted++; lag == 0 {
				one.added = append(one.added, took-m.direct[n])
			}
		case o.code >= 400:
			one.Refused.add(o)
		default:
			cancel(o.failure())
		}
	}
	sendSpam := func(visit int) {
		o := m.bringSpam(ctx, run.address, visit)
		mu.Lock()
		defer mu.Unlock()
		switch {
		case o.ok():
			one.Listed["accepted"]++
		case o.code >= 400:
			one.Listed[fmt.Sprintf("%d at %s %s", o.code, o.stage, repliedRule.FindString(o.text))]++
		default:
			cancel(o.failure())
		}
	}
	var clients sync.WaitGroup
	busy := make(chan struct{}, m.sessions)
	began, mails := time.Now(), 0
	for i := 0; i < count && ctx.Err() == nil; i++ {
		this, release := kind, func() { <-busy }
		if kind == mxDay {
			this, release = dayOrder[i%len(dayOrder)], func() {}
			pace.Sleep(ctx, time.Until(began.Add(time.Duration(float64(i)/m.rate*float64(time.Second)))))
		} else {
			busy <- struct{}{}
		}
		stranger, mail := m.visits, mails%len(m.mails)
		if m.visits++; this == mxMail || this == mxSlow {
			mails++
		}
		clients.Go(func() {
			defer release()
			switch {
			case this == mxMail:
				sendMail(mail, stranger, 0)
			case this == mxSlow:
				sendMail(mail, stranger, slowLag)
			case this == mxListed && p.isSetUp():
				sendSpam(stranger)
			default:
				if err := m.visit(ctx, run.address, this, stranger); err != nil {
					cancel(err)
				}
			}
		})
	}
	var memory int64
	if kind == mxDay {
		memory = run.sumMemory()
	}
	clients.Wait()
	one.Memory = memory
	return one, context.Cause(ctx)
}

func proxyHeader(client string) string { return "PROXY TCP4 " + client + " 127.0.0.1 40000 25\r\n" }

// bringMail sends a message by STARTTLS. It returns the time from connecting to the final reply.
func (m *mxRun) bringMail(ctx context.Context, d dialer, mail sideMail) (time.Duration, outcome) {
	began := time.Now()
	d.tls, d.quickACK = m.mx.clientTLS, true
	c, o := sendSideMail(ctx, d, nil, mail)
	took := time.Since(began)
	if c != nil {
		c.quit()
	}
	return took, o
}

// listedNet has the clients that are on the DNS list.
var listedNet = netip.MustParsePrefix("240.0.0.0/6")

// repliedRule finds the rule in a reply of Sluice.
var repliedRule = regexp.MustCompile(`\[[a-z][\w.-]*\]`)

// makeStranger returns the dialer and the domain of the n-th stranger, who has an address, a network and a domain that no peer has seen.
func makeStranger(address string, kind mxKind, n int) (d dialer, domain string) {
	client := [4]byte{244 + byte(n>>16&3), byte(n >> 8), byte(n), 1 + byte(n>>18)} // reserved addresses, only for PROXY headers
	if kind == mxListed {
		client[0] -= 4
	}
	domain = fmt.Sprintf("stranger%d.test", n)
	return dialer{address: address, header: proxyHeader(netip.AddrFrom4(client).String()), helo: "pc." + domain}, domain
}

// bringSpam makes the connection of the n-th stranger, who is listed and goes as far as the peer lets him.
func (m *mxRun) bringSpam(ctx context.Context, address string, n int) outcome {
	d, domain := makeStranger(address, mxListed, n)
	c, err := d.dial(ctx)
	if err != nil {
		return outcome{stage: stageConnect, err: err}
	}
	defer context.AfterFunc(ctx, func() { c.conn.Close() })()
	defer c.quit()
	return offerSpam(c, domain, n)
}

// offerSpam sends the n-th stranger's message of 4 kB, unless a command before it is refused.
func offerSpam(c *client, domain string, n int) (o outcome) {
	if !c.step(&o, stageMail, "MAIL FROM:<offer@"+domain+">") || o.code != 250 ||
		!c.step(&o, stageRcpt, "RCPT TO:<"+sideRecipient+">") || o.code != 250 || !c.step(&o, stageData, "DATA") || o.code != 354 {
		return o
	}
	c.step(&o, stageEnd, fmt.Sprintf("From: offer@%s\r\nTo: %s\r\nSubject: Offer %d\r\nDate: %s\r\nMessage-ID: <%[3]d@%[1]s>\r\n\r\n%[5]shttps://%[1]s/\r\n.",
		domain, sideRecipient, n, time.Now().Format(time.RFC1123Z), strings.Repeat("Order today, and get the best watches at half of their price.\r\n", 60)))
	return o
}

// visit makes the connection of the n-th stranger. It returns an error unless he is refused for the reason that his kind stands for.
func (m *mxRun) visit(ctx context.Context, address string, kind mxKind, n int) error {
	d, domain := makeStranger(address, kind, n)
	to, reason := fmt.Sprintf("nobody%d@y.test", n), "5.1.1"
	if kind == mxListed {
		to, reason = sideRecipient, listZone
	}
	if kind == mxTLS { // by a known sender, so that it is the cost of TLS and not of look-ups
		mail := m.mails[n%len(m.mails)]
		d.header, d.helo, d.tls, d.quickACK = proxyHeader(mail.client), "mail."+mail.domain, m.mx.clientTLS, true
	}
	c, err := d.dial(ctx)
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { c.conn.Close() })()
	defer c.quit()
	if kind == mxTLS {
		return nil
	}
	return askRefusal(c, domain, to, reason)
}

// askRefusal sends an envelope from domain, and returns an error unless its recipient is refused with reason in the reply.
func askRefusal(c *client, domain, to, reason string) error {
	var o outcome
	if c.step(&o, stageMail, "MAIL FROM:<offer@"+domain+">") && o.code == 250 {
		c.step(&o, stageRcpt, "RCPT TO:<"+to+">")
	}
	if o.stage != stageRcpt || o.code/100 != 5 || !strings.Contains(o.text, reason) {
		return fmt.Errorf("want a refusal with %s at RCPT, got %w", reason, o.failure())
	}
	return nil
}
