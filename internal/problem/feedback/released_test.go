package feedback

import (
	"testing"

	"sluice/cluster"
	"sluice/internal/cluster/numbering"
	"sluice/internal/testkit/released"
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
