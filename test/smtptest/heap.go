package smtptest

import "runtime"

// Heap returns the bytes of live heap objects. It collects garbage until the number settles,
// since pools and finalizers of earlier tests need two or three rounds.
func Heap() int64 {
	var m runtime.MemStats
	for last := uint64(0); ; last = m.HeapAlloc {
		runtime.GC()
		runtime.ReadMemStats(&m)
		if last != 0 && last <= m.HeapAlloc+m.HeapAlloc/1000 {
			return int64(m.HeapAlloc)
		}
	}
}
