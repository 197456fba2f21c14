package web

import (
	"fmt"
	"net/http"
	"testing"
	"time"
)

func TestKeptAnswersAreBounded(t *testing.T) {
	now := time.Unix(0, 0)
	c := newPresses(func() time.Time { return now })
	isRepeat := func(visitor string, size int) bool {
		p := &press{form: "same", done: make(chan struct{}), status: http.StatusOK, body: make([]byte, size)}
		if c.begin(visitor, p) != p {
			return true
		}
		c.end(visitor, p)
		return false
	}
	for i := range 100 {
		isRepeat(fmt.Sprint(i), 1<<20)
	}
	isRepeat("huge", maxKept)
	if c.size > maxKept || !isRepeat("99", 0) || !isRepeat("90", 0) || isRepeat("0", 0) || isRepeat("huge", 0) {
		t.Errorf("%d answers of %d octets are kept", c.last.Len(), c.size)
	}
	now = now.Add(OnceLife)
	if isRepeat("later", 0); c.size != pressOverhead {
		t.Errorf("old answers stay: %d octets", c.size)
	}
}
