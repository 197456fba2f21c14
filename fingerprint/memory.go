package fingerprint

import (
	"fmt"
	"unsafe"

	"golang.org/x/sys/unix"
)

// allocate returns zeroed memory outside Go's heap. On the heap, the garbage collector would read
// these gigabytes again and again, and let the heap grow in proportion. The memory is excluded from
// core dumps, and unused pages take no space.
func allocate(octets int64) ([]byte, error) {
	b, err := unix.Mmap(-1, 0, int(octets), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE|unix.MAP_NORESERVE)
	if err != nil {
		return nil, fmt.Errorf("allocate %d octets for fingerprints: %w", octets, err)
	}
	if err := unix.Madvise(b, unix.MADV_DONTDUMP); err != nil {
		return nil, fmt.Errorf("keep fingerprints out of cores: %w", err)
	}
	return b, nil
}

// preferHugePages is for a table that a few messages touch all over. With small pages, nearly each access would miss the
// processor's cache of pages (TLB).
func preferHugePages(table []byte) {
	_ = unix.Madvise(table, unix.MADV_HUGEPAGE) // not every kernel has them
}

// as returns memory as a slice of numbers or entries. They are aligned, because mappings begin at a
// page.
func as[T uint32 | uint64 | entry](b []byte) []T {
	var one T
	return unsafe.Slice((*T)(unsafe.Pointer(unsafe.SliceData(b))), len(b)/int(unsafe.Sizeof(one)))
}
