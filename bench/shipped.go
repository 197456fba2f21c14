package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"sluice/filter"
	"sluice/stream/wire"
)

// A shippedFile is a part of the program that is made from public mail and written examples.
type shippedFile struct {
	command, title string
	path           string // below the module's root
	content        string // in this checkout
	mark           string // is in every program that has such a file
	collections    []string
	// make returns a file whose length does not depend on stored.
	make func(ctx context.Context, stored []*storedMail) (string, error)
}

// run is the command that makes the file anew.
func (f shippedFile) run(ctx context.Context, args []string) error {
	fs := newFlags(f.command, "Makes the "+f.title+" anew, from public mail and the written examples, and writes it to "+f.path+".")
	folder := fs.String("folder", "", "folder that the command collect has filled; required")
	if err := parse(fs, args, folder); err != nil {
		return err
	}
	stored, err := readCollections(*folder, 1, true, f.collections...)
	if err != nil {
		return err
	}
	for _, name := range f.collections {
		if !slices.ContainsFunc(stored, func(m *storedMail) bool { return m.collection == name }) {
			return fmt.Errorf("%s lacks the collection %s; the command collect fetches it", *folder, name)
		}
	}
	content, err := f.make(ctx, stored)
	if err != nil {
		return err
	}
	root, err := moduleRoot()
	if err != nil {
		return err
	}
	fmt.Printf("%d octets, SHA-256 %x\n", len(content), sha256.Sum256([]byte(content)))
	return os.WriteFile(filepath.Join(root, f.path), []byte(content), 0o644)
}

// forgetReplayed makes the run's binary one whose file is made from none of the collections that are replayed.
// It returns a note for the result, or "" if that is so already.
func (d *detectRun) forgetReplayed(ctx context.Context, f shippedFile, trials []*trial) (note string, err error) {
	others := slices.DeleteFunc(slices.Clone(f.collections), func(name string) bool {
		return slices.ContainsFunc(trials, func(t *trial) bool { return strings.TrimSuffix(t.collection, damagedMark) == name })
	})
	if len(others) == len(f.collections) {
		return "", nil
	}
	path, err := d.sluice(ctx)
	if err != nil {
		return "", err
	}
	program, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	at := bytes.Index(program, []byte(f.content))
	if at < 0 && bytes.Contains(program, []byte(f.mark)) {
		return "", fmt.Errorf("the binary has another %s than this checkout, which may be made from this mail", f.title)
	} else if at < 0 {
		return "", nil
	}
	d.say("making the %s without the replayed collections", f.title)
	var stored []*storedMail
	if len(others) > 0 {
		if stored, err = readCollections(d.folder, 1, true, others...); err != nil && !errors.Is(err, errNoMessages) {
			return "", err
		}
	}
	content, err := f.make(ctx, stored)
	if err != nil {
		return "", err
	}
	if len(content) != len(f.content) {
		return "", fmt.Errorf("the written examples have changed: run the command %s first", f.command)
	}
	copy(program[at:], content) // a build with another file would take a minute, and --sluice has no source
	d.binary = filepath.Join(d.scratch, "sluice.refitted")
	note = fmt.Sprintf("the %s was made anew without the replayed collections, from the written examples and collections of %d messages", f.title, len(stored))
	return note, os.WriteFile(d.binary, program, 0o755)
}

// passMessage passes a message without recipients to the modules of a chain.
func passMessage(ctx context.Context, chain *filter.Chain, from string, message []byte) {
	path, _ := wire.ParsePath(from) // an error leaves the null path
	visit := chain.Visit()
	defer visit.Close()
	run := visit.Begin(ctx, filter.Envelope{From: path, Size: -1})
	defer run.Close()
	run.Open(nil)
	run.Write(message)
	run.Finish(ctx)
}
