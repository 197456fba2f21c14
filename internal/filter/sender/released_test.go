package sender

import (
	"net/mail"
	"strings"
	"testing"

	"sluice/internal/testkit/released"
)

func TestReleasedPassagesAreRead(t *testing.T) {
	for name, want := range map[string]Passage{"proven.eml": Vouched, "unproven.eml": Unproven, "receipt.eml": Unchecked} {
		m, err := mail.ReadMessage(strings.NewReader(released.Third.Read(t, name)))
		if err != nil {
			t.Fatal(err)
		}
		if got, passed := ReadPassage([][]byte{[]byte(m.Header.Get("Received"))}); got != want || !passed {
			t.Errorf("%s: got %d, %t, want %d", name, got, passed, want)
		}
	}
}
