package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"filippo.io/age"
)

func (f *forger) cut() *forger {
	f.b.Cuts = append(f.b.Cuts, cut{ID: f.mail.ID, Recipient: f.mail.Recipients[0]})
	return f
}

// killOther adds the kill of a pod that no attempt has used.
func (f *forger) killOther(when int) *forger {
	f.b.Kills = append(f.b.Kills, kill{at(when), at(when + 1), "other"})
	return f
}

func TestCheckOfVaultAndRelay(t *testing.T) {
	held := func() *forger { return forge(kindHeld).try(0, 10, stageEnd, 250) }
	retried := func(code int) *forger {
		return forge(kindWaiting).try(0, 10, stageEnd, code).try(20, 30, stageEnd, 250).commit(50, true).commit(60, true)
	}
	relayed := func() *forger {
		return forge(kindOutgoing).try(0, 10, stageEnd, 451).commit(5, true).try(20, 30, stageEnd, 250).commit(25, true)
	}
	for name, c := range map[string]struct {
		forged *forger
		want   class // "" if there is no fault
	}{
		"released later":           {held().commit(50, true), ""},
		"never released":           {held(), lost},
		"released twice":           {held().commit(50, true).kill(55).commit(60, true), duplicated},
		"again after a cut":        {held().commit(50, true).cut().commit(60, true), ""},
		"twice again after a cut":  {held().commit(50, true).cut().commit(60, true).commit(70, true), duplicated},
		"again without a reply":    {held().commit(50, false).commit(60, true), ""},
		"stored, killed, stored":   {retried(0).kill(5), ""},
		"another pod was killed":   {retried(0).killOther(5), duplicated},
		"stored despite a 451":     {retried(451).kill(5), duplicated},
		"mixed, and forgotten":     {relayed().refuse(451).kill(15), ""},
		"mixed, and its pod lives": {relayed().refuse(451).killOther(15), duplicated},
		"mixed, and killed later":  {relayed().refuse(451).kill(27), duplicated},
		"a 451 without a reason":   {relayed().kill(15), duplicated},
	} {
		a := check(c.forged.b, prefixOf)
		if c.want == "" && !a.clean() || c.want != "" && (len(a.Faults) != 1 || a.Faults[0].Class != c.want) {
			t.Errorf("%s: %+v, want %q", name, a.Faults, c.want)
		}
	}
}

func TestOnlyClaimsOfDeadPodsAge(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	key, err := age.GenerateX25519Identity()
	must(err)
	var card bytes.Buffer
	w, err := age.Encrypt(&card, key.Recipient())
	must(err)
	fmt.Fprint(w, `{"envelope": {"from": "s.1-7@x.test", "to": "box1@held.test"}}`)
	must(w.Close())
	k := &claimKeeper{key: key, book: new(ledgerBook), won: map[string]bool{}, aged: map[string]bool{}, entries: map[string]bool{}}
	for range 3 {
		k.stores = append(k.stores, &s3Server{dir: t.TempDir()})
	}
	put := func(stores int, name string, data []byte) string {
		for _, s := range k.stores[:stores] {
			must(os.MkdirAll(filepath.Dir(filepath.Join(s.bucket(), name)), 0o755))
			must(os.WriteFile(filepath.Join(s.bucket(), name), data, 0o644))
		}
		return name
	}
	now := time.Now().UTC()
	claim := func(entry string, ago time.Duration, n int) string {
		return fmt.Sprintf("%s.claim-%s-ABCDEFGHIJKLMNOP%d", entry, now.Add(-ago).Format(markTime), n)
	}
	entry := func(n int) string {
		return put(3, fmt.Sprintf("vault/1/held/d/t/b/%d-%d", n, card.Len()), card.Bytes())
	}
	interrupted, finished := entry(1), entry(2)
	put(2, claim(interrupted, time.Minute, 1), nil)
	put(1, claim(interrupted, time.Minute, 2), nil) // it never counted
	put(3, claim(finished, time.Minute, 3), nil)
	put(2, finished+".sent-"+now.Format(markTime), []byte(bodyWord))
	living := put(3, claim(entry(3), 0, 4), nil)

	must(k.ageClaims(now))
	must(k.ageClaims(now))
	if got, want := k.book.close().Cuts, []cut{{"1-7", "box1@held.test", "held", "ABCDEFGHIJKLMNOP"}}; !slices.Equal(got, want) {
		t.Errorf("cuts %v, want %v", got, want)
	}
	names, err := k.stores[0].listObjects(".")
	must(err)
	if len(k.aged) != 3 || !slices.Contains(names, living) || !slices.Contains(names, claim(interrupted, time.Minute+claimLife, 1)) {
		t.Errorf("%d claims were aged: %q", len(k.aged), names)
	}
	if _, found, err := k.stores[0].search([]string{bodyWord, "b/3-", "box1@"}); err != nil || len(found) != 3 {
		t.Errorf("found %q: %v", found, err)
	}
}
