package reports

import (
	"fmt"
	"testing"
	"time"

	"sluice/cluster/seal"
)

func TestReceiptOfAThousandRecipients(t *testing.T) {
	s := sealer{keys: seal.New([]byte("secret")), now: time.Now}
	var to []string
	for i := range 1000 {
		to = append(to, fmt.Sprintf("u%d@y.test", i))
	}
	r, err := s.open("id", s.seal("id", receipt{Sketch: make([]byte, 600)}, to))
	if err != nil || !r.names(to[999]) {
		t.Error(err)
	}
}
