package vault

import (
	"archive/tar"
	"cmp"
	"context"
	"errors"
	"io"
	"iter"
	"time"
)

// ErrNotSealed means that ExportUnopened has left out an entry, as its owner's key would not open it.
var ErrNotSealed = errors.New("the copy is sealed to vault.key, and not to its owner's key")

// ExportUnopened writes the entries that only their owner's key opens as a tar archive, with their pieces and under their
// names in the stores. It counts as Export does. Without that key it cannot verify them.
func (v *Vault) ExportUnopened(ctx context.Context, to io.Writer, entries iter.Seq2[Entry, error]) (int, error) {
	out := tar.NewWriter(to)
	messages, err := exportEach(entries, func(e Entry) error {
		if _, err := v.readCard(ctx, e); !errors.Is(err, ErrOtherKey) {
			return cmp.Or(err, ErrNotSealed)
		}
		n, _ := parseID(e.ID) // readCard has parsed it
		for piece, err := range v.newLister().scanObjects(ctx, n.shelf.dayPrefix(n.day)+pieceDir+n.message+".", "") {
			if err == nil {
				err = v.archiveObject(ctx, out, piece, e.Time)
			}
			if err != nil {
				return err
			}
		}
		// The entry comes last, so that an archive that is cut off has none without its pieces.
		return v.archiveObject(ctx, out, listed{path: n.path, has: e.has}, e.Time)
	})
	return messages, errors.Join(err, out.Close())
}

func (v *Vault) archiveObject(ctx context.Context, out *tar.Writer, object listed, at time.Time) error {
	var content []byte
	err := v.fetch(ctx, wanted{path: object.path, has: object.has, accept: func(data []byte) error {
		content = data
		return nil
	}})
	if err == nil {
		err = out.WriteHeader(&tar.Header{Name: object.path, Mode: 0o600, Size: int64(len(content)), ModTime: at})
	}
	if err == nil {
		_, err = out.Write(content)
	}
	return err
}
