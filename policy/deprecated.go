package policy

import (
	"io"
	"log/slog"
)

// A ListBuilder makes a List. The zero value is ready.
//
// Deprecated: Use [List.Add] and [ReadEntries].
type ListBuilder struct{ list List }

// Add adds one entry.
func (b *ListBuilder) Add(entry string) error { return b.list.Add(entry) }

// Read adds the entries of a file.
func (b *ListBuilder) Read(r io.Reader) error { return ReadEntries(r, b.Add) }

// List returns what was added.
func (b *ListBuilder) List() *List { return &b.list }

// String returns a placeholder, not the address.
//
// Deprecated: fmt prints the placeholder by itself.
func (Mailbox) String() string { return hiddenMailbox }

// LogValue returns a placeholder.
//
// Deprecated: slog gets the placeholder from MarshalText.
func (Mailbox) LogValue() slog.Value { return slog.StringValue(hiddenMailbox) }
