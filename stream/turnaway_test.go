package stream_test

import (
	"slices"
	"testing"
	"time"

	"sluice/stream"
	"sluice/test/smtptest"
)

// Each kind of 421 has a record that names it, also if the client has sent nothing, or a message before.
func TestEach421IsRecorded(t *testing.T) {
	for name, c := range map[string]struct {
		rule    string
		verdict stream.Verdict
		before  int // other records
		lines   []string
	}{
		"silence":           {"smtp.idle", stream.TurnedAway, 0, nil},
		"a browser":         {"smtp.http", stream.NoMessage, 0, []string{"GET / HTTP/1.1"}},
		"errors":            {"smtp.errors", stream.NoMessage, 0, []string{"X", "X"}},
		"errors after MAIL": {"smtp.errors", stream.TurnedAway, 1, []string{"MAIL FROM:<a@x.test>", "X", "X"}},
		"NOOP after MAIL":   {"smtp.idle_commands", stream.TurnedAway, 1, []string{"MAIL FROM:<a@x.test>", "NOOP", "NOOP"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := startSluice(t, startServer(t, nil), func(conf *config) {
				conf.Setup.Limits.Errors, conf.Setup.Limits.IdleCommands = 2, 1
				if c.lines == nil {
					conf.Setup.Timeouts.SenderCommand = 300 * time.Millisecond
				}
			})
			client := smtptest.Dial(t, s.addr)
			client.Want("220 *")
			for i, line := range c.lines {
				if client.Send(line); i < len(c.lines)-1 {
					client.Want("*")
				}
			}
			client.Want("421 *")
			client.Closed()
			client.Close()
			all := s.records(c.before + 1)
			i := slices.IndexFunc(all, func(r stream.Record) bool { return r.ID == "" })
			if i < 0 || all[i].Rule != c.rule || all[i].Verdict != c.verdict || all[i].Code != 421 || !all[i].Peer.IsValid() {
				t.Errorf("%+v", all)
			}
		})
	}
}
