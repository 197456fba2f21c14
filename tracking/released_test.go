package tracking

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/cluster/store"
	"sluice/policy"
	"sluice/policy/tally"
	"sluice/test/released"
	"sluice/tracking/retries"
)

func TestReleasedCallErasesSubjects(t *testing.T) {
	l := one(atNoon(), withSubject(1, "Ann's", "ann@school.test"), withSubject(2, "Tom's", "tom@school.test"))
	l.answerErase(t.Context(), []byte(released.Fourth.Read(t, "calls/36-call")))
	if got := subjectsIn(t, l, Query{Owners: everybody}); !slices.Equal(got, []string{"Ann's", ""}) {
		t.Errorf("the subjects are %q", got)
	}
}

// A tenant's search reads only the groups whose names have its key, and what is not grouped yet.
func TestReleasedGroupsAreSearched(t *testing.T) {
	released.Fourth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		folder, err := store.Open(store.Config{URL: "file://" + released.Fourth.Path(t, "bucket-grouped")})
		if err != nil {
			t.Fatal(err)
		}
		archive := archiveOf()
		archive.Stores, archive.Keys = []store.Store{folder}, released.Keys()
		l := NewLog(New(Config{Now: time.Now}), nil, archive)
		for _, tenant := range []string{"tenant:school", "tenant:firm"} {
			for _, word := range []string{"grouped", "later"} {
				if got := len(pages(t, l, Query{Owners: []string{tenant}, Words: []string{word}})); got != 300 {
					t.Errorf("%s finds %d messages with %q, want 300", tenant, got, word)
				}
			}
		}
	})
}

func TestReleasedAuthForwardingAndErasureAreBack(t *testing.T) {
	released.Fifth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		archive := archiveOf()
		archive.Stores, archive.Keys = []store.Store{released.Fifth.Store(t)}, released.Keys()
		l := NewLog(New(Config{Now: time.Now}), nil, archive)
		find := func(owner, id string) Outcome {
			found := mustSearch(t, l, Query{Owners: []string{owner}, IDs: []string{id}}).Mail
			if len(found) != 1 {
				t.Fatalf("%s finds %+v for %s", owner, found, id)
			}
			return found[0]
		}
		if got, want := find("ann@school.test", "4C6HD0F83ASVW.1").Auth, (Auth{SPF: "softfail", DKIM: "pass", DMARC: "fail", DKIMDomain: "mailer.test"}); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
		if got, want := find("tenant:school", "8CTPFRR4X2SVW.1").Relay, (Relay{Client: "mail", Forwarded: true, Origin: "DY2699DF62SVW.1"}); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
		for owner, want := range map[string]string{"bea@school.test": "shared subject", "tom@school.test": ""} {
			if got := find(owner, "AW026W3DKASVW.1"); got.Subject != want || got.To[0].Code != 250 {
				t.Errorf("%s sees the subject %q and %+v, want %q and the code 250", owner, got.Subject, got.To, want)
			}
		}
	})
}

// An erasure with an ID is news to a pod only once.
func TestReleasedErasureIsNewsOnce(t *testing.T) {
	l, call := one(atNoon(), withSubject(1, "Tom's", "tom@school.test")), []byte(released.Thirteenth.Read(t, "calls/36-call"))
	first := released.Thirteenth.Read(t, "calls/36-answer")[0] | eraseTenants // which the release sets only for a tenant
	for _, want := range []byte{first, first &^ (eraseNews | eraseChanged)} {
		if got := l.answerErase(t.Context(), call); !slices.Equal(got, []byte{want}) {
			t.Errorf("got the answer %q, want %q", got, want)
		}
	}
}

