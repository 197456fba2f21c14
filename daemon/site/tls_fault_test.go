package site

import (
	"context"
	"errors"
	"testing"

	"sluice/mail/wire"
	"sluice/policy"
)

// A faultyServer fails to reach each address in its own way.
type faultyServer struct {
	Server
	faults map[string]error
}

func (f faultyServer) Reach(_ context.Context, rt *policy.Route, _ string) error {
	return f.faults[rt.Servers[0].Address]
}

func TestFindTLSFault(t *testing.T) {
	s := &Site{}
	s.Parts.Server = faultyServer{faults: map[string]error{
		"plain:25": &wire.ReplyError{Reply: wire.ReplyInsecure, Err: errors.New("server does not offer STARTTLS")},
		"down:25":  &wire.ReplyError{Reply: wire.ReplyUnreachable, Err: errors.New("connection refused")},
	}}
	route := &policy.Route{Servers: []policy.Server{{Address: "good:25"}, {Address: "down:25"}, {Address: "plain:25"}}}
	for address, want := range map[string]string{"good:25": "", "down:25": "", "other:25": "", "plain:25": "server does not offer STARTTLS"} {
		if got := s.FindTLSFault(t.Context(), route, address); got != want {
			t.Errorf("%s: %q, want %q", address, got, want)
		}
	}
}
