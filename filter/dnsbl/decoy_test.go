package dnsbl

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sluice/test/smtptest"
)

// The answer for 127.0.0.1 is cached for a minute, but the very first sender is spared.
func TestListBeginsToListEverybody(t *testing.T) {
	for name, tt := range map[string]struct {
		ask, real, all string
	}{
		"any name":       {IP, "2.2.0.192", "*"},
		"only addresses": {IP, "2.2.0.192", "*.192 *.127"},
		"domains":        {Helo, "bad.test", "*"},
	} {
		t.Run(name, func(t *testing.T) {
			record := func(name string) string { return name + ".list.test. 60 IN A 127.0.0.2" }
			m, server, _ := newModule(t, []ListSettings{{Name: "l", Zone: "list.test", Ask: []string{tt.ask}, Score: score(15)}}, record(tt.real))
			bad := message{ip: "192.0.2.2", helo: "bad.test"}
			if len(bad.run(t, m)) != 1 {
				t.Fatal("a real entry does not count")
			}
			server.Asked()
			if found, asked := bad.run(t, m), server.Asked(); len(found) != 1 || len(asked) > 0 {
				t.Errorf("the same entry again: %q after the queries %q", shown(found), asked)
			}
			var all []string
			for name := range strings.FieldsSeq(tt.all) {
				all = append(all, record(name))
			}
			server.Set(t, all...)
			if found := (message{ip: "192.0.2.3", helo: "good.test"}).run(t, m); len(found) > 0 {
				t.Errorf("a bystander has %s", shown(found))
			}
			if m.running.Wait(); !slices.Equal(m.Off(), []string{"l"}) {
				t.Error("the list is still in use")
			}
			server.Set(t, record(tt.real))
			m.tell(m.lists[0], answer{})
			if found := (message{ip: "192.0.2.3", helo: "good.test"}).run(t, m); len(found) > 0 {
				t.Errorf("when the list works again, the bystander has %s from the cache", shown(found))
			}
		})
	}
}

func TestKeyIsOnlyInQueries(t *testing.T) {
	const name = "2.2.0.192.s3cr3t.list.test"
	m, _, _ := newModule(t, []ListSettings{{Name: "l", Zone: "list.test", Key: "S3cr3t", Ask: []string{IP}, Score: score(15)}},
		name+". 60 IN A 127.0.0.2", name+`. 60 IN TXT "`+name+` is listed"`)
	found := message{ip: "192.0.2.2", helo: "x.test"}.run(t, m)
	if len(found) != 1 || !strings.HasSuffix(found[0].Text, ": 2.2.0.192.KEY.list.test is listed") {
		t.Errorf("%+v", found)
	}
	s := Settings{Lists: []ListSettings{{Name: "l", Zone: "list.test", Key: "s3cr3t.list.test", Ask: []string{IP}, Score: score(1)}}}
	if err := s.Validate(); err == nil || strings.Contains(err.Error(), "s3cr3t") {
		t.Errorf("a key with its zone: %v", err)
	}
}

// A distantList denies each decoy that was first asked before it broke. The answer takes a second.
type distantList struct {
	Resolver
	mu     sync.Mutex
	first  map[string]time.Time
	broken time.Time
}

func (d *distantList) LookupList(_ context.Context, name string) ([]netip.Addr, error) {
	d.mu.Lock()
	if d.first[name].IsZero() {
		d.first[name] = time.Now()
	}
	asked := d.first[name]
	d.mu.Unlock()
	time.Sleep(time.Until(asked.Add(time.Second)))
	if asked.Before(d.broken) {
		return nil, &net.DNSError{IsNotFound: true}
	}
	return []netip.Addr{netip.MustParseAddr("127.0.0.2")}, nil
}

// Entries share decoys, but none that was asked before they came.
func TestEntriesShareOnlyNewerDecoys(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		list := &distantList{first: map[string]time.Time{}, broken: time.Now().Add(2500 * time.Millisecond)}
		m := New(Settings{Lists: []ListSettings{{Name: "l", Zone: "list.test", Ask: []string{IP}, Score: score(15)}}, Resolver: list})
		m.Retire() // no probes
		var entries sync.WaitGroup
		for i := range 40 {
			entries.Go(func() {
				came := time.Now()
				r := m.confirmEntry(t.Context(), m.lists[0], entry{name: fmt.Sprint(i)})
				if i < 15 && r != isClean || !came.Before(list.broken) && r != isListed {
					t.Errorf("entry %d: the decoy is %s", i, r)
				}
			})
			time.Sleep(101 * time.Millisecond)
			synctest.Wait()
		}
		if entries.Wait(); len(list.first) != 5 {
			t.Errorf("%d decoys, want one for each second", len(list.first))
		}
	})
}
