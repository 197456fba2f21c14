package connection

import (
	"net/netip"
	"testing"
	"time"

	"sluice/filter"
	"sluice/filter/filtertest"
	"sluice/test/smtptest"
)

func one(ip string, e Event) key { return key{e, netip.MustParsePrefix(ip)} }

// Most events are allowed at once, and then one more after each Per/Most, however often the client
// tries.
func TestRate(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		table := newTable()
		c := claim{one("192.0.2.1/32", Messages), Rate{10, time.Minute}}
		passed := func(tries int) (n int) {
			for range tries {
				if table.take(c) < 0 {
					n++
				}
			}
			return n
		}
		if n := passed(1000); n != 10 {
			t.Errorf("%d at once", n)
		}
		time.Sleep(6*time.Second - 1)
		if n := passed(1000); n != 0 {
			t.Errorf("%d too early", n)
		}
		time.Sleep(time.Nanosecond)
		if n := passed(1000); n != 1 {
			t.Errorf("%d when one share has passed", n)
		}
		time.Sleep(24 * time.Hour)
		if n := passed(1000); n != 10 {
			t.Errorf("%d after a day", n)
		}
	})
}

// An event that exceeds one rate does not count for the other.
func TestTwoRates(t *testing.T) {
	table := newTable()
	address := claim{one("192.0.2.1/32", Messages), Rate{2, time.Hour}}
	net := claim{one("192.0.2.0/24", Messages), Rate{1, time.Hour}}
	for i, want := range []int{-1, 1, 1} {
		if got := table.take(address, net); got != want {
			t.Errorf("%d: %d, want %d", i, got, want)
		}
	}
	if table.take(address) != -1 || table.take(address) != 0 {
		t.Error("the address's rate was used")
	}
	if table.take(address, claim{key: net.key}) != 0 {
		t.Error("no rate for the net")
	}
}

// In a flood from far more addresses than the table has places, nobody is refused wrongly, and a
// client above its rate stays refused.
func TestFlood(t *testing.T) {
	table := newTable()
	rate := Rate{20, time.Hour}
	heavy := claim{one("192.0.2.1/32", Sessions), rate}
	for table.take(heavy) < 0 {
	}
	var b [16]byte
	b[0] = 0x20
	for i := range 4 * tableSize {
		b[2], b[3], b[4], b[5] = byte(i>>24), byte(i>>16), byte(i>>8), byte(i)
		if table.take(claim{key{Sessions, netip.PrefixFrom(netip.AddrFrom16(b), 64)}, rate}) >= 0 {
			t.Fatal("refused after one session")
		}
	}
	if table.take(heavy) < 0 {
		t.Error("the heavy one is forgotten")
	}
}

func TestRatesOfSenders(t *testing.T) {
	m := newModule(t, ". SERVFAIL")
	set := func(address, net Rates) {
		m.settings.PerAddress, m.settings.PerNet = address, net
		m.settings.Unlimited = []netip.Prefix{netip.MustParsePrefix("198.51.100.0/24")}
		m = New(m.settings)
	}
	try := func(ip, want string) {
		t.Helper()
		if got := found(t, m, from(ip, "mail.x.test")); got != want {
			t.Errorf("%s: %q, want %q", ip, got, want)
		}
	}
	set(Rates{Sessions: {1, time.Hour}, Recipients: {2, time.Hour}}, Rates{Messages: {3, time.Hour}})
	try("192.0.2.1", "")
	try("192.0.2.1", "session_rate")
	try("192.0.2.1", "session_rate recipient_rate")
	try("192.0.2.2", "message_rate")
	try("192.0.3.2", "")
	for range 5 {
		try("198.51.100.1", "")
	}
	// An IPv6 /64 counts as one address, and a /48 as one network.
	try("2001:db8::1", "")
	try("2001:db8::2", "session_rate")
	try("2001:db8:0:1::", "")
	try("2001:db8:0:2::", "message_rate")
	try("2001:db8:1::", "")

	// After a reload the counts go on.
	next := New(m.settings)
	next.Succeed(m.Entry().Module)
	m = next
	try("192.0.3.2", "session_rate")
	m.settings.PerAddress = Rates{}
	m.settings.PerNet = Rates{}
	next = New(m.settings)
	next.Succeed(m)
	m = next
	try("192.0.3.2", "")
}

// A refusal names the network that exceeds its rate. Recipients within the rate are accepted.
func TestRateFinding(t *testing.T) {
	m := newModule(t, ". SERVFAIL")
	m.settings.PerNet = Rates{Recipients: {1, time.Hour}}
	m = New(m.settings)
	r := filtertest.Run(t, m.Entry().Module, filtertest.Message{
		Session: from("192.0.2.1", "x.test"), Envelope: filter.Envelope{Recipients: make([]filter.Recipient, 3)},
	})
	refused := 0
	for _, f := range r.Recipients {
		if len(f) == 0 {
			continue
		}
		refused++
		if f[0].Text != "Too many recipients from 192.0.2.0/24, try again later" || f[0].Detail != "net" || f[0].Enhanced != "5.7.0" {
			t.Errorf("%+v", f[0])
		}
	}
	if refused != 2 {
		t.Errorf("%d refused", refused)
	}
}

func BenchmarkTake(b *testing.B) {
	table := newTable()
	address, net := claim{one("192.0.2.1/32", Messages), Rate{1e6, time.Second}}, claim{one("192.0.2.0/24", Messages), Rate{1e6, time.Second}}
	b.ReportAllocs()
	for b.Loop() {
		table.take(address, net)
	}
}
