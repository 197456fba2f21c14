package scan

import (
	"context"
	"errors"
	"testing"

	"sluice/filter"
	"sluice/policy"
	"sluice/stream"
	"sluice/test/smtptest"
)

// A blocking module does not return from a message that is the name of one of its methods, until free is closed.
type blocking struct {
	free    chan struct{}
	message string
}

func (blocking) Name() string { return "blocking" }

func (m blocking) Open(*filter.Session, *filter.Envelope, *filter.Channel) filter.Scanner { return &m }

func (m *blocking) Write(p []byte) {
	m.message = string(p)
	m.blockIn("Write")
}

func (m *blocking) Finish(context.Context) error {
	m.blockIn("Finish")
	return nil
}

func (m *blocking) blockIn(method string) {
	if m.message == "\r\n"+method+"\r\n" {
		<-m.free
	}
}

func (*blocking) Close() {}

func TestScanGoesOnAfterAStuckMessage(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		free := make(chan struct{})
		defer close(free)
		snapshot, err := policy.New(policy.Settings{})
		if err != nil {
			t.Fatal(err)
		}
		s := &Scanner{Ctx: t.Context(), Policy: snapshot}
		chain, err := filter.New(filter.Entry{Module: filter.Content{}}, filter.Entry{Module: &s.Parts}, filter.Entry{Module: blocking{free: free}})
		if err != nil {
			t.Fatal(err)
		}
		s.Use(stream.Setup{Chain: chain}.WithDefaults(), nil)
		for _, c := range []struct {
			body, rule string
			exit       int
		}{
			{"Write", "limit.time", ExitDeferred},
			{"Finish", "blocking.failed", ExitDeferred},
			{"Hello", "", 0},
		} {
			r := s.Scan("a.eml", []byte("\r\n"+c.body+"\r\n"))
			if r.ExitCode() != c.exit || r.Disposition().Rule != c.rule {
				t.Errorf("%s: %+v", c.body, r.Disposition())
			}
		}
		if err := s.Close(); !errors.Is(err, filter.ErrStuck) {
			t.Errorf("Close returns %v", err)
		}
	})
}
