package policy

import (
	"net/netip"
	"testing"
)

// A client's field is removed from everybody's mail, so it must not be one that mail needs.
func TestRelayFieldIsNoOrdinaryOne(t *testing.T) {
	for name, ok := range map[string]bool{"X-Relay-Key": true, "Relay-Key": true, "subject": false, "From": false, "Content-Type": false} {
		_, err := New(Settings{
			Routes: []Route{{Domains: []string{"y.test"}, TLS: TLSNone, Servers: []Server{{Address: "127.0.0.1:9"}}}},
			Relay: RelaySettings{Clients: []RelayClient{
				{Name: "cloud", Networks: []netip.Prefix{netip.MustParsePrefix("192.0.2.0/24")}, FieldName: name, FieldValue: "key"},
			}},
		})
		if (err == nil) != ok {
			t.Errorf("%s: %v", name, err)
		}
	}
}
