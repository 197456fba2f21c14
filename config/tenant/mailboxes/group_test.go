package mailboxes

import (
	"fmt"
	"testing"

	"sluice/policy"
)

func TestDoubtedReadingChangesNoMembership(t *testing.T) {
	l := List{Index: &Index{}, Tenant: "school", Owns: func(string) bool { return true }}
	follow := func(n int, group string) {
		var reading []Mailbox
		for i := range n {
			reading = append(reading, Mailbox{Address: fmt.Sprint(i, "@y.test"), Group: group})
		}
		plan, err := l.Follow(reading, false)
		if err != nil {
			t.Fatal(err)
		}
		l.Index.Update(func(u Update) {
			for _, c := range plan.Changes {
				c.Entry = ParseEntry(c.Entry.Value()).WithGroupValue(c.Entry.GroupValue()) // as it is stored
				u.Set(c)
			}
		})
	}
	want := func(group string) {
		t.Helper()
		for _, local := range []string{"0", "49"} {
			if _, got := l.Index.GroupsOf("school", policy.Mailbox{Local: local, Domain: "y.test"}); got != group {
				t.Errorf("%s is in %q, want %q", local, got, group)
			}
		}
	}
	follow(50, "finance")
	follow(5, "staff")
	want("finance")
	follow(50, "")
	want("")
}
