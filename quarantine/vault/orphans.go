package vault

import (
	"context"
	"errors"
	"strings"

	"sluice/cluster/store"
)

// HasWaitingMail reports whether a store has mail that waits for its server, and that no mark in any store has ended. It needs
// no key, and so is for a program that has no vault any more. The error is that of the stores that did not answer.
func HasWaitingMail(ctx context.Context, stores []store.Store) (bool, error) {
	waits, errs := map[string]bool{}, []error(nil)
	for _, s := range stores {
		for after := ""; ; {
			names, err := store.ListPage(ctx, s, Waiting.prefix(), after, pageSize)
			for _, object := range names {
				path, mark, _ := strings.Cut(object, ".")
				_, seen := waits[path]
				if _, isEntry := parseName(path); isEntry && mark == "" && !seen {
					waits[path] = true
				} else if strings.HasPrefix(mark, markSent) || strings.HasPrefix(mark, markGone) {
					waits[path] = false
				}
			}
			errs = append(errs, err)
			if len(names) < pageSize {
				break
			}
			after = names[len(names)-1]
		}
	}
	for _, is := range waits {
		if is {
			return true, nil
		}
	}
	return false, errors.Join(errs...)
}
