package byteset

// An After is a Pair whose first octet is always the same. It is found twice as quickly.
type After struct {
	first byte
	pair  Pair
}

// AfterOctet returns an After for first, an ASCII character, followed by an octet of second.
func AfterOctet(first byte, second *Set) After {
	return After{first, Pair{Where(func(c byte) bool { return c == first }), second}}
}

// Find returns the index of the first pair in b, or len(b).
func (a After) Find(b []byte) int {
	at := skipToAfter(a.first, a.pair.Second, b)
	return at + a.pair.Find(b[at:])
}
