package settings

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"syscall"
	"testing"
	"time"

	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/policy"
	"sluice/test/smtptest"
	"sluice/test/storetest"
)

// fill gives a Book 100,000 mailboxes with 20 list entries each, as people make them: mostly
// addresses and domains.
func fill(b *Book) {
	for i := range 100_000 {
		owner := fmt.Sprintf("firstname.lastname%d@school%d.test", i, i%100)
		var changes []checked
		for n := range 20 {
			kind := kindOf(Allow)
			if n >= 10 {
				kind = kindOf(Block)
			}
			name := fmt.Sprintf("newsletter%02d@company%d.example", n, i%1000)
			if n%3 == 0 {
				name = fmt.Sprintf("company%02d-%d.example", n, i%1000)
			}
			changes = append(changes, checked{Change: Change{Owner: owner, Name: name, Value: yes}, kind: kind})
		}
		slices.SortFunc(changes, checked.compare)
		b.take(encode(changes, owner, version{time.Now().UnixMicro() - int64(i+1)*1e6, 1}))
	}
}

// BenchmarkStart reads 100,000 mailboxes with 20 entries each from a store in memory: unsealing and
// merging, without the network.
func BenchmarkStart(b *testing.B) {
	config := Config{Stores: []store.Store{storetest.NewMemory("one")}, Keys: seal.New([]byte("a secret")), Log: slog.New(slog.DiscardHandler)}
	first := Open(config)
	fill(first)
	if err := first.journals[0].writeCheckpoint(context.Background()); err != nil {
		b.Fatal(err)
	}
	first = nil
	var book *Book
	before := smtptest.Heap()
	for b.Loop() {
		book = Open(config)
		if err := book.journals[0].keepUp(context.Background()); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(smtptest.Heap()-before)/1e6, "MB")
	if len(book.Of("firstname.lastname7@school7.test", Allow)) != 10 {
		b.Error("an entry is missing")
	}
}

// BenchmarkStartAfterImport starts a pod just after 70,000 tenants were added one by one, and again from the
// checkpoint alone. The store is in memory.
func BenchmarkStartAfterImport(b *testing.B) {
	s := &metered{faulty: newFaulty("one")}
	config := Config{Stores: []store.Store{s.Memory}, Keys: seal.New([]byte("a secret")), Log: slog.New(slog.DiscardHandler)}
	first := Open(config)
	for i := range 70_000 {
		name := fmt.Sprint("t", i)
		if err := first.Put(b.Context(), Author{Name: "portal"}, newTenant(name, name+".test")...); err != nil {
			b.Fatal(err)
		}
	}
	if err := first.journals[0].keepUp(b.Context()); err != nil {
		b.Fatal(err)
	}
	first, config.Stores = nil, []store.Store{s}
	start := func(b *testing.B) {
		began := usedCPU()
		for b.Loop() {
			book := Open(config)
			if err := book.journals[0].keepUp(b.Context()); err != nil {
				b.Fatal(err)
			}
			if in, err := book.Policy(provider, nil); err != nil || in.Route("t69999.test") == nil {
				b.Fatal("a tenant is missing: ", err)
			}
		}
		b.ReportMetric((usedCPU()-began).Seconds()/float64(b.N), "cpu-s/op")
		b.ReportMetric(float64(s.gets.Swap(0))/float64(b.N), "changes/op")
	}
	b.Run("with changes", start)
	for _, name := range s.names(journalPrefix) {
		s.Memory.Delete(b.Context(), name)
	}
	b.Run("checkpoint alone", start)
}

var provider = policy.Settings{Provision: "customers", Routes: []policy.Route{{Name: "customers", Servers: []policy.Server{{Address: "mx.test:25"}}}}}

// usedCPU returns the CPU time of this process, the collector's included.
func usedCPU() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // fails only for a wrong argument
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// BenchmarkLookUp asks the 20 entries of one of 100,000 mailboxes.
func BenchmarkLookUp(b *testing.B) {
	book := Open(Config{})
	fill(book)
	people := book.People()
	sender := policy.Mailbox{Local: "newsletter19", Domain: "company7.example"}
	peer := netip.MustParseAddr("192.0.2.1")
	i := 0
	to := make([]policy.Mailbox, 1000)
	for i := range to {
		to[i] = policy.Mailbox{Local: fmt.Sprint("firstname.lastname", i*100+7), Domain: "school7.test"}
	}
	b.ReportAllocs()
	for b.Loop() {
		i++
		people.Of(to[i%1000], policy.Origin{Sender: sender, Peer: peer})
	}
	if people.Of(to[0], policy.Origin{Sender: sender, Peer: peer}).Listing != policy.Blocked {
		b.Error("the sender is not on the list")
	}
}

// BenchmarkTenants has 100,000 provisioned tenants, each with a domain and an admin. It times what a pod
// does for a change that another has made, and a checkpoint to a store in memory.
func BenchmarkTenants(b *testing.B) {
	book := Open(Config{Stores: []store.Store{storetest.NewMemory("one")}, Keys: seal.New([]byte("a secret")), Log: slog.New(slog.DiscardHandler)})
	at := time.Now().Add(-time.Hour).UnixMicro()
	receive := func(all ...Change) {
		changes := make([]checked, len(all))
		for i, c := range all {
			changes[i] = checked{Change: c, kind: kindOf(c.Kind)}
		}
		slices.SortFunc(changes, checked.compare)
		at += 10
		book.take(encode(changes, "portal", version{at, 1}))
	}
	for i := range 100_000 {
		name := fmt.Sprint("t", i)
		receive(append(newTenant(name, name+".test"), Change{Owner: "tenant:" + name, Kind: Admin, Name: "it@" + name + ".test", Value: yes})...)
	}
	_, err := book.Policy(provider, nil)
	if err != nil {
		b.Fatal(err)
	}
	b.Run("received threshold", func(b *testing.B) {
		for i := 0; b.Loop(); i++ {
			owner := fmt.Sprint("tenant:t", i%100_000)
			if receive(Change{Owner: owner, Kind: Threshold, Name: "tag", Value: "3"}); book.Renew().InForce(owner).Thresholds.Tag == nil {
				b.Fatal("the threshold is not in force")
			}
		}
	})
	b.Run("received tenant", func(b *testing.B) {
		for b.Loop() {
			name := fmt.Sprint("new", at)
			if receive(newTenant(name, name+".test")...); book.Renew().Route(name+".test") == nil {
				b.Fatal("the tenant has no route")
			}
		}
	})
	b.Run("checkpoint", func(b *testing.B) {
		for b.Loop() {
			if err := book.journals[0].writeCheckpoint(b.Context()); err != nil {
				b.Fatal(err)
			}
		}
	})
}
