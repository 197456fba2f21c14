package mailboxes

import (
	"fmt"
	"testing"
)

func TestTrailOfAReading(t *testing.T) {
	list := List{Index: &Index{}, Tenant: "school", Owns: func(string) bool { return true }}
	var reading []Mailbox
	for i := range 25 {
		reading = append(reading, Mailbox{Address: fmt.Sprint(i, "@school.test"), Role: "helpdesk"})
	}
	plan, err := list.Follow(append(reading, Mailbox{Address: "ann@school.test"}), false)
	if err != nil {
		t.Fatal(err)
	}
	all := plan.CountChanges()
	if len(all) != 26 || all[0].Entries != 26 || all[0].Name != "26 added, 0 changed, 0 removed" || all[1].Name != "0@school.test" || all[1].After != "helpdesk" {
		t.Errorf("the lines are %v", all)
	}
	if byHand := plan.ListChanges(); len(byHand) != 2 || byHand[1].Entries != 25 {
		t.Errorf("by hand they are %v", byHand)
	}
}
