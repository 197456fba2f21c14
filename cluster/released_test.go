package cluster

import (
	"maps"
	"slices"
	"testing"

	"sluice/cluster/journal"
	"sluice/cluster/numbering"
	"sluice/test/released"
)

func TestReleasedFramesOpen(t *testing.T) {
	released.Second.Bubble(t, func(t *testing.T, _ released.Tokens) {
		p := New(Config{Secrets: released.Second.Secrets(t)})
		if err := p.Attach(released.Second.OldProcess(t)); err != nil {
			t.Fatal(err)
		}
		want := Member{Name: "vm-e5b4f278", State: Ready, Version: "(devel)", Config: "220edb3dcab9", Shared: "f44f16aac7a3"}
		if !slices.Contains(p.Members(), want) {
			t.Errorf("the members are %+v, without %+v", p.Members(), want)
		}
		if got := slices.Collect(maps.Values(maps.Collect(p.All(numbering.ListRegister)))); len(got) != 1 || string(got[0]) != "block command.test" {
			t.Errorf("the lists have %q", got)
		}
		if got, want := p.Entries(), (map[string]int{"greylist": 0, "known": 4, "label": 12, "register": 10, "reputation": 6}); !maps.Equal(got, want) {
			t.Errorf("the entries are %v, want %v", got, want)
		}
	})
}

func TestReleasedPacketsOpen(t *testing.T) {
	c := newChannels(0, [][]byte{[]byte(released.ClusterSecret)})
	hello, ok, _ := c.open(released.Second.Read(t, "packet-hello"))
	want := card{state: Ready, reach: 16, version: "(devel)", config: "dbbf2b1b52a9", shared: "f9cdad8db742"}
	if !ok || hello.kind != helloPacket || hello.flags != beatBit || hello.from != "vm-896cfbee" || hello.to != "" || hello.card != want {
		t.Errorf("the hello is %+v: %v", hello, ok)
	}
	piece, ok, _ := c.open(released.Second.Read(t, "packet-piece"))
	if !ok || piece.kind != piecePacket || piece.flags != replyBit || piece.to != hello.from || piece.call != numbering.ProvisionCall || piece.total != 1 || string(piece.data) != "\x01" {
		t.Errorf("the answer is %+v: %v", piece, ok)
	}
}

func TestReleasedJournalOfReportsIsFollowed(t *testing.T) {
	answer := []string{"1", "2"}
	for _, e := range released.Sixth.Entries(t, "redis.txt") {
		if e.Key == journalKey("", numbering.VoteRegister) {
			answer = append(answer, e.Values[1], e.Values[3])
		}
	}
	if _, changes, ok := followJournal(answer, journal.Mark{}); !ok || changes[1].expiry == 0 {
		t.Errorf("got %+v, %t", changes, ok)
	}
}
