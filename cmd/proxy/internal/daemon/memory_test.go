package daemon

import (
	"math"
	"os"
	"testing"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

func TestSoftMemoryLimitIsBelowTheCgroups(t *testing.T) {
	for _, c := range []struct {
		need int64
		hard uint64
		err  error
		want int64
	}{
		{3300, 3000, nil, 2700},
		{2900, 3000, nil, 2700},
		{2000, 3000, nil, 2000},
		{math.MaxInt64, 3000, nil, 2700},
		{3300, math.MaxUint64, nil, 3300},
		{3300, 0, memlimit.ErrNoLimit, 3300},
		{3300, 0, os.ErrPermission, 3300},
	} {
		if got := capMemory(c.need, func() (uint64, error) { return c.hard, c.err }); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}
