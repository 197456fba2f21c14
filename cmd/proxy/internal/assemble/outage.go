package assemble

import (
	"fmt"

	"sluice/internal/mail/mailaddr"
	"sluice/internal/problem/feedback"
)

// checkOutageAddresses checks the tenants' settings outage_address.
func (l *Loaded) checkOutageAddresses() {
	for i := range l.Tenants {
		t, path := &l.Tenants[i], fmt.Sprintf("tenants[%d].outage_address", i)
		if t.OutageAddress == "" {
			continue
		}
		if _, err := mailaddr.Normal(t.OutageAddress); err != nil {
			l.Errorf(path, "%v", err)
		} else if l.Policy != nil { // nil after other errors
			if reason := feedback.CheckOutageAddress(l.Policy, t.Name, t.OutageAddress); reason != "" {
				l.Warnf(path, "%s", reason)
			}
		}
	}
}
