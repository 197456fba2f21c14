package main

import (
	"testing"
)

// All configurations of a program share one unpack.Memory, whose limit follows the newest.
func TestUnpackMemoryIsShared(t *testing.T) {
	p := newTestProgram(t, goodConfig(t, "limits: {memory: 2GiB}\n"))
	first := p.state.Load().conf.contentModule()
	next, err := p.build(mustLoad(t, goodConfig(t, "limits: {memory: 1MiB}\ncontent: {unpack: {memory: 16MiB, depth: 3}}\n")))
	if err != nil {
		t.Fatal(err)
	}
	second := next.conf.contentModule()
	if first.Memory == nil || first.Memory != second.Memory {
		t.Error("each configuration has its own memory")
	}
	if second.Unpack.Depth != 3 {
		t.Errorf("depth %d", second.Unpack.Depth)
	}
	if got := p.state.Load().conf.UnpackMemory(); got != 1<<30 {
		t.Errorf("share of 2 GiB: %d", got)
	}
	if got := next.conf.UnpackMemory(); got != 16<<20 { // one message can always be unpacked
		t.Errorf("share of 1 MiB: %d", got)
	}
}
