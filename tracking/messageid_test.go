package tracking

import (
	"bytes"
	"fmt"
	"testing"
)

func TestMessageIDAndNameInPodsAndStores(t *testing.T) {
	const ann, tom, id = "ann@school.test", "tom@school.test", "CA+canary@mail.test"
	add := func(l *Log, n int, subject string) {
		o := withSubject(n, subject, ann, tom, "eva@firm.test")
		o.MessageID, o.HeaderFrom, o.To[2].Tenant = id, "Zoë Quill", "firm"
		l.ring.Add(o)
		l.ring.Add(withSubject(n+1, "other", ann))
	}
	c, d := atNoon(), newDepot("eu")
	c.MoreKeys = [][]byte{[]byte("old")}
	for n := range 2 {
		gone := podOn(c, d)
		add(gone, 1+2*n, "Fees")
		gone.HandOver(t.Context())
	}
	c.MoreKeys = [][]byte{[]byte("new"), []byte("old")}
	logs, _ := pods(c, "pod-1", "pod-2")
	add(logs[1], 5, "")
	l := logs[0]
	l.archive = archiveOf(d)
	tidyAll(t, l)
	want := func(owner string, byID, byName int) {
		t.Helper()
		got := fmt.Sprint(len(pages(t, l, Query{Owners: []string{owner}, MessageID: id})), len(pages(t, l, Query{Owners: []string{owner}, Words: []string{"ZOË", "quill"}})))
		if got != fmt.Sprint(byID, byName) {
			t.Errorf("%s finds %s by id and name, want %d %d", owner, got, byID, byName)
		}
	}
	want(ann, 3, 3)
	want("bea@school.test", 0, 0)
	want("tenant:firm", 0, 0) // its recipient was told to come separately
	l.EraseSubjects(t.Context(), []string{ann}, false)
	want(ann, 3, 0)
	want(tom, 3, 3)
	l.EraseSubjects(t.Context(), []string{tom}, false)
	want("tenant:school", 3, 0)
	if b := logs[1].ring.activeSegment().octets; bytes.Contains(b, []byte("canary")) || bytes.Contains(b, []byte("Quill")) {
		t.Error("the segment has the Message-ID, or the erased name")
	}
}
