package problem

import (
	"fmt"
	"net/url"
	"time"
)

// Counts say what has become of the incoming messages that Sluice did not stop. No rule is needed to read them. A message
// whose recipients fared differently counts once for each outcome.
type Counts struct {
	Delivered int `json:"delivered"`
	Refused   int `json:"refused"` // by the recipient's server
	Waiting   int `json:"waiting"` // deferred or spooled, and not delivered or refused since
}

// Plus returns the sum of two counts.
func (c Counts) Plus(more Counts) Counts {
	return Counts{c.Delivered + more.Delivered, c.Refused + more.Refused, c.Waiting + more.Waiting}
}

// IsMostRefused reports whether the server has refused more than half of the messages.
func (c Counts) IsMostRefused() bool { return c.Refused > c.Delivered+c.Waiting }

// A Count is one of Counts, with the path of the page that lists its mail.
type Count struct {
	Messages    int
	Words, Path string
}

func (c Count) String() string { return fmt.Sprint(c.Messages, " ", c.Words) }

// List returns the counts in the order in which people read them. tenant may be "" for all.
func (c Counts) List(tenant string) []Count {
	link := func(n int, words, verdicts string) Count {
		fields := url.Values{"since": {"1h"}, "verdict": {verdicts}}
		if tenant != "" {
			fields.Set("tenant", tenant)
		}
		return Count{n, words, "/mail?" + fields.Encode()}
	}
	return []Count{
		link(c.Delivered, "delivered", "delivered,diverted"),
		link(c.Refused, "refused by your server", "refused_by_server"),
		link(c.Waiting, "waiting", "deferred,deferred_by_server,spooled"),
	}
}

// An Hour has the counts of a site for the last hour.
type Hour struct {
	Counts
	Reply      string            `json:"reply,omitempty"`      // the commonest refusal
	Since      time.Time         `json:"since,omitzero"`       // when a pod began to count, if that was within the hour
	Incomplete bool              `json:"incomplete,omitempty"` // a pod has given no counts
	Tenants    map[string]Counts `json:"-"`
	IsRefusing bool              `json:"-"` // no delivery has followed the last refusal
}

// Caveat says why the counts may be too low, or is "".
func (h Hour) Caveat(now time.Time) string {
	switch {
	case h.Incomplete:
		return "The counts of a pod are missing."
	case !h.Since.IsZero():
		return "Counted since " + Clock(h.Since, now) + "."
	}
	return ""
}
