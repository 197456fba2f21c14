package reports

import (
	"bytes"
	"reflect"
	"testing"

	"sluice/fingerprint"
)

// FuzzVote: a vote of another pod is read exactly as written, or refused.
func FuzzVote(f *testing.F) {
	v := vote{
		Campaign: 7, Source: byUser, Ham: true, Voter: subject{1}, Tenant: subject{2}, Owner: 3,
		Sketch: &fingerprint.Sketch{Marks: fingerprint.Marks{Text: []uint32{1, 2}, Exact: [16]byte{9}}},
	}
	octets := v.append(nil)
	if got, err := parseVote(octets); err != nil || !reflect.DeepEqual(got, v) {
		f.Fatalf("%+v, %v", got, err)
	}
	f.Add(octets)
	f.Fuzz(func(t *testing.T, b []byte) {
		if v, err := parseVote(b); err == nil && !bytes.Equal(v.append(nil), b) {
			t.Errorf("%x becomes %x", b, v.append(nil))
		}
	})
}
