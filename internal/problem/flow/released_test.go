package flow

import (
	"testing"

	"sluice/internal/testkit/released"
)

func TestReleasedTimesOfDeliveryAreExchanged(t *testing.T) {
	var asked []place
	released.Sixth.ReadJSON(t, "calls/58-call", &asked)
	w, want := New(nil), released.Sixth.Read(t, "calls/58-answer")
	w.places[place{}] = new(history)
	w.takeAnswer(asked, []byte(want))
	if got := w.Answer([]byte(released.Sixth.Read(t, "calls/58-call"))); string(got) != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