// The release had ten messages, one a minute. The second newest was forwarded, and the third greylisted.
func TestReleasedSearchEndsAtItsDepth(t *testing.T) {
	logs, nodes := pods(atNoon(), "new", "old")
	for n := 9; n >= 0; n-- {
		o := ordinary(n, minutesAgo(n))
		switch n {
		case 1:
			o.Route, o.Relay.Forwarded = policy.OutgoingRoute, true
		case 2:
			o.Verdict = "greylisted"
		}
		logs[1].ring.Add(o)
	}
	var ours, theirs answer
	released.Fifth.ReadJSON(t, "calls/32-answer", &theirs)
	if err := json.Unmarshal(logs[1].answerSearch(t.Context(), []byte(released.Fifth.Read(t, "calls/32-call"))), &ours); err != nil {
		t.Fatal(err)
	}
	if ours.Counts != theirs.Counts || ours.Forwarded != 1 || ours.SearchedSince != theirs.SearchedSince {
		t.Errorf("the release is told %+v, want %+v", ours, theirs)
	}

	nodes[1].Handle(searchCall, func(context.Context, []byte) []byte { return []byte(released.Fifth.Read(t, "calls/32-answer")) })
	r := mustSearch(t, logs[0], Query{Owners: everybody, Shown: []Ending{Delivered}, MinScore: new(1.0), Count: true, Depth: 4})
	if len(r.Mail) != 3 || r.Shown[Delivered] != 2 || r.Shown[Waiting] != 1 || !r.CountedSince.Equal(minutesAgo(3)) || !r.Unfinished {
		t.Errorf("got %d messages and %v since %v; unfinished: %t", len(r.Mail), r.Shown, r.CountedSince, r.Unfinished)
	}
}

func TestReleasedFurtherFindingsBecomeFields(t *testing.T) {
	released.Sixth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		archive, got := archiveOf(), ""
		archive.Stores, archive.Keys = []store.Store{released.Sixth.Store(t)}, released.Keys()
		for _, o := range mustSearch(t, NewLog(New(Config{Now: time.Now}), nil, archive), Query{Owners: everybody}).Mail {
			got += fmt.Sprintln(o.Subject, o.About, o.List, o.Unvouched, o.Content, o.Given, o.ReleaseOf, o.To[0].Weight.Withheld, o.To[0].Weight.Sure)
		}
		for _, want := range []string{
			"prize map[]  false 3531741387   2.6 true",
			"released offer map[]  false 0 office@firm.test 4VDWX4J4MAVF6.1 0 false",
			"offer from firm.test map[] choir@lists.test true 3872654052   0 false",
			"offer from member.test map[] choir@lists.test false 3858227342   0 false",
			"for two map[0:[0]]  false 2025202619   0 false",
		} {
			if !strings.Contains(got, want+"\n") {
				t.Errorf("%q is not in\n%s", want, got)
			}
		}
	})
}

// The release has counted nine attempts, and then asked for the envelope of the eighth, which was held.
func TestReleasedStepsAreRead(t *testing.T) {
	var q Query
	var a answer
	var steps [9]retries.Step
	released.Sixth.ReadJSON(t, "calls/32-call-judged", &q)
	released.Sixth.ReadJSON(t, "calls/32-call-envelopes", &q)
	released.Sixth.ReadJSON(t, "calls/32-answer", &a)
	n, err := binary.Decode(a.Steps, binary.LittleEndian, &steps)
	if n != len(a.Steps) || !q.Judged || !q.Attempts || len(q.Envelopes) != 1 || q.Envelopes[0] != steps[7].Envelope || Endings[steps[7].Ending] != Held {
		t.Errorf("got %+v and %+v: %v", q, steps, err)
	}
}

// withReleasedKey returns settings with the key that the program derives from the samples' console.secret.
func withReleasedKey() Config {
	key := released.Keys().Hash("tracking")
	return Config{Now: time.Now, MoreKeys: [][]byte{key[:]}}
}

