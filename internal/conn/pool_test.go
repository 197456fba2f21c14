package conn

import "testing"

// Connections are handed out in order, and never more than the limit.
func TestPool(t *testing.T) {
	any := func(int) bool { return true }
	p := Pool[int]{Limit: 1}
	if _, ok := p.Open(); !ok {
		t.Fatal("no first connection")
	}
	if _, ok := p.Open(); ok {
		t.Error("a second one of one")
	}
	first, second, third := NewWaiter(any), NewWaiter(func(int) bool { return false }), NewWaiter(any)
	for _, w := range []*Waiter[int]{first, second, third} {
		p.Wait(w)
	}
	if p.Busy() != 4 {
		t.Errorf("%d busy", p.Busy())
	}
	if !p.Put(7, 1) || <-first.Ready != 7 {
		t.Error("the first who waits has not got the connection")
	}
	if p.Put(7, 1) || <-second.Ready != 0 {
		t.Error("the second has not got the right to open one, which alone fits")
	}
	p.SetLimit(2)
	if p.Cancel(third) || <-third.Ready != 0 {
		t.Error("a higher limit serves nobody")
	}
	p.Put(8, 2)
	p.Put(9, 2)
	if c, found := p.Take(any); !found || c != 9 || len(p.Idle) != 1 {
		t.Errorf("got %d, %v, of %v", c, found, p.Idle)
	}
	if evicted, ok := p.Open(); !ok || evicted != 8 {
		t.Errorf("no room in place of an unused one: %d, %v", evicted, ok)
	}
	p.Put(8, 2)
	if dead := p.Expire(any); len(dead) != 1 || p.Total != 1 {
		t.Errorf("%v are old, %d left", dead, p.Total)
	}
	if p.Put(9, 0); p.Total != 0 {
		t.Errorf("%d left at the end", p.Total)
	}
}
