package stream

import (
	"maps"
	"strconv"
	"testing"

	"github.com/VictoriaMetrics/metrics"

	"sluice/stream/wire"
)

func TestEarlierCountersCount(t *testing.T) {
	want := map[string]uint64{
		"sluice_detours_remembered_total": retryNotes + 2,
		"sluice_detours_evicted_total":    2,
		"sluice_detours_refused_total":    3,
		"sluice_guard_refused_total":      4,
	}
	got := map[string]uint64{}
	for name := range want {
		got[name] = metrics.GetOrCreateCounter(name).Get()
	}
	s, _ := newNotes()
	s.detours.mostOfNet, s.replies.mostOfNet = 1, 1
	subject := func(i int) Subject { return Subject{byte(i), byte(i >> 8)} }
	for i := range retryNotes + 2 {
		s.detours.remember(subject(i), strconv.Itoa(i), detour{})
	}
	for i := range 3 {
		s.detours.remember(subject(i), "5", detour{})
	}
	for i := range 5 {
		s.replies.remember(subject(i), "net", wire.Reply{})
	}
	for name, before := range got {
		got[name] = metrics.GetOrCreateCounter(name).Get() - before
	}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
