package maillog

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"sluice/mail/wire"
	"sluice/stream"
	"sluice/tracking"
)

func TestTenantSeesOnlyItsRecipients(t *testing.T) {
	ann := func(code int) stream.RecordRecipient {
		return stream.RecordRecipient{To: wire.PathOf("ann", "school.test"), Tenant: "school", Code: code}
	}
	boss := func(code int) stream.RecordRecipient {
		return stream.RecordRecipient{To: wire.PathOf("boss", "main.test"), Code: code}
	}
	type recipients = []stream.RecordRecipient
	const unknown = "550 5.1.1 <boss@main.test> unknown"
	for name, rec := range map[string]stream.Record{
		"the tenant is first":     {Tenant: "school", Route: "school", Recipients: recipients{ann(250), boss(452)}},
		"the tenant is second":    {Route: "main", Recipients: recipients{boss(250), ann(452)}},
		"no server was asked":     {Recipients: recipients{boss(550), ann(550)}},
		"the main server refuses": {Route: "main", Reply: unknown, Recipients: recipients{ann(550), boss(550)}},
		"both refuse, in a group": {Tenant: "school", Route: "school", Reply: unknown, Recipients: recipients{boss(550), ann(550), boss(550)}},
	} {
		rec.ID, rec.Time = testRecord(t).ID, testRecord(t).Time
		ring := tracking.New(tracking.Config{
			Now:      func() time.Time { return rec.Time },
			TenureOf: func(owner string) *tracking.Tenure { return map[string]*tracking.Tenure{"boss@main.test": {}}[owner] },
		})
		NewTracker(ring, false).Record(&rec)
		log := tracking.NewLog(ring, nil, nil)
		for _, c := range []struct{ owner, tenant, hidden string }{{"tenant:school", "school", "main"}, {"boss@main.test", "", "school"}} {
			if o, _ := log.Get(t.Context(), rec.ID, c.owner); o == nil || o.Tenant != c.tenant || strings.Contains(fmt.Sprint(o), c.hidden) {
				t.Errorf("%s: %s sees %v", name, c.owner, o)
			}
		}
		for owner, want := range map[string]int{"tenant:school": 0, "tenant:": 1} {
			found, err := log.Search(t.Context(), tracking.Query{Owners: []string{owner}, Rcpt: "boss@main.test"})
			if err != nil || len(found.Mail) != want {
				t.Errorf("%s: %s finds %d messages, want %d: %v", name, owner, len(found.Mail), want, err)
			}
		}
	}
}
