// Package sealed has the objects that pods keep in stores: encrypted with console.secret, written once, and read by any pod.
//
// The beginning of a name says of which kind an object is. One table has for each kind how it is sealed, and how long a
// store may take. [Objects] put, list, fetch and delete by that table, and a [Resealer] seals all its kinds anew. A reader
// learns of each object that it cannot open whether that is damaged, and so lost, or whether another secret may still
// open it. What an object has, what the rest of its name is, and when it is deleted, is up to the caller.
package sealed

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"sluice/cluster/seal"
)

// kinds has all kinds of sealed objects. A Resealer goes through them in this order, so the most important come first.
// Prefix, purpose and binding are released formats, which never change.
var kinds = []kind{
	{prefix: "checkpoint/", purpose: "settings"},
	{prefix: "state/", purpose: "settings"},
	{prefix: "registers/1/", purpose: "kept", list: 10 * time.Second},
	{prefix: "certificates/1/", purpose: "certificates", move: 5 * time.Second, list: 5 * time.Second},
	{prefix: "tables/1/", purpose: "kept", list: 10 * time.Second},
	{prefix: "counts/", binding: nameIsPurpose, list: 2 * time.Minute, atOnce: 16},
	{prefix: "told/1/", purpose: "told", binding: leftToReader, move: 30 * time.Second, list: 30 * time.Second},
	{prefix: "learned/1/", purpose: "learned examples", binding: leftToReader, move: 2 * time.Minute, atOnce: 1},
	{prefix: "origins/1/", purpose: "origins", move: 30 * time.Second, list: 5 * time.Minute, atOnce: 16},
	{prefix: "held/", purpose: "tracking", binding: leftToReader, move: 30 * time.Second, list: 5 * time.Minute},
	{prefix: "tracking/", purpose: "tracking", binding: leftToReader, move: 30 * time.Second, list: 5 * time.Minute},
}

// A kind is the objects whose names have a prefix.
type kind struct {
	prefix  string
	purpose string // for seal.Keys
	binding binding

	// move is how long stores may take to write or return an object, and list to return names. Zero means 60 s. A
	// deletion gets the shorter of them. Where a person waits, the caller's context ends sooner.
	move, list time.Duration
	// atOnce is the largest number of requests that one call makes in parallel. Zero means 8.
	atOnce int
}

// A binding is how a name is tied to its content, so that a store cannot return one object for another.
type binding int

const (
	nameInText    binding = iota // the plain text is the name, a line feed, and the content; new kinds take this
	nameIsPurpose                // each object has a key of its own
	leftToReader                 // the plain text is the content
)

// findKind returns the kind of a name or a prefix, with its defaults. If there is none, its prefix is empty.
func findKind(name string) (k kind) {
	for _, row := range kinds {
		if strings.HasPrefix(name, row.prefix) {
			k = row
		}
	}
	k.move, k.list, k.atOnce = cmp.Or(k.move, time.Minute), cmp.Or(k.list, time.Minute), cmp.Or(k.atOnce, 8)
	return k
}

var (
	// ErrUnopened is in the errors for all objects that cannot be opened, or whose reader refuses them.
	ErrUnopened = errors.New("it is damaged, or sealed with a secret that is not listed")
	// ErrDamaged is an ErrUnopened for an object that no secret can open.
	ErrDamaged = fmt.Errorf("%w", ErrUnopened)
)

// frame returns the purpose of an object, and what stands before the content in its plain text.
func (k kind) frame(name string) (purpose string, start []byte) {
	switch k.binding {
	case nameInText:
		return k.purpose, []byte(name + "\n")
	case nameIsPurpose:
		return name, nil
	}
	return k.purpose, nil
}

func (k kind) seal(keys seal.Keys, name string, content []byte) []byte {
	purpose, start := k.frame(name)
	if start != nil {
		content = append(start, content...)
	}
	return keys.Seal(purpose, content)
}

// open returns the content of an object. The error is ErrDamaged if that is certain, which takes a name of at least 15
// bytes in the plain text. It is ErrUnopened if the object is of somebody else, of another name, or of a secret that is no
// longer listed, or is damaged so that it looks like that.
func (k kind) open(keys seal.Keys, name string, object []byte) ([]byte, error) {
	purpose, start := k.frame(name)
	plain, opened := keys.Open(purpose, object)
	if !opened && start != nil && keys.IsDamaged(purpose, object, start) {
		return nil, ErrDamaged
	}
	content, named := bytes.CutPrefix(plain, start)
	if !opened || !named {
		return nil, ErrUnopened
	}
	return content, nil
}
