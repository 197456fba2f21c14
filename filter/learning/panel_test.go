package learning

import (
	"math/rand/v2"
	"slices"
	"testing"

	"sluice/test/smtptest"
)

// makeKind returns n examples from a tenant's folders. Kind 0 is the good mail of makeExample, and 1 its spam.
func makeKind(tenant, kind, n int, spam bool) []*example {
	return makeExamples(1_000_000*tenant+1000*kind, n, label{Source: byUser}, func(_ int, x *example) {
		x.Tenant, x.Reporter, x.Spam = uint64(tenant), x.Sender, spam
		for i := 0; i < len(x.list); i += 2 {
			x.list[i] = uint16(1000*kind) + x.list[i]%40
		}
	})
}

// isSpamAt reports whether all of a tenant's panel takes a new message of a kind for spam.
func isSpamAt(shared *model, tenant, kind int) bool {
	f, p := &makeKind(999, kind, 1, false)[0].features, shared.choosePanel(uint64(tenant))
	return p.counts() && !slices.ContainsFunc(p, func(m *model) bool { return m.countPoints(m.weights.sum(f), Second{}) < strangerPoints })
}

// Tenants of any size agree on one kind of spam, and each calls a further kind spam. The last one teaches nothing.
func TestNeighbourTeachesOnlyItself(t *testing.T) {
	smtptest.Unraced(t, "one goroutine teaches and fits")
	for _, tenants := range []int{1, 2, 3, mostPartial, mostPartial + 1, mostApart + 4} {
		random := rand.New(rand.NewPCG(uint64(tenants), 1))
		var all []*example
		for tenant := 1; tenant <= tenants; tenant++ {
			n := 40 + random.IntN(900/tenants)
			all = slices.Concat(all, makeKind(tenant, 0, n, false), makeKind(tenant, 1, n, true), makeKind(tenant, 1+tenant, n, true))
		}
		for _, x := range all {
			x.Arrived = random.Int64()
		}
		for _, room := range []int{0, 8} {
			m := fitAll(t.Context(), noBackground, all, room)
			for at := 1; at <= tenants+1; at++ {
				for teacher := 1; teacher <= tenants; teacher++ {
					unserved := at == teacher && room == 0 && tenants > mostApart
					if got := isSpamAt(m, at, 1+teacher); got != (at == teacher) && !unserved {
						t.Fatalf("%d tenants, %d own models: what %d has taught is spam at %d: %t", tenants, room, teacher, at, got)
					}
				}
				if tenants > 1 && !isSpamAt(m, at, 1) {
					t.Fatalf("%d tenants, %d own models: what all have taught is no spam at %d", tenants, room, at)
				}
			}
		}
	}
}

func TestNeighbourMakesNothingMisfiled(t *testing.T) {
	smtptest.Unraced(t, "one goroutine teaches and fits")
	p := newNetwork().add(t)
	p.learn(LessonConfig{Tenant: "z.test"}, folders(100))
	s := p.learn(LessonConfig{Tenant: "y.test"}, func(add adder) { add(Good, spamStored(500)) })
	if s.Taken.Good != 1 {
		t.Errorf("%+v", s)
	}
}
