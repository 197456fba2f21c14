package settings

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// A metered store counts the changes that are read and listed.
type metered struct {
	*faulty
	gets, listed atomic.Int64
}

func (m *metered) Get(ctx context.Context, name string) ([]byte, error) {
	if strings.HasPrefix(name, journalPrefix) {
		m.gets.Add(1)
	}
	return m.faulty.Get(ctx, name)
}

func (m *metered) List(ctx context.Context, prefix, after string) ([]string, error) {
	names, err := m.faulty.List(ctx, prefix, after)
	if prefix == journalPrefix {
		m.listed.Add(int64(len(names)))
	}
	return names, err
}

func (m *metered) countCheckpoints() int {
	return len(slices.DeleteFunc(m.names(checkpointPrefix), func(name string) bool { return !strings.HasSuffix(name, lastPiece) }))
}

// importTenants adds tenants one by one, some 40 a second.
func (p *pod) importTenants(n int) {
	for i := range n {
		name := fmt.Sprint("t", i)
		if err := p.Put(context.Background(), Author{Name: "portal"}, newTenant(name, name+".test")...); err != nil {
			p.world.t.Fatal(err)
		}
	}
}

func TestImportIsPaidForOnce(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		const tenants = 2800
		s := &metered{faulty: newFaulty("one")}
		w := newWorld(t, s)
		first := w.grow(2)[0]
		first.putEvery(time.Minute, 0, 1)
		before := s.countCheckpoints()
		first.importTenants(tenants)
		time.Sleep(45 * time.Second)
		if n := s.countCheckpoints() - before; n < 1 || n > 2 { // two pods may begin at the same moment
			t.Errorf("the import has caused %d checkpoints", n)
		}
		for _, p := range w.alive() {
			p.kill()
		}
		p := w.grow(1)[0]
		if n := s.gets.Load(); n > 10 || !p.HasTenant("t0") || len(p.DomainsOf(fmt.Sprint("t", tenants-1))) != 1 {
			t.Errorf("%d changes were read, or a tenant is missing", n)
		}
		s.listed.Store(0)
		time.Sleep(relistEvery + 2*time.Minute)
		if n := s.listed.Load(); n > tenants+100 {
			t.Errorf("an idle pod has listed %d names", n)
		}
		time.Sleep(slack + relistEvery)
		s.listed.Store(0)
		if time.Sleep(slack); s.listed.Load() > 0 {
			t.Errorf("after an hour it still lists %d names", s.listed.Load())
		}
	})
}

// A pod that hears nothing gets all of an import from the store, and the others get its change with an early name.
func TestShortListingsMissNothing(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		const tenants = 2 * maxObjects
		w := newWorld(t, newFaulty("one"))
		pods := w.grow(1)
		deaf := Open(Config{Stores: w.stores, Keys: w.keys, Log: pods[0].log})
		go deaf.Run(t.Context())
		pods[0].importTenants(tenants)
		time.Sleep(3 * time.Minute)
		for i := range tenants {
			if !deaf.HasTenant(fmt.Sprint("t", i)) {
				t.Fatalf("tenant %d is missing", i)
			}
		}
		late := Open(Config{Stores: w.stores, Keys: w.keys, Log: pods[0].log, Now: func() time.Time { return time.Now().Add(-10 * time.Minute) }})
		saveAll(t, late, allow("ann@school.test", "a0@y.test"))
		if time.Sleep(relistEvery + time.Minute); pods[0].has(1) != 1 {
			t.Error("the change with an early name is missing")
		}
	})
}

func TestStartListsFewChangesOfALargeImport(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		const changes = 1000
		s := &metered{faulty: newFaulty("one")}
		w := newWorld(t, s)
		p := w.grow(1)[0]
		for i := range changes {
			saveAll(t, p.Book, Change{Owner: fmt.Sprint("tenant:t", i), Kind: Key, Name: "filler", Value: `"` + strings.Repeat("x", 2000) + `"`})
			time.Sleep(120 * time.Millisecond)
		}
		time.Sleep(45 * time.Second)
		p.kill()
		late := Open(Config{Stores: w.stores, Keys: w.keys, Log: p.log, Now: func() time.Time { return time.Now().Add(-20 * time.Minute) }})
		saveAll(t, late, allow("ann@school.test", "a0@y.test"))
		writer := Open(p.config) // its checkpoint has all but that change
		for i := range p.memory {
			writer.takeWhole(p.memory.encode(i))
		}
		if err := writer.journals[0].writeCheckpoint(t.Context(), parseNames(s.names(journalPrefix))...); err != nil {
			t.Fatal(err)
		}
		s.listed.Store(0)
		p = w.grow(1)[0]
		if n := len(p.Changes(Filter{Limit: 2 * changes})); n != changes || s.listed.Load() > changes/4 {
			t.Errorf("%d changes are known, and %d were listed", n, s.listed.Load())
		}
		if time.Sleep(relistEvery + time.Minute); p.has(1) != 1 {
			t.Error("the change with an early name is missing")
		}
	})
}

func TestDamagedListOfCoveredChangesLosesNothing(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := &metered{faulty: newFaulty("one")}
		w := newWorld(t, s)
		p := w.grow(1)[0]
		p.putEvery(time.Minute, 0, 1)
		p.importTenants(maxObjects + 1)
		time.Sleep(45 * time.Second)
		p.kill()
		names := s.names(checkpointPrefix)
		s.halveLatest(names[slices.IndexFunc(names, func(name string) bool { return strings.HasSuffix(name, coveredSuffix) })])
		if p = w.grow(1)[0]; s.gets.Load() <= maxObjects || len(p.Problems()) > 0 {
			t.Errorf("%d changes were read; %v", s.gets.Load(), p.Problems())
		}
	})
}

func TestOnePodReplacesALargeCheckpoint(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t, newFaulty("one"))
		b := Open(Config{Stores: w.stores, Keys: w.keys})
		j, latest := b.journals[0], b.newVersion(nil)
		time.Sleep(time.Second)
		if err := j.putPiece(t.Context(), pieceName(b.newVersion(nil), 0, false), nil); err != nil {
			t.Fatal(err)
		}
		for _, want := range []bool{true, false} { // the second time, its writer is taken for dead
			if busy, err := j.isBeingReplaced(t.Context(), latest, 2); busy != want || err != nil {
				t.Errorf("busy: %v, want %v; %v", busy, want, err)
			}
			time.Sleep(settled)
		}
	})
}

func FuzzVersions(f *testing.F) {
	random := rand.New(rand.NewPCG(1, 2))
	for n := range 20 {
		var all []version
		for range n {
			all = append(all, version{random.Int64(), random.Uint32()})
		}
		content := encodeVersions(all)
		if got, err := parseVersions(content); err != nil || !slices.Equal(got, all) {
			f.Fatalf("%v became %v: %v", all, got, err)
		}
		f.Add(content[:random.IntN(len(content)+1)])
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		all, _ := parseVersions(content)
		if again, err := parseVersions(encodeVersions(all)); err != nil || !slices.Equal(again, all) {
			t.Errorf("%v became %v: %v", all, again, err)
		}
	})
}