func TestReleasedNotesAndNamesAreFoundByMessageID(t *testing.T) {
	released.Seventh.Bubble(t, func(t *testing.T, _ released.Tokens) {
		archive := archiveOf()
		archive.Stores, archive.Keys = []store.Store{released.Seventh.Store(t)}, released.Keys()
		l := NewLog(New(withReleasedKey()), nil, archive)
		for id, want := range map[string]string{
			"points.1@partner.test": `pat@partner.test "Pat Miller", headers.reply_malformed 1.25 {0.5 set}, links.hosting 2 {0 }, links.short 0 {1.2 same_cause}`,
			"erased.1@partner.test": `kim@partner.test ""`,
			"other.1@partner.test":  "",
		} {
			got := ""
			for _, o := range mustSearch(t, l, Query{Owners: everybody, MessageID: id}).Mail {
				got += fmt.Sprintf("%s %q", o.From, o.HeaderFrom)
				for _, f := range slices.Concat(o.Findings, o.Excused) {
					got += fmt.Sprintf(", %s %v {%v %s}", f.Rule, f.Score, f.Note.Given, f.Note.Why)
				}
			}
			if got != want {
				t.Errorf("%s: got %s, want %s", id, got, want)
			}
		}
	})
}

func TestReleasedPodSearchesByMessageID(t *testing.T) {
	const id = "hello.1@partner.test"
	released.Seventh.Bubble(t, func(t *testing.T, _ released.Tokens) {
		wanted := ordinary(1, time.Now())
		wanted.MessageID = id
		l := one(withReleasedKey(), wanted, ordinary(2, time.Now()))
		ours := l.answerSearch(t.Context(), []byte(released.Seventh.Read(t, "calls/32-call")))
		for want, body := range map[string][]byte{wanted.ID: ours, "9JANPVQ3X2WQ6.1": []byte(released.Seventh.Read(t, "calls/32-answer"))} {
			logs, nodes := pods(withReleasedKey(), "asking", "answering")
			nodes[1].Handle(searchCall, func(context.Context, []byte) []byte { return body })
			if got := ids(t, logs[0], Query{Owners: everybody, MessageID: id}); !slices.Equal(got, []string{want}) {
				t.Errorf("got %q, want %s", got, want)
			}
		}
	})
}

// The release asks for the delivered or diverted mail of teacher1, whose alias is teacher2.
func TestReleasedPodSearchesWithAliases(t *testing.T) {
	released.Eighth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		at := time.Now().Add(-time.Hour)
		rejected := ordinary(4, at)
		rejected.Verdict, rejected.To[0].Address = "rejected", "teacher1@school.test"
		l := one(withReleasedKey(), rejected, ordinary(3, at), ordinary(1, at), ordinary(2, at.Add(time.Second)))
		answer := l.answerSearch(t.Context(), []byte(released.Eighth.Read(t, "calls/32-call")))
		logs, nodes := pods(withReleasedKey(), "asking", "answering")
		nodes[1].Handle(searchCall, func(context.Context, []byte) []byte { return answer })
		if got, want := ids(t, logs[0], Query{Owners: everybody}), []string{number(2), number(1)}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestReleasedMarksInSegmentsAreRead(t *testing.T) {
	released.Ninth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		archive := archiveOf()
		archive.Stores, archive.Keys = []store.Store{released.Ninth.Store(t)}, released.Keys()
		l := NewLog(New(Config{Now: time.Now}), nil, archive)
		find := func(from string) *Outcome {
			r, err := l.Search(t.Context(), Query{Owners: everybody, From: from})
			if err != nil || len(r.Mail) != 1 {
				t.Fatalf("%s: got %+v, %v", from, r.Mail, err)
			}
			return &r.Mail[0]
		}
		if o := find("both@partner.test"); len(o.To) != 2 || o.tenantOf(&o.To[0]) != "school" || o.tenantOf(&o.To[1]) != "" {
			t.Errorf("got %+v, want a recipient of school and one without a tenant", o.To)
		}
		if f := find("kim@partner.test").Findings[0]; f.Rule != "attachment.banned" || f.File != "" || f.Detail != "" {
			t.Errorf("the erased finding is %+v", f)
		}
		for from, want := range map[string]tally.Why{"links@partner.test": tally.LinksCap, "locked@partner.test": tally.TrustCap} {
			if all := find(from).Findings; !slices.ContainsFunc(all, func(f Finding) bool { return f.Note.Why == want }) {
				t.Errorf("%s: none of %+v has the reason %q", from, all, want)
			}
		}
	})
}

