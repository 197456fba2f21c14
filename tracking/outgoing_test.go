package tracking

import (
	"testing"

	"sluice/policy"
)

// A recipient at another tenant must not learn what the sender was kept from sending.
func TestOutgoingMailIsTheSendersTenants(t *testing.T) {
	o := full()
	o.Tenant, o.Route, o.To = "school", policy.OutgoingRoute, []Recipient{{Address: "bob@club.test", Code: 250}}
	for owner, sees := range map[string]bool{"tenant:school": true, "tenant:club": false, "club.test": false, "bob@club.test": false} {
		if got, _ := one(Config{}, o).Get(t.Context(), o.ID, owner); (got != nil) != sees {
			t.Errorf("%s sees %+v", owner, got)
		}
	}
}
