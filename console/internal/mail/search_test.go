package mail

import (
	"testing"
	"time"

	"sluice/policy"
	"sluice/tracking"
	"sluice/tracking/mailquery"
)

func TestMailOfBothReadingsCountsOnce(t *testing.T) {
	const address = "Tom@school.test"
	now := midday.Add(-time.Hour) // it remembers nothing from before it began
	ring := tracking.New(tracking.Config{Memory: 4 << 20, Now: func() time.Time { return now }})
	now = midday
	held := arrived(3, 11)
	held.Verdict, held.Code, held.Subject, held.Hold = "held", 451, address, policy.HoldKey(held.From, address)
	for _, o := range []*tracking.Outcome{held, arrived(2, 0), arrived(1, 0)} {
		ring.Add(o)
	}
	s := search{mail: tracking.NewLog(ring, nil, nil), base: tracking.Query{Owners: []string{address}, Count: true}, text: mailquery.Read(address, midday), subject: mailquery.ReadSubject(address)}
	if found, err := s.run(t.Context(), s.choose(t.Context()), s.base); err != nil || len(found.Mail) != 3 || found.Counts[tracking.Held] != 1 {
		t.Error(len(found.Mail), found.Counts, err)
	}
}
