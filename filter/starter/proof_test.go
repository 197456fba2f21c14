package starter

import (
	"context"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/filter/headers"
	"sluice/filter/links"
	"sluice/filter/sender"
	"sluice/mail/wire"
)

// A prover stands for package auth, where one domain signs mail from hello@notely.test, whose policy is reject.
type prover struct {
	placer
	signer string
}

func (p prover) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	p.channel = ch
	return p
}

func (p prover) Finish(context.Context) error {
	from := sender.Sender{Outside: true, Author: "hello@notely.test", Name: p.signer}
	filter.Identities.Publish(p.channel, filter.Identity{Method: "dkim", Domain: p.signer, Authenticates: p.signer != ""})
	if p.signer != "notely.test" {
		from.Name, from.Other = "", p.signer
		filter.Identities.Publish(p.channel, filter.Identity{Method: "dmarc", Result: "fail", Policy: "reject"})
	}
	sender.Found.Publish(p.channel, from)
	sender.Placed.Publish(p.channel, sender.Placing{Sender: from})
	return nil
}

func scoreNotice(t *testing.T, signer, path string, hosts ...string) map[string]float64 {
	chain, err := filter.New(filter.Entry{Module: filter.Content{}}, filter.Entry{Module: headers.Module{Authenticates: true}},
		filter.Entry{Module: links.Module{Authenticates: true}}, Module{}.Entry(), filter.Entry{Module: prover{signer: signer}})
	if err != nil {
		t.Fatal(err)
	}
	from, err := wire.ParsePath(path)
	if err != nil {
		t.Fatal(err)
	}
	message := "From: Notely <hello@notely.test>\nTo: bob@y.test\nSubject: Confirm your email address\n" +
		"Content-Type: multipart/alternative; boundary=b\n\n--b\nContent-Type: text/html\n\n" +
		"Please confirm your email address by clicking the button below. We need it to send you important information about your account."
	for _, host := range hosts {
		message += ` <a href="https://` + host + `/a">Confirm</a>`
	}
	visit := chain.Visit()
	defer visit.Close()
	run := visit.Begin(t.Context(), filter.Envelope{From: from})
	defer run.Close()
	run.Open(nil)
	run.Write([]byte(strings.ReplaceAll(message+"\n--b--\n", "\n", "\r\n")))
	points := map[string]float64{}
	for _, f := range run.Finish(t.Context()) {
		points[f.Rule] = f.Score
	}
	return points
}

func TestLoneLinkOfAServiceCountsOnce(t *testing.T) {
	mailbox := scoreNotice(t, "notely.test", "hello@notely.test", "click.service.test")
	service := scoreNotice(t, "notely.test", "bounce-17@em.notely.test", "click.service.test")
	if service["links.lone"] == 0 || service["learned.starter"] >= mailbox["learned.starter"] {
		t.Errorf("from a mailbox %v, through a service %v", mailbox, service)
	}
}

func TestForwardedNotice(t *testing.T) {
	const path = "SRS0=a=b=notely.test=hello@forwarder.test"
	direct := scoreNotice(t, "notely.test", path, "notely.test")
	for _, c := range []struct {
		signer, hosts  string
		half, template bool
	}{
		{"forwarder.test", "notely.test", true, true},
		{"forwarder.test", "notely.test lure.test", false, true},
		{"forwarder.test", "lure.test", false, false},
		{"", "notely.test", false, false},
	} {
		got := scoreNotice(t, c.signer, path, strings.Fields(c.hosts)...)
		if got["learned.starter"] == direct["learned.starter"] != c.half || got["headers.lone_page"] == direct["headers.lone_page"] != c.template {
			t.Errorf("%+v: %v; sent directly %v", c, got, direct)
		}
	}
}
