package assemble

import (
	"fmt"

	"sluice/policy/mailaddr"
	"sluice/quarantine/feedback"
)

// checkOutageAddresses checks the tenants' settings outage_address, and makes them canonical.
func (l *Loaded) checkOutageAddresses() {
	for i := range l.Tenants {
		t, path := &l.Tenants[i], fmt.Sprintf("tenants[%d].outage_address", i)
		if t.OutageAddress == "" {
			continue
		}
		address, err := mailaddr.Normal(t.OutageAddress)
		if err != nil {
			l.Errorf(path, "%v", err)
			continue
		}
		t.OutageAddress = address
		if l.Policy == nil { // after other errors
			continue
		}
		if reason := feedback.CheckOutageAddress(l.Policy, t.Name, address); reason != "" {
			l.Warnf(path, "%s", reason)
		}
	}
}
