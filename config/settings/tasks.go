package settings

import "sync"

// tasks counts the calls to slow stores and pods that continue after Put has returned. Unlike
// with a sync.WaitGroup, the first task may start while somebody already waits: people make
// changes until a process ends.
type tasks struct {
	ended sync.Cond // its lock guards n
	n     int
}

func (t *tasks) start(f func()) {
	t.add(1)
	go func() {
		defer t.add(-1)
		f()
	}()
}

func (t *tasks) add(n int) {
	t.ended.L.Lock()
	defer t.ended.L.Unlock()
	t.n += n
	t.ended.Broadcast()
}

// wait returns when there are no tasks.
func (t *tasks) wait() {
	t.ended.L.Lock()
	defer t.ended.L.Unlock()
	for t.n > 0 {
		t.ended.Wait()
	}
}
