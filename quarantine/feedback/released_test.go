package feedback

import (
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/numbering"
	"sluice/test/released"
)

func TestReleasedNoticeIsRemembered(t *testing.T) {
	memory := cluster.New(cluster.Config{})
	for key, value := range released.Ninth.Registers(t, numbering.FeedbackRegister) {
		memory.Put(numbering.FeedbackRegister, key, value, life)
	}
	s := &Sender{Pods: memory, Keys: released.Keys()}
	want := progress{Told: 0x66418c441e969, Next: 0x66419302455d0, Heard: 0x66418c441e969}
	var got progress
	if err := s.read(t.Context(), s.keyOf(readerPurpose, "ops@school.test"), &got); got != want || err != nil {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}

// The tenant was told of an outage, its end, and a second outage. The notice of that one's end was deferred.
func TestReleasedOutageIsRemembered(t *testing.T) {
	memory := cluster.New(cluster.Config{})
	for key, value := range released.Tenth.Registers(t, numbering.FeedbackRegister) {
		memory.Put(numbering.FeedbackRegister, key, value, life)
	}
	s := &Sender{Pods: memory, Keys: released.Keys()}
	at := func(hour, minute, second int) int64 {
		return time.Date(2026, 6, 8, hour, minute, second, 0, time.UTC).UnixMicro()
	}
	want := outage{
		Since: at(9, 45, 30), ToldDown: true, Next: at(10, 50, 30),
		Sent: [mostOutageNotices]int64{at(9, 41, 0), at(9, 20, 30), at(9, 10, 30)},
	}
	var got outage
	if err := s.read(t.Context(), s.keyOf(outagePurpose, "shop"), &got); got != want || err != nil {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}
