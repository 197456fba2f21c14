package flow

import (
	"context"
	"iter"
	"testing"

	"sluice/cluster"
	"sluice/internal/testkit/released"
)

// olderPod answers every call alike.
type olderPod struct {
	Pods
	answer string
}

func (p olderPod) Call(context.Context, byte, []byte, ...string) iter.Seq2[cluster.Member, []byte] {
	return func(yield func(cluster.Member, []byte) bool) { yield(cluster.Member{}, []byte(p.answer)) }
}

func TestReleasedTimesOfDeliveryAreExchanged(t *testing.T) {
	var asked []place
	released.Sixth.ReadJSON(t, "calls/58-call", &asked)
	want := released.Sixth.Read(t, "calls/58-answer")
	w := New(Config{Pods: olderPod{answer: want}})
	w.askPods(t.Context(), asked)
	if got := w.Answer([]byte(released.Sixth.Read(t, "calls/58-call"))); string(got) != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
