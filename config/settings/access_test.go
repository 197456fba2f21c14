package settings

import (
	"strconv"
	"testing"

	"sluice/test/smtptest"
)

func TestRecordsOfAccessAreBoundedAndTakeNoRoom(t *testing.T) {
	smtptest.Unraced(t, "there is one goroutine")
	const mailbox = "ann@school.test"
	b := Open(Config{})
	put := func(who string, changes ...Change) {
		t.Helper()
		if err := b.Put(t.Context(), Author{Name: who}, changes...); err != nil {
			t.Fatal(err)
		}
	}
	numbered := func(kind, suffix string, n int) (all []Change) {
		for i := range n {
			all = append(all, Change{Owner: mailbox, Kind: kind, Name: "n" + strconv.Itoa(i) + suffix, Value: yes})
		}
		return all
	}
	put("it", numbered(Read, "", maxAccesses)...)
	put(mailbox, numbered(Allow, ".test", maxRecords)...)
	put("ops", Change{Owner: mailbox, Kind: Read, Name: "once", Value: yes})
	for _, c := range numbered(Read, "-later", 2*maxVersions) {
		put("it", c)
	}
	if n := recordsOf(&b.memory, mailbox).accesses(); n != maxAccesses+1+maxVersions {
		t.Errorf("%d records of access", n)
	}
	if r, _ := b.Get(mailbox, Read, moreBy+"ops"); r.Value != "once" || r.Who != "ops" {
		t.Errorf("one reader has crowded out another: %+v", r)
	}
	if r, _ := b.Get(mailbox, Read, moreBy+"it"); r.Value != "n99-later" {
		t.Errorf("the last access is not recorded: %+v", r)
	}
	if b.Put(t.Context(), Author{Name: mailbox}, Change{Owner: mailbox, Kind: Block, Name: "a.test", Value: yes}) == nil {
		t.Error("the limit of other records is gone")
	}
}
