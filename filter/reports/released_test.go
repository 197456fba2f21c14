package reports

import (
	"net/mail"
	"strings"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/test/released"
)

func TestReleasedReceiptNamesItsWriter(t *testing.T) {
	released.Sixth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		m, err := mail.ReadMessage(strings.NewReader(released.Sixth.Read(t, "receipt-customer.eml")))
		if err != nil {
			t.Fatal(err)
		}
		s := New(Config{Memory: cluster.New(cluster.Config{Secrets: released.Second.Secrets(t)}), Now: time.Now}).receipts
		if r, err := s.open(m.Header.Get("X-Sluice-Id"), m.Header.Get(ReceiptField)); err != nil || r.Writer != "(elm.test) desk@sign.test" {
			t.Errorf("got %+v, %v", r, err)
		}
	})
}
