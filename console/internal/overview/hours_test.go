package overview

import (
	"strings"
	"testing"
	"time"
)

func TestListHours(t *testing.T) {
	for _, c := range []struct{ zone, now, want string }{
		{"Asia/Kathmandu", "2026-12-17T00:10:00Z", "02:00 03:00 04:00 05:00 06:00"},
		{"Europe/Berlin", "2026-03-29T02:00:00Z", "00:00 01:00 03:00 04:00 05:00"},
		{"Europe/Berlin", "2026-10-25T01:59:59Z", "00:00 01:00 02:00 02:00 03:00"},
		{"Australia/Lord_Howe", "2026-10-03T16:10:00Z", "00:00 01:00 01:30 03:00 04:00"}, // 02:00 becomes 02:30
	} {
		zone, err := time.LoadLocation(c.zone)
		if err != nil {
			t.Fatal(err)
		}
		now, _ := time.Parse(time.RFC3339, c.now)
		var got []string
		for _, b := range listHours(now.In(zone))[shownHours-4:] {
			got = append(got, b.Format("15:04"))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%v: %v", c, got)
		}
	}
}
