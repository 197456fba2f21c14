package traffic

import "testing"

// A digest finds the ledger field after any header, however the message is divided.
func TestDigest(t *testing.T) {
	m := MakeMail(1, 2, 5000, KindOrdinary, 1)
	whole := append([]byte("Received: from a\r\n\tby b\r\n"), m.Content...)
	for _, size := range []int{1, 7, 64, 1000, len(whole)} {
		var d digest
		for p := whole; len(p) > 0; p = p[min(size, len(p)):] {
			d.write(p[:min(size, len(p))])
		}
		if d.id != m.ID || d.hex() != m.Sum || d.length != m.Length {
			t.Errorf("pieces of %d: id %q, %d octets", size, d.id, d.length)
		}
	}
	var none digest
	none.write([]byte("Subject: x\r\n\r\nbody\r\n"))
	if none.id != "" || none.hex() != "" {
		t.Errorf("a message without the field has id %q", none.id)
	}
}
