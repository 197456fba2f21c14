package wire

import (
	"fmt"
	"io"
)

// hidden is embedded in types that hold addresses, which must not be logged (I6).
// They print as a placeholder.
type hidden struct{}

// MarshalText returns a placeholder, for slog and encoders.
func (hidden) MarshalText() ([]byte, error) { return []byte(AddressMark), nil }

// Format writes a placeholder, whatever the verb.
func (hidden) Format(f fmt.State, _ rune) { io.WriteString(f, AddressMark) }
