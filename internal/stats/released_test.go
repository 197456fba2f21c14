package stats

import (
	"testing"

	"sluice/internal/testkit/released"
)

// The call has two batches, each with one delivered message.
func TestReleasedBatchesAreTakenOver(t *testing.T) {
	w := newWorld(t, 1)
	p := w.start()
	if got, want := p.takeBatches(t.Context(), []byte(released.Fifth.Read(t, "calls/89-call"))), released.Fifth.Read(t, "calls/89-answer"); string(got) != want {
		t.Errorf("got the answer %q, want %q", got, want)
	}
	p.save("school")
	p.kill()
	w.start().want("school", 3)
}
