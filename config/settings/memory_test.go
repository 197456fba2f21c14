package settings

import (
	"fmt"
	"testing"
)

func TestOneRecordIsFoundWithoutReadingTheOthers(t *testing.T) {
	const owner = "tenant:school"
	b := Open(Config{})
	changes := []Change{{Owner: owner, Kind: Block, Name: "a.test", Value: yes}, {Owner: owner, Kind: Recipients, Value: "listed"}}
	for i := range 1000 {
		changes = append(changes, Change{Owner: owner, Kind: Helpdesk, Name: fmt.Sprint(i, "@school.test"), Value: yes})
	}
	if err := b.Put(t.Context(), Author{Name: "it"}, changes...); err != nil {
		t.Fatal(err)
	}
	if n := recordsFrom(&b.memory, owner, recipientsNumber).count(); n != 1 {
		t.Errorf("%d records are left to read", n)
	}
	for kind, want := range map[string]int{Allow: 0, Block: 1, Helpdesk: 1000, Recipients: 1, LDAP: 0} {
		if got := len(b.Of(owner, kind)); got != want {
			t.Errorf("%d records of the kind %s, want %d", got, kind, want)
		}
	}
}
