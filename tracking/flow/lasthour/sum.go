package lasthour

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"sluice/policy/problem"
)

// A Sum is the counts of some time. Pods exchange it.
type Sum struct {
	Tenants  map[string]problem.Counts `json:",omitempty"`
	Refusals map[string]Refusal        `json:",omitempty"` // by their codes
	Since    time.Time                 `json:",omitzero"`  // see problem.Hour
	// LastDelivery and LastRefusal are in milliseconds since 1970.
	LastDelivery, LastRefusal int64 `json:",omitempty"`
	// Spooled is not exchanged, as each pod sees the whole spool.
	Spooled *Spooled `json:"-"`
}

// Spooled counts the mail in the spool. Tenants lacks the entries that have not been read yet.
type Spooled struct {
	All     int
	Tenants map[string]int
}

// A Refusal counts the replies with the same codes.
type Refusal struct {
	Messages int
	Reply    string
	IsCommon bool `json:",omitempty"` // two messages got Reply. Words that only one got may tell of that message
}

func (s *Sum) addCounts(tenant string, more problem.Counts) {
	if s.Tenants == nil {
		s.Tenants = map[string]problem.Counts{}
	}
	s.Tenants[tenant] = s.Tenants[tenant].Plus(more)
}

func (s *Sum) addRefusal(codes string, more Refusal) {
	if s.Refusals == nil {
		s.Refusals = map[string]Refusal{}
	}
	r := s.Refusals[codes]
	if !r.IsCommon && more.Reply != "" {
		r.Reply, r.IsCommon = more.Reply, more.IsCommon || more.Reply == r.Reply
	}
	r.Messages += more.Messages
	s.Refusals[codes] = r
}

// Add adds the counts of another pod or minute.
func (s *Sum) Add(more Sum) {
	for tenant, counts := range more.Tenants {
		s.addCounts(tenant, counts)
	}
	for codes, r := range more.Refusals {
		s.addRefusal(codes, r)
	}
	s.LastDelivery, s.LastRefusal = max(s.LastDelivery, more.LastDelivery), max(s.LastRefusal, more.LastRefusal)
	s.Spooled = cmp.Or(s.Spooled, more.Spooled)
	if more.Since.After(s.Since) {
		s.Since = more.Since
	}
}

// Hour returns the sum as people get it.
func (s Sum) Hour() problem.Hour {
	h, most := problem.Hour{Since: s.Since, Tenants: s.Tenants, IsRefusing: s.LastRefusal > s.LastDelivery}, 0
	for _, counts := range s.Tenants {
		h.Counts = h.Plus(counts)
	}
	if s.Spooled != nil {
		s.Tenants = maps.Clone(s.Tenants)
		for tenant, n := range s.Spooled.Tenants {
			s.addCounts(tenant, problem.Counts{Waiting: n})
		}
		h.Waiting, h.Tenants = h.Waiting+s.Spooled.All, s.Tenants
	}
	for _, codes := range slices.Sorted(maps.Keys(s.Refusals)) {
		if r := s.Refusals[codes]; r.Messages > most {
			h.Reply, most = codes, r.Messages
			if r.IsCommon {
				h.Reply = r.Reply
			}
		}
	}
	return h
}
