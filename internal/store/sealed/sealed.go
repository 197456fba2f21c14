// Package sealed has the objects that pods keep in stores: encrypted with console.secret, written once, and read by any pod.
//
// A writer makes a name and seals the content for it. A reader lists names and fetches the objects. It learns of each
// that it cannot open whether that is damaged, and so lost, or whether another secret may still open it. What an object
// has, and when it is deleted, is up to the caller.
package sealed

import (
	"bytes"
	"errors"
	"fmt"

	"sluice/store/seal"
)

// A Format seals and opens the objects of one kind. Their plain text is the name, a line feed, and the content. So a
// store cannot return one object for another.
type Format struct {
	Keys    seal.Keys
	Purpose string // for Keys
}

var (
	// ErrUnopened is in the errors for all objects that cannot be opened.
	ErrUnopened = errors.New("it is damaged, or sealed with a secret that is not listed")
	// ErrDamaged is an ErrUnopened for an object that no secret can open.
	ErrDamaged = fmt.Errorf("%w", ErrUnopened)
)

// Seal returns the object with this name and content.
func (f Format) Seal(name string, content []byte) []byte {
	return f.Keys.Seal(f.Purpose, append([]byte(name+"\n"), content...))
}

// Open returns the content of the object with this name, which has at least 15 bytes. The error is ErrDamaged if that is
// certain. It is ErrUnopened if the object is of somebody else, of another name, or of a secret that is no longer
// listed, or is damaged so that it looks like that.
func (f Format) Open(name string, object []byte) ([]byte, error) {
	start := []byte(name + "\n")
	plain, opened := f.Keys.Open(f.Purpose, object)
	if !opened && f.Keys.IsDamaged(f.Purpose, object, start) {
		return nil, ErrDamaged
	}
	content, named := bytes.CutPrefix(plain, start)
	if !opened || !named {
		return nil, ErrUnopened
	}
	return content, nil
}
