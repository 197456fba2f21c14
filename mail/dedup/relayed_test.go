package dedup

import "testing"

func TestReadRelayedHeader(t *testing.T) {
	const header = "Message-ID: <1@x.test>\r\n\r\n"
	first := ReadRelayedHeader([]byte(header))
	for field, same := range map[string]bool{
		"X-Attempt": true, "DKIM-Signature": true, "List-Id": true, "Content": true,
		"date": false, "From": false, "Reply-To": false, "To": false, "CC": false, "Subject": false, "Message-ID": false,
		"content-type": false, "Content-Anything": false,
	} {
		if h := ReadRelayedHeader([]byte(field + ": a\r\n b\r\n" + header)); (h.Sum == first.Sum) != same || !h.HasID {
			t.Errorf("with %s: the same message: %t", field, !same)
		}
	}
}