// The release asks for malware.
func TestReleasedPodSearchesAKind(t *testing.T) {
	readCall := func(name string) []byte { return []byte(released.Ninth.Read(t, "calls/"+name)) }
	virus := ordinary(1, minutesAgo(1))
	virus.Verdict, virus.Rule, virus.To[0].Address = "rejected", "antivirus.infected", "ida@school.test"
	virus.Findings = []Finding{{Module: "antivirus", Rule: virus.Rule, File: "results.exe"}}
	l := one(atNoon(), ordinary(2, minutesAgo(2)), virus)
	for _, text := range [][]byte{readCall("32-answer"), l.answerSearch(t.Context(), readCall("32-call"))} {
		logs, nodes := pods(atNoon(), "asking", "answering")
		nodes[1].Handle(searchCall, func(context.Context, []byte) []byte { return text })
		if got := ids(t, logs[0], Query{Owners: everybody}); !slices.Equal(got, []string{virus.ID}) {
			t.Errorf("got %q from %s", got, text)
		}
	}
}

// The release erases the tenant school, of which the answering pod has a message.
func TestReleasedPodErasesATenant(t *testing.T) {
	call, answer := []byte(released.Tenth.Read(t, "calls/36-call")), []byte(released.Tenth.Read(t, "calls/36-answer"))
	other := withSubject(2, "other", "dr@clinic.test")
	other.Tenant = "clinic"
	l := one(atNoon(), withSubject(1, "own", "ann@school.test"), other)
	if got := l.answerErase(t.Context(), call); !slices.Equal(got, answer) {
		t.Errorf("got the answer %q, want %q", got, answer)
	}
	if got := subjectsIn(t, l, Query{Owners: everybody}); !slices.Equal(got, []string{"", "other"}) {
		t.Errorf("the subjects are %q, want only that of the other tenant", got)
	}
	logs, nodes := pods(atNoon(), "asking", "answering")
	nodes[1].Handle(eraseCall, func(context.Context, []byte) []byte { return answer })
	if changed, silent := logs[0].Erase(t.Context(), map[string]*Tenure{"tenant:school": nil}, false); !changed || len(silent) > 0 {
		t.Errorf("after the release's answer, changed: %t, silent: %q", changed, silent)
	}
}

func TestReleasedSegmentsTellOwnMail(t *testing.T) {
	released.Thirteenth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		archive := archiveOf()
		archive.Stores, archive.Keys = []store.Store{released.Thirteenth.Store(t)}, released.Keys()
		wantOwnMail(t, NewLog(New(Config{Now: time.Now}), nil, archive), "95YPRQ5PX397K.1", "DFA6W36AJ397M.1", "D3YFPEZC4397K.1")
	})
}

func TestReleasedPodTellsOwnMail(t *testing.T) {
	logs, nodes := pods(atNoon(), "asking", "answering")
	nodes[1].Handle(searchCall, func(context.Context, []byte) []byte { return []byte(released.Thirteenth.Read(t, "calls/32-answer")) })
	wantOwnMail(t, logs[0], "DN9KD5HYXYX20.1", "3RVQKEBZ99Y1B.1", "9WDVSQ5ZMMZ0P.1")
}

// wantOwnMail checks the flags of three messages, which are given by their ids.
func wantOwnMail(t *testing.T, l *Log, incoming, digest, restored string) {
	t.Helper()
	type flags struct{ own, restored bool }
	found := map[string]flags{}
	for _, o := range mustSearch(t, l, Query{Owners: everybody}).Mail {
		found[o.ID] = flags{o.Own, o.Restored}
	}
	for id, want := range map[string]flags{incoming: {}, digest: {own: true}, restored: {own: true, restored: true}} {
		if got, is := found[id]; !is || got != want {
			t.Errorf("%s is found: %t, with %+v, want %+v", id, is, got, want)
		}
	}
}
