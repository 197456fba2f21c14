package ledger

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"filippo.io/age"

	"sluice/bench/internal/lab"
	"sluice/bench/internal/traffic"
)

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
	k := &claimKeeper{key: key, book: new(traffic.LedgerBook), won: map[string]bool{}, aged: map[string]bool{}, entries: map[string]bool{}}
	for range 3 {
		k.stores = append(k.stores, &lab.S3Server{Dir: t.TempDir()})
	}
	put := func(stores int, name string, data []byte) string {
		for _, s := range k.stores[:stores] {
			must(os.MkdirAll(filepath.Dir(filepath.Join(s.Bucket(), name)), 0o755))
			must(os.WriteFile(filepath.Join(s.Bucket(), name), data, 0o644))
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
	put(2, finished+".sent-"+now.Format(markTime), []byte(traffic.BodyWord))
	living := put(3, claim(entry(3), 0, 4), nil)

	must(k.ageClaims(now))
	must(k.ageClaims(now))
	if got, want := k.book.Close().Cuts, []traffic.Cut{{ID: "1-7", Recipient: "box1@held.test", Shelf: "held", Process: "ABCDEFGHIJKLMNOP"}}; !slices.Equal(got, want) {
		t.Errorf("cuts %v, want %v", got, want)
	}
	names, err := k.stores[0].ListObjects(".")
	must(err)
	if len(k.aged) != 3 || !slices.Contains(names, living) || !slices.Contains(names, claim(interrupted, time.Minute+claimLife, 1)) {
		t.Errorf("%d claims were aged: %q", len(k.aged), names)
	}
	if _, found, err := k.stores[0].Search([]string{traffic.BodyWord, "b/3-", "box1@"}); err != nil || len(found) != 3 {
		t.Errorf("found %q: %v", found, err)
	}
}
