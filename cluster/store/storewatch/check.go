package storewatch

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"sluice/cluster/store"
)

const (
	// checkPrefix begins the names of the objects that Check writes. The time follows, so that names sort by age.
	checkPrefix = "check/"
	checkLayout = "20060102T150405"
	// checkTime bounds one Check: 20 s.
	checkTime = 20 * time.Second
	// leftOver is the age at which an object is taken to be from a Check that was cut off: 1 hour, more than
	// S3 servers let clocks differ.
	leftOver = time.Hour
)

// Faults that no single request shows.
var (
	errForgets = &store.Error{
		Problem: "the store does not return what was just written",
		Remedy:  "Remove any cache between Sluice and the store.",
	}
	errUnlisted = &store.Error{
		Problem: "the store does not list what was just written",
		Remedy:  "Use a store whose lists are always up to date.",
	}
)

// Check writes an object of random octets, reads it, finds it in a list and deletes it. The error names the
// first request that failed.
func Check(ctx context.Context, s store.Store) error {
	ctx, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	now, data := time.Now().UTC(), make([]byte, 64)
	rand.Read(data)
	name := checkPrefix + now.Format(checkLayout) + "-" + rand.Text()
	if err := s.Put(ctx, name, data); err != nil {
		return fmt.Errorf("put: %w", err)
	}
	names, err := readBack(ctx, s, name, data)
	fresh, _ := slices.BinarySearch(names, checkPrefix+now.Add(-leftOver).Format(checkLayout))
	for _, name := range append(names[:fresh:fresh], name) {
		if failed := s.Delete(ctx, name); failed != nil && err == nil {
			err = fmt.Errorf("delete: %w", failed)
		}
	}
	return err
}

// readBack reads an object that was just written, and returns the names of all objects of checks.
func readBack(ctx context.Context, s store.Store, name string, data []byte) ([]string, error) {
	got, err := s.Get(ctx, name)
	if errors.Is(err, store.ErrNone) || err == nil && !bytes.Equal(got, data) {
		err = errForgets
	}
	if err != nil {
		return nil, fmt.Errorf("get: %w", err)
	}
	names, err := s.List(ctx, checkPrefix, "")
	if err == nil && !slices.Contains(names, name) {
		err = errUnlisted
	}
	if err != nil {
		return nil, fmt.Errorf("list: %w", err)
	}
	return names, nil
}

// A Result is a line of "check-config --connect".
type Result struct {
	Store   string `json:"store"`
	Works   bool   `json:"works"`
	Problem string `json:"problem,omitempty"` // with its remedy; empty: none
}

// Report returns the result of Check for people.
func Report(ctx context.Context, s store.Store) Result {
	err := Check(ctx, s)
	if err == nil {
		return Result{Store: s.Name(), Works: true}
	}
	problem := err.Error()
	if e, ok := errors.AsType[*store.Error](err); ok && e.Err != nil {
		problem += fmt.Sprintf(" (%.300s)", e.Err)
	}
	return Result{Store: s.Name(), Problem: problem + ". " + Remedy(err)}
}

func (r Result) String() string {
	if r.Works {
		return "store " + r.Store + ": writes, reads, lists and deletes"
	}
	return "store " + r.Store + ": " + r.Problem
}
