package origin

import (
	"slices"
	"testing"
	"time"

	"sluice/cluster/store"
	"sluice/cluster/store/sealed"
	"sluice/fingerprint"
	"sluice/test/released"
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

// With the message that the release has stored, a pod answers as the release did.
func TestReleasedCopiesAreFound(t *testing.T) {
	readCall := func(name string) []byte { return []byte(released.Eighth.Read(t, "calls/"+name)) }
	var theirs, ours recalled
	if !decode(readCall("55-answer"), &theirs) || len(theirs.Copies) != 1 || !theirs.Copies[0].Text {
		t.Fatalf("the release's answer gives %+v", theirs)
	}
	released.Eighth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		time.Sleep(time.Hour) // these samples were made apart from the others
		objects := sealed.Objects{Stores: store.NewSet(released.Parts.Store(t)), Keys: released.Keys()}
		m := New(beside{}, &Archive{Objects: objects, Keep: 24 * time.Hour})
		o, err := m.Find(t.Context(), theirs.Copies[0].ID)
		if err != nil || len(o.Whole) == 0 {
			t.Fatalf("got %+v, %v", o, err)
		}
		m.inherit([]Origin{o})
		if !decode(m.answerCopies(t.Context(), readCall("55-call")), &ours) || !slices.Equal(ours.Copies, theirs.Copies) {
			t.Errorf("got the copies %+v, want %+v", ours.Copies, theirs.Copies)
		}
		if got, want := m.answerMany(t.Context(), readCall("53-call")), readCall("53-answer"); !slices.Equal(got, want) {
			t.Errorf("got the answer %q, want %q", got, want)
		}
	})
}

// The release asks for links to parcel.test, which its stored lure has.
func TestReleasedSearchForALinkIsAnswered(t *testing.T) {
	released.Ninth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		readCall := func(name string) []byte { return []byte(released.Ninth.Read(t, "calls/"+name)) }
		objects := sealed.Objects{Stores: store.NewSet(released.Ninth.Store(t)), Keys: released.Keys()}
		m := New(beside{}, &Archive{Objects: objects, Keep: 24 * time.Hour})
		o, err := m.Find(t.Context(), "7RZN77S0JJZ2Z.1")
		if err != nil {
			t.Fatal(err)
		}
		m.inherit([]Origin{o})
		var theirs, ours recalled
		if !decode(readCall("55-answer"), &theirs) || len(theirs.Copies) != 1 || theirs.Copies[0].Links == 0 {
			t.Fatalf("the release's answer gives %+v", theirs)
		}
		if !decode(m.answerCopies(t.Context(), readCall("55-call")), &ours) || !slices.Equal(ours.Copies, theirs.Copies) {
			t.Errorf("got the copies %+v, want %+v", ours.Copies, theirs.Copies)
		}
	})
}
