package reports

import (
	"fmt"
	"testing"

	"sluice/cluster"
)

// BenchmarkRenew is what a pod does each time that others have voted.
func BenchmarkRenew(b *testing.B) {
	d := newDesk(b, cluster.New(cluster.Config{}), noon())
	for n := range uint64(10_000) {
		d.learn(&evidence{network: fmt.Sprint(n % 1000), sketch: d.message(n)})
	}
	for b.Loop() {
		d.Renew()
	}
	b.ReportMetric(float64(len(d.votes)), "campaigns")
}

// BenchmarkSeal is what a receipt costs a message.
func BenchmarkSeal(b *testing.B) {
	d := newDesk(b, cluster.New(cluster.Config{}), noon())
	octets, _ := d.message(1).AppendBinary(nil)
	b.ReportAllocs()
	for b.Loop() {
		d.receipts.seal("abc.1", receipt{Tenant: "y.test", Domain: "x.test", Sketch: octets}, []string{"b@y.test"})
	}
}
