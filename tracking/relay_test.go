package tracking

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/policy"
)

func TestOutgoingEntry(t *testing.T) {
	o := Outcome{
		ID: "4F4HGT0NQ0Y68.1", Session: "4F4HGT0NQ0Y68", Time: time.UnixMilli(5), Tenant: "school", Route: policy.OutgoingRoute,
		From: "ann@x.test", Author: "ann@x.test", Verdict: "delivered", Relay: Relay{Client: "office", OwnSender: true, Signed: true},
		Findings: slices.Repeat([]Finding{{Module: "links", Rule: "links.plain", Score: 1}}, maxFindings),
	}
	for i := range maxRecipients { // the largest entry must fit into a segment
		o.To = append(o.To, Recipient{Address: fmt.Sprintf("%0500d@far.test", i), Code: 250, Reply: fmt.Sprintf("%0*d", maxReply, i), TLS: "encrypted"})
	}
	incoming := Outcome{ID: "4F4HGT0NQ0Y68.2", Time: o.Time, To: []Recipient{{Address: "ann@x.test"}}}
	var e encoder
	e.begin(segmentSize, 0)
	if !e.add(&o) || !e.add(&incoming) {
		t.Fatal("no room")
	}
	r := newDecoder(&e.segment)
	var got []Outcome
	for entry := range e.segment.entries() {
		if !r.read(entry) {
			t.Fatal("damaged")
		}
		got = append(got, r.outcome())
	}
	if !reflect.DeepEqual(got[0], o) || got[1].Relay != (Relay{}) || got[1].To[0].Reply != "" {
		t.Errorf("%.600s", fmt.Sprint(got[0].Relay, got[0].Findings, got[1]))
	}
}

func TestSenderSeesOnlyHerOwnOutgoingMail(t *testing.T) {
	for owner, sees := range map[string]bool{"ann@x.test": true, "x.test": true, "bea@x.test": false, "fred@y.test": false, "tenant:firm": false} {
		m, err := newMatcher(&Query{Owners: []string{owner}}, nil)
		if err != nil {
			t.Fatal(err)
		}
		o := Outcome{Tenant: "school", Route: policy.OutgoingRoute, From: "ann+a@x.test", Author: "bea@x.test", To: []Recipient{{Address: "fred@y.test"}}}
		claimed := m.admit(&o)
		if o.Relay.OwnSender = true; claimed || m.admit(&o) != sees {
			t.Errorf("%s: sees it %t, and with a claimed reverse-path %t", owner, !sees, claimed)
		}
	}
	if !strings.Contains(Explain("smtp.relay_client").Why, "not allowed") {
		t.Error("a relay rule has the words of smtp.")
	}
}
