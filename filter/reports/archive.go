package reports

import (
	"context"
	"time"
)

// An Archive keeps the registers with votes when all pods have stopped, and puts them back.
type Archive interface {
	// Save returns nil once all writes are kept. After an error, none is.
	Save(ctx context.Context, kind byte, writes ...Write) error
	// SaveLater keeps writes that were made already. It does not wait.
	SaveLater(kind byte, writes ...Write)
}

// A Write is the arguments of Memory.Save, without the context and the kind.
type Write = struct {
	Key   [16]byte
	Value []byte
	Life  time.Duration
}

// noArchive keeps nothing.
type noArchive struct{}

func (noArchive) Save(context.Context, byte, ...Write) error { return nil }
func (noArchive) SaveLater(byte, ...Write)                   {}
