package storewatch

import (
	"context"
	"fmt"
)

// A measurer is a store that knows its free and its whole room, in octets and in files. A bucket does not.
type measurer interface {
	MeasureRoom(ctx context.Context) (free, all [2]uint64, err error)
}

// ampleRoom is the room that is enough however large the disk is: 5 GiB.
const ampleRoom = 5 << 30

// measure notes whether the store is nearly full. A disk that cannot be asked fails its requests as well.
func (s *Store) measure(ctx context.Context) {
	m, can := s.inner.(measurer)
	if !can {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, checkEvery)
	defer cancel()
	free, all, err := m.MeasureRoom(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch s.shortage = ""; {
	case err != nil:
	case free[0] < min(all[0]/10, ampleRoom):
		s.shortage = fmt.Sprintf("%d of %d MiB are free", free[0]>>20, all[0]>>20)
	case free[1] < all[1]/10:
		s.shortage = fmt.Sprintf("it has room for %d more files, of %d", free[1], all[1])
	}
}

// Shortage says how little room the store has left, or returns "" if it has enough.
func (s *Store) Shortage() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.shortage
}
