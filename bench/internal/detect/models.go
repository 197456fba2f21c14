package detect

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"sluice/bench/internal/models"
	"sluice/bench/internal/testmail"
)

// forgetReplayed makes the run's binary one whose file is made from none of the collections that are replayed.
// It returns a note for the result, or "" if that is so already.
func (d *detectRun) forgetReplayed(ctx context.Context, f models.File, trials []*trial) (note string, err error) {
	others := slices.DeleteFunc(slices.Clone(f.Collections), func(name string) bool {
		return slices.ContainsFunc(trials, func(t *trial) bool { return strings.TrimSuffix(t.Collection, testmail.DamagedMark) == name })
	})
	if len(others) == len(f.Collections) {
		return "", nil
	}
	path, err := d.Sluice(ctx)
	if err != nil {
		return "", err
	}
	program, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	at := bytes.Index(program, []byte(f.Content))
	if at < 0 && bytes.Contains(program, []byte(f.Mark)) {
		return "", fmt.Errorf("the binary has another %s than this checkout, which may be made from this mail", f.Title)
	} else if at < 0 {
		return "", nil
	}
	d.Say("making the %s without the replayed collections", f.Title)
	var stored []*testmail.Stored
	if len(others) > 0 {
		if stored, err = testmail.ReadCollections(d.folder, 1, true, others...); err != nil && !errors.Is(err, testmail.ErrNoMessages) {
			return "", err
		}
	}
	content, err := f.Make(ctx, stored)
	if err != nil {
		return "", err
	}
	if len(content) != len(f.Content) {
		return "", fmt.Errorf("the written examples have changed: run the command %s first", f.Command)
	}
	copy(program[at:], content) // a build with another file would take a minute, and --sluice has no source
	d.Binary = filepath.Join(d.Scratch, "sluice.refitted")
	note = fmt.Sprintf("the %s was made anew without the replayed collections, from the written examples and collections of %d messages", f.Title, len(stored))
	return note, os.WriteFile(d.Binary, program, 0o755)
}
