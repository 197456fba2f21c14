package origin

import (
	"testing"
	"time"

	"sluice/fingerprint"
	"sluice/internal/store/sealed"
	"sluice/internal/testkit/released"
	"sluice/store"
)

func TestReleasedOriginsAreFound(t *testing.T) {
	released.Fifth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		objects := sealed.Objects{Stores: store.NewSet(released.Fifth.Store(t)), Keys: released.Keys()}
		o, err := New(beside{}, &Archive{Objects: objects, Keep: 7 * 24 * time.Hour}).Find(t.Context(), "56A4QRDJMASVW.1")
		if err != nil || o.Name != "partner.test" || o.Author != "bulk@partner.test" || o.Text != 0x24c628b3a85399e6 {
			t.Fatalf("got %+v, %v", o, err)
		}
		if s, err := fingerprint.ParseSketch(o.Sketch); err != nil || s.ID() != o.Text {
			t.Errorf("got the sketch %+v, %v", s, err)
		}
	})
}

// The release hands one message over, and then asks about it and another.
func TestReleasedOriginsAreTakenOver(t *testing.T) {
	m := New(beside{}, nil)
	m.answerMany(t.Context(), []byte(released.Fifth.Read(t, "calls/53-call-handed")))
	if o, err := m.Find(t.Context(), "0QJNYZR2NTSVX.1"); err != nil || o.Name != "shop.test" || o.Text != 7 {
		t.Errorf("got %+v, %v", o, err)
	}
	if got, want := m.answerMany(t.Context(), []byte(released.Fifth.Read(t, "calls/53-call"))), released.Fifth.Read(t, "calls/53-answer"); string(got) != want {
		t.Errorf("got the answer %q, want %q", got, want)
	}
}
