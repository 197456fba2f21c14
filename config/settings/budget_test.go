package settings

import (
	"errors"
	"fmt"
	"testing"

	"sluice/policy"
)

func TestTenantsListsHaveABudget(t *testing.T) {
	b := Open(Config{})
	in, err := policy.New(policy.Settings{Tenants: []policy.Tenant{
		{Name: "firm", Domains: []string{"firm.test", "shop.test"}}, {Name: "school", Domains: []string{"school.test"}},
	}})
	if err != nil {
		t.Fatal(err)
	}
	b.inForce.Store(in)
	put := func(owner string, n int, value string, operator bool) error {
		var changes []Change
		for i := range n {
			changes = append(changes, Change{Owner: owner, Kind: Block, Name: fmt.Sprintf("n%d.test", i), Value: value})
		}
		return b.Put(t.Context(), Author{Name: "it", IsOperator: operator}, changes...)
	}
	b.memory.addSize("shop.test", maxTenantOctets-100_000)
	mailboxes := 0
	for ; mailboxes < 10 && err == nil; mailboxes++ {
		err = put(fmt.Sprintf("u%d@firm.test", mailboxes), 1000, yes, false)
	}
	if _, is := errors.AsType[*Invalid](err); !is || mailboxes == 1 {
		t.Fatalf("mailbox %d: %v", mailboxes, err)
	}
	if put("tenant:firm", 2000, yes, false) == nil {
		t.Error("the tenant's own list has more room")
	}
	for what, err := range map[string]error{
		"an operator":    put("a@firm.test", 2000, yes, true),
		"a few entries":  put("b@firm.test", fewEntries, yes, false),
		"a removal":      put("u0@firm.test", 1000, "", false),
		"another tenant": put("tenant:school", 2000, yes, false),
	} {
		if err != nil {
			t.Errorf("%s: %v", what, err)
		}
	}
}
