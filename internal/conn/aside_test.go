package conn

import (
	"strings"
	"testing"
)

func TestAside(t *testing.T) {
	ran := false
	Aside(func() { ran = true }).Wait()
	if !ran {
		t.Error("Wait returned before f")
	}
}

// A panic in the other goroutine is passed on with its place, but without its value.
func TestAsidePanics(t *testing.T) {
	defer func() {
		p, ok := recover().(*Panic)
		if !ok || !strings.HasPrefix(p.Place, "conn.breakDown:") {
			t.Errorf("recovered %+v", p)
		}
	}()
	Aside(breakDown).Wait()
	t.Error("no panic")
}

func breakDown() { panic("bug") }
