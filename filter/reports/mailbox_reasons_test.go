package reports

import (
	"slices"
	"strings"
	"testing"

	"sluice/cluster"
)

var annsAddresses = []string{"ann@y.test", "ann.lee@y.test", "lee@z.test"}

// annsNames know the aliases of one mailbox.
type annsNames struct{ domainNames }

func (n annsNames) Mailbox(address string) string { return n.Addresses(address)[0] }

func (annsNames) Addresses(address string) []string {
	if slices.Contains(annsAddresses, address) {
		return annsAddresses
	}
	return []string{address}
}

func TestMailedReportCountsForAliasesOrSaysWhyNot(t *testing.T) {
	clock := noon()
	d := newDesk(t, cluster.New(cluster.Config{}), clock)
	d.records.Names = annsNames{}
	sketch := d.message(1)
	octets, _ := sketch.AppendBinary(nil)
	to := func(address string) string {
		return d.receipts.seal("abc.1", receipt{Tenant: "y.test", Sketch: octets}, []string{address})
	}
	for _, c := range []struct {
		by       string
		receipts []string
		days     int
		want     string
	}{
		{"ann@y.test", []string{to("Ann.Lee+shop@y.test")}, 0, "Thank you"},
		{"ann.lee@y.test", []string{to("ann@y.test")}, 0, "Thank you"},
		{"lee@z.test", []string{"", to("ann.lee@y.test"), ""}, 0, "Thank you"},
		{"bea@y.test", []string{to("ann.lee@y.test")}, 0, "another person"},
		{"ann@y.test", []string{to("sales@y.test")}, 0, "a group"},
		{"ann@y.test", []string{""}, 0, "large"},
		{"ann@y.test", []string{to("ann@y.test")[:76]}, 0, "damaged"},
		{"ann@y.test", []string{to("ann@y.test")}, 31, "more than 30 days"},
	} {
		clock.Time = noon().AddDate(0, 0, c.days)
		m := d.Mailbox(&Addresses{}, Reporter{From: path(t, c.by), Trusted: true})
		m.letter = new(letter)
		for _, value := range c.receipts {
			m.letter.found = append(m.letter.found, &forwarded{id: "abc.1", receipt: value})
		}
		reply := m.report(t.Context(), false)
		if !strings.Contains(reply.Text, c.want) || strings.Contains(reply.Text, "console") != (reply.Code == 550) {
			t.Errorf("by %s: %s; want %s", c.by, reply.Text, c.want)
		}
		if votes := len(d.votes[sketch.ID()]); votes != 1 {
			t.Errorf("by %s: one person has %d votes", c.by, votes)
		}
	}
}
