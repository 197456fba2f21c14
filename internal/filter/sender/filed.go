package sender

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"sluice/internal/cluster/pace"
)

const (
	// filedAtOnce is the number of labels that are written before they are read back: 100. The queue to Redis drops
	// what it has no room for, and a slow Redis gets nothing for a while.
	filedAtOnce = 100
	// fileTries is how often that is tried, filePause apart: for 15 s.
	fileTries = 60
	filePause = 250 * time.Millisecond
)

var errUnconfirmed = errors.New("no confirmation from Redis")

// File records that the folders of a tenant have good mail of some senders, or mail to them. The tenant "" stands for
// all. Like WrittenTo, it outweighs neither a report nor stopped mail. Unlike the other methods it waits, and returns
// for how many senders it has worked.
func (k *Known) File(ctx context.Context, tenant string, names []string) (int, error) {
	return k.setFiled(ctx, tenant, names, seen)
}

// Unfile takes File back, and returns for how many senders there was anything to take back.
func (k *Known) Unfile(ctx context.Context, tenant string, names []string) (int, error) {
	return k.setFiled(ctx, tenant, names, withdrawn)
}

func (k *Known) setFiled(ctx context.Context, tenant string, names []string, value byte) (done int, err error) {
	if k == nil {
		return 0, nil
	}
	for some := range slices.Chunk(names, filedAtOnce) {
		var subjects [][]byte
		for _, name := range some {
			subjects = append(subjects, subjectOf(filedBy(tenant), name))
		}
		n, err := k.setConfirmed(ctx, subjects, value)
		if done += n; err != nil {
			return done, err
		}
	}
	return done, nil
}

// setConfirmed gives labels a value, or renews it, until they are read with it. It removes only those that exist, and
// returns the number that it has set or removed.
func (k *Known) setConfirmed(ctx context.Context, subjects [][]byte, value byte) (n int, err error) {
	written := false
	for range fileTries {
		if values, ages := k.Memory.Labels(subjects...); ages[0] >= 0 {
			missing := 0
			for i, subject := range subjects {
				if values[i] != value || !written && value != withdrawn {
					k.Memory.SetLabel(subject, value)
					missing++
				}
			}
			if missing == 0 {
				return n, nil
			}
			if !written {
				n, written = missing, true
				continue
			}
		}
		if !pace.Sleep(ctx, filePause) {
			break
		}
	}
	return 0, errUnconfirmed
}

// Pass records that a message of a sender has passed Vetting.
func (k *Known) Pass(name string) { k.keep(name, "passed", seen) }

func filedBy(tenant string) string { return "filed\x00" + strings.ToLower(tenant) }
