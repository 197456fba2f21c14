package sender

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"sluice/internal/pace"
)

const (
	// filedAtOnce is the number of labels that are written before they are read back: 100. The queue to Redis drops
	// what it has no room for, and a slow Redis gets nothing for a while.
	filedAtOnce = 100
	// fileTries is how often that is tried, filePause apart: for 15 s.
	fileTries = 60
	filePause = 250 * time.Millisecond
	// All tenants' labels are in one table, so a tenant can file 20,000 new senders in the 36 days for which they last.
	// They are counted in the values of further labels, which all pods have, and which expire with them.
	shareLabels, sendersOfLabel = 80, 250
)

// ErrShare is an error of File.
var ErrShare = errors.New("a tenant's folders can make 20,000 new senders known in 36 days")

var errUnconfirmed = errors.New("no confirmation from Redis")

// File records that the folders of a tenant have good mail of some senders, or mail to them. The tenant "" stands for
// all. Like WrittenTo, it outweighs neither a report nor stopped mail. Unlike the other methods it waits, and returns
// for how many senders it has worked, who are the first of names. Beyond a tenant's share the error is ErrShare.
func (k *Known) File(ctx context.Context, tenant string, names []string) (int, error) {
	if k == nil || tenant == "" {
		return k.setFiled(ctx, tenant, names, seen)
	}
	subjects := make([][]byte, shareLabels)
	for i := range subjects {
		subjects[i] = subjectOf("share\x00"+strings.ToLower(tenant), strconv.Itoa(i))
	}
	counts, err := k.readConfirmed(ctx, subjects)
	if err != nil {
		return 0, err
	}
	done := 0
	for some := range slices.Chunk(names, filedAtOnce) {
		values, err := k.readConfirmed(ctx, listFiledSubjects(tenant, some))
		if err != nil {
			return done, err
		}
		fitting := k.chargeShare(subjects, counts, values)
		n, err := k.setFiled(ctx, tenant, some[:fitting], seen)
		done += n
		if err != nil {
			return done, err
		}
		if fitting < len(some) {
			return done, ErrShare
		}
	}
	return done, nil
}

// chargeShare counts the senders who are not filed yet, by their labels' values, and returns how many of all fit.
// counts has the values of the subjects of the tenant's share.
func (k *Known) chargeShare(subjects [][]byte, counts, values []byte) (fitting int) {
	before := slices.Clone(counts)
	for _, value := range values {
		if value != seen {
			at := slices.IndexFunc(counts, func(n byte) bool { return n < sendersOfLabel })
			if at < 0 {
				break
			}
			counts[at]++
		}
		fitting++
	}
	for i, n := range counts {
		if n != before[i] {
			k.Memory.SetLabel(subjects[i], n)
		}
	}
	return fitting
}

// readConfirmed returns the values of labels, once Redis answers.
func (k *Known) readConfirmed(ctx context.Context, subjects [][]byte) ([]byte, error) {
	for range fileTries {
		if values, ages := k.Memory.Labels(subjects...); slices.Min(ages) >= 0 {
			return values, nil
		}
		if !pace.Sleep(ctx, filePause) {
			break
		}
	}
	return nil, errUnconfirmed
}

func listFiledSubjects(tenant string, names []string) (subjects [][]byte) {
	for _, name := range names {
		subjects = append(subjects, subjectOf(filedBy(tenant), name))
	}
	return subjects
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
		n, err := k.setConfirmed(ctx, listFiledSubjects(tenant, some), value)
		done += n
		if err != nil {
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
		if values, ages := k.Memory.Labels(subjects...); slices.Min(ages) >= 0 {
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

func filedBy(tenant string) string { return "filed\x00" + strings.ToLower(tenant) }
