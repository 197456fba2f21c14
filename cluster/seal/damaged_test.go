package seal

import "testing"

func TestIsDamaged(t *testing.T) {
	const start, purpose = "the name of an object\n", "test"
	ours, theirs := New([]byte("new"), []byte("old")), New([]byte("other"))
	sealed := New([]byte("old")).Seal(purpose, []byte(start+"and what is in it"))
	for n := range sealed {
		if !ours.IsDamaged(purpose, sealed[:n], []byte(start)) {
			t.Errorf("the first %d of %d bytes are not damaged", n, len(sealed))
		}
	}
	if !ours.IsDamaged(purpose, make([]byte, len(sealed)), []byte(start)) {
		t.Error("zeros are not damaged")
	}
	if theirs.IsDamaged(purpose, sealed, []byte(start)) {
		t.Error("what another secret opens is damaged")
	}
}
