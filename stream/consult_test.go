package stream_test

import (
	"testing"

	"sluice/filter"
	"sluice/filter/llm"
	"sluice/policy"
	"sluice/test/llmtest"
	"sluice/test/smtptest"
)

// While Redis does not answer, an authenticated sender may be a known one. A pod without people's changes may not know
// who has turned the model off.
func TestUnreadStateSendsNothingToAModel(t *testing.T) {
	t.Parallel()
	for _, row := range []struct {
		missed, incomplete bool
		from               string
		requests           int
	}{
		{false, false, "proven@shop.test", 1}, {true, false, "proven@shop.test", 0}, {true, false, "anybody@shop.test", 1}, {false, true, "anybody@shop.test", 0},
	} {
		server, notes := llmtest.Start(t, llmtest.Say("spam")), new(missingNotes)
		url, _ := llm.ParseURL(server.URL)
		module := &llm.Module{Model: llm.New(llm.Settings{URL: url, Deadline: smtptest.Patience, PerDay: 10, AtOnce: 1}, nil)}
		defer module.Retire()
		s := startSluice(t, startServer(t, nil), withModules(t, filter.Entry{Module: filter.Content{}}, module.Entry(), filter.Entry{Module: witnessing{}}), func(c *config) {
			c.notes = notes
			c.Setup.Policy = newPolicy(t, policy.Settings{Routes: []policy.Route{c.Route}, Incomplete: row.incomplete})
		})
		notes.missed.Store(row.missed)
		c := s.dial()
		c.Envelope(row.from, "ann@y.test")
		reply := c.Data("From: news@shop.test\r\nSubject: News\r\n\r\nHello\r\n")
		if c.Quit(); reply[0] != '2' || len(server.Excerpts()) != row.requests {
			t.Errorf("%+v: %s after %d requests", row, reply, len(server.Excerpts()))
		}
	}
}
