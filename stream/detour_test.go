package stream_test

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"sluice/filter"
	"sluice/policy"
	"sluice/stream"
	"sluice/test/smtptest"
)

// A swaying module publishes rules that the test chooses: one with the first octets, another at the
// message's end.
type swaying struct{ early, late atomic.Pointer[string] }

func (*swaying) Name() string { return "sway" }

func (m *swaying) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	return &swayingScanner{swaying: m, channel: ch}
}

type swayingScanner struct {
	*swaying
	channel *filter.Channel
	begun   bool
}

func (s *swayingScanner) find(rule *string) {
	if rule != nil && *rule != "" {
		s.channel.Publish(policy.Finding{Rule: "sway." + *rule})
	}
}

func (s *swayingScanner) Write([]byte) {
	if !s.begun {
		s.begun = true
		s.find(s.early.Load())
	}
}

func (s *swayingScanner) Finish(context.Context) error {
	s.find(s.late.Load())
	return nil
}

func (*swayingScanner) Close() {}

// A junction is a Server with three routes.
type junction struct {
	*sluice
	module       swaying
	aside, other *smtptest.Server
	config       config
}

// settings returns the settings of the junction, without the named routes.
func (j *junction) settings(without ...string) policy.Settings {
	settings := policy.Settings{Routes: []policy.Route{j.config.Route}}
	quarantine, divert := policy.Quarantine, policy.Divert
	rules := map[string]policy.RuleSetting{}
	for name, action := range map[string]policy.Action{"reject": policy.Reject, "defer": policy.Defer, "discard": policy.Discard, "tag": policy.Tag} {
		rules["sway."+name] = policy.RuleSetting{Action: &action}
	}
	for name, server := range map[string]*smtptest.Server{"aside": j.aside, "other": j.other} {
		if len(without) > 0 && without[0] == name {
			continue
		}
		settings.Routes = append(settings.Routes, policy.Route{
			Name: name, TLS: policy.TLSNone, Servers: []policy.Server{{Address: server.Addr()}},
		})
		rules["sway.to-"+name] = policy.RuleSetting{Action: &divert, Route: name}
		rules["sway.quarantine-"+name] = policy.RuleSetting{Action: &quarantine, Route: name}
	}
	settings.Level.Rules = rules
	return settings
}

// reload puts new settings in force.
func (j *junction) reload(settings policy.Settings) {
	j.t.Helper()
	next := *j.sluice.setup.Load()
	next.Policy = newPolicy(j.t, settings)
	j.sluice.setup.Store(&next)
}

func startJunction(t testing.TB, window int64, change ...func(*smtptest.Server)) *junction {
	t.Helper()
	j := &junction{aside: startServer(t, nil, change...), other: startServer(t, nil)}
	j.sluice = startSluice(t, startServer(t, nil), withModules(t, filter.Entry{Module: &j.module}), lookahead(window), func(c *config) {
		j.config = *c
		c.Setup.Policy = newPolicy(t, j.settings())
	})
	for _, up := range []*smtptest.Server{j.aside, j.other} {
		(&sluice{t: t, up: up}).awaitProbe() // CHUNKING is offered when all have it
	}
	return j
}

// large is a message larger than any window of these tests.
var large = "Subject: x\r\nMessage-ID: <1@x.test>\r\n\r\n" + strings.Repeat(".0123456789\r\n", 9000)

// send sends content from a@x.test, by DATA or by BDAT, and returns the reply and the record.
func (j *junction) send(content string, chunks bool) (string, stream.Record) {
	j.t.Helper()
	c := j.dial()
	c.Envelope("a@x.test", "b@y.test")
	var reply string
	if chunks {
		half := len(content) / 2
		c.Write(fmt.Sprintf("BDAT %d\r\n%s", half, content[:half]))
		if reply = c.Reply(); strings.HasPrefix(reply, "250") {
			c.Write(fmt.Sprintf("BDAT %d LAST\r\n%s", len(content)-half, content[half:]))
			reply = c.Reply()
		}
	} else {
		reply = c.Data(content)
	}
	c.Quit()
	return reply, j.last()
}

// last returns the record of the latest transaction, which is complete before the session reads the
// next command.
func (j *junction) last() stream.Record {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.list[len(j.list)-1]
}

// committed returns how many messages each server has committed.
func (j *junction) committed() [3]int {
	return [3]int{len(j.up.Messages()), len(j.aside.Messages()), len(j.other.Messages())}
}

// A passage is one attempt to send a message, and its expected result.
type passage struct {
	early, late string // findings
	reply       string
	verdict     stream.Verdict
	detour      stream.Detour
	committed   [3]int // so far: at its own server, aside, other
}

// The table in detour.go, row by row. A message larger than its window is committed where its final
// decision sends it, at the latest with the second attempt after the decision has changed.
func TestI1I2Detours(t *testing.T) {
	smtptest.CheckLeaks(t)
	const (
		again = "451 4.7.1 "
		there = "250 2.0.0 Accepted"
	)
	for name, passages := range map[string][]passage{
		"quarantine": {
			{"", "quarantine-aside", again + "[sway.quarantine-aside]", stream.Deferred, stream.DetourNoted, [3]int{}},
			{"", "quarantine-aside", there, stream.Quarantined, stream.DetourTaken, [3]int{0, 1, 0}},
			// The first message was committed, so this is a new one.
			{"", "", "250 ", stream.Delivered, "", [3]int{1, 1, 0}},
		},
		"divert": {
			{"", "to-aside", again, stream.Deferred, stream.DetourNoted, [3]int{}},
			{"tag", "to-aside", there, stream.Diverted, stream.DetourTaken, [3]int{0, 1, 0}},
		},
		"from one to another": {
			{"to-other", "quarantine-aside", again, stream.Deferred, stream.DetourNoted, [3]int{}},
			{"to-other", "quarantine-aside", there, stream.Quarantined, stream.DetourTaken, [3]int{0, 1, 0}},
		},
		"provisional verdict now says so itself": {
			{"", "quarantine-aside", again, stream.Deferred, stream.DetourNoted, [3]int{}},
			{"quarantine-aside", "", there, stream.Quarantined, "", [3]int{0, 1, 0}},
		},
		"clean after all": {
			{"", "quarantine-aside", again, stream.Deferred, stream.DetourNoted, [3]int{}},
			{"", "", again + "[sway.quarantine-aside]", stream.Deferred, stream.DetourMissed, [3]int{}},
			{"", "", "250 ", stream.Delivered, "", [3]int{1, 0, 0}},
		},
		"tagged after all": {
			{"", "quarantine-aside", again, stream.Deferred, stream.DetourNoted, [3]int{}},
			{"", "tag", again + "[sway.quarantine-aside]", stream.Deferred, stream.DetourMissed, [3]int{}},
			{"", "tag", "250 ", stream.Delivered, stream.DetourTaken, [3]int{1, 0, 0}}, // with its marks
		},
		"clean, begun elsewhere": {
			{"to-other", "quarantine-aside", again, stream.Deferred, stream.DetourNoted, [3]int{}},
			{"to-other", "", again, stream.Deferred, stream.DetourMissed, [3]int{}},
			{"to-other", "", there, stream.Diverted, "", [3]int{0, 0, 1}},
		},
		"another route": {
			{"", "quarantine-aside", again, stream.Deferred, stream.DetourNoted, [3]int{}},
			{"", "quarantine-other", again + "[sway.quarantine-other]", stream.Deferred, stream.DetourMissed, [3]int{}},
			{"", "quarantine-other", there, stream.Quarantined, stream.DetourTaken, [3]int{0, 0, 1}},
		},
		"to and fro": {
			{"", "quarantine-aside", again, stream.Deferred, stream.DetourNoted, [3]int{}},
			{"", "", again, stream.Deferred, stream.DetourMissed, [3]int{}},
			{"", "quarantine-aside", again, stream.Deferred, stream.DetourNoted, [3]int{}},
			{"", "", again, stream.Deferred, stream.DetourMissed, [3]int{}},
			{"", "", "250 ", stream.Delivered, "", [3]int{1, 0, 0}},
		},
		"deferred between": {
			{"", "quarantine-aside", again, stream.Deferred, stream.DetourNoted, [3]int{}},
			{"", "defer", again + "[sway.defer]", stream.Deferred, stream.DetourTaken, [3]int{}},
			{"defer", "", again + "[sway.defer]", stream.Deferred, "", [3]int{}},
			{"", "quarantine-aside", there, stream.Quarantined, stream.DetourTaken, [3]int{0, 1, 0}},
		},
		"refused": {
			{"", "quarantine-aside", again, stream.Deferred, stream.DetourNoted, [3]int{}},
			{"", "reject", "550 5.7.1 [sway.reject]", stream.Rejected, stream.DetourTaken, [3]int{}},
			{"", "", "250 ", stream.Delivered, "", [3]int{1, 0, 0}},
		},
		"discarded": {
			{"", "quarantine-aside", again, stream.Deferred, stream.DetourNoted, [3]int{}},
			{"", "discard", "250 ", stream.Discarded, stream.DetourTaken, [3]int{}},
			{"", "", "250 ", stream.Delivered, "", [3]int{1, 0, 0}},
		},
	} {
		for _, chunks := range []bool{false, true} {
			for _, window := range []int64{4000, -1} {
				t.Run(fmt.Sprintf("%s, chunks %t, window %d", name, chunks, window), func(t *testing.T) {
					j := startJunction(t, window)
					for i, a := range passages {
						j.module.early.Store(&a.early)
						j.module.late.Store(&a.late)
						reply, r := j.send(large, chunks)
						if !strings.HasPrefix(reply, a.reply) {
							t.Errorf("attempt %d: got %q, want %q", i+1, reply, a.reply)
						}
						if r.Verdict != a.verdict || r.Detour != a.detour || r.Rule != ruleIn(a.reply, r.Rule) {
							t.Errorf("attempt %d: recorded %s, detour %q, rule %s, want %s, %q", i+1, r.Verdict, r.Detour, r.Rule, a.verdict, a.detour)
						}
						if got := j.committed(); got != a.committed {
							t.Fatalf("attempt %d: %v messages at the servers, want %v", i+1, got, a.committed)
						}
					}
					for _, up := range []*smtptest.Server{j.up, j.aside, j.other} {
						for _, m := range up.Messages() {
							if !bytes.HasSuffix(m.Content, []byte(large)) {
								t.Errorf("%d octets arrived, not all of them or not as they were sent", len(m.Content))
							}
						}
					}
				})
			}
		}
	}
}

// ruleIn returns the rule that a reply names, or other if there is none.
func ruleIn(reply, other string) string {
	if _, rest, found := strings.Cut(reply, "["); found {
		return strings.TrimSuffix(rest, "]")
	}
	return other
}

// noted sends large once, after which it is remembered for the route aside.
func (j *junction) noted() {
	j.t.Helper()
	late := "quarantine-aside"
	j.module.late.Store(&late)
	if reply, r := j.send(large, false); !strings.HasPrefix(reply, "451 4.7.1 ") || r.Detour != stream.DetourNoted {
		j.t.Fatalf("got %q, detour %q", reply, r.Detour)
	}
}

// A quarantine gets a large message with the same header fields as a small one: all that is needed
// to deliver it later.
func TestDetourTellsTheEnvelope(t *testing.T) {
	j := startJunction(t, 4000)
	j.noted()
	if reply, _ := j.send(large, false); !strings.HasPrefix(reply, "250 2.0.0 Accepted") {
		t.Fatalf("got %q", reply)
	}
	if head := headOf(j.aside); !tellsEnvelope(head) {
		t.Errorf("no envelope in\n%s", head)
	}
}

// headOf returns the header fields on top of the only message that a server has.
func headOf(up *smtptest.Server) string {
	head, _, _ := strings.Cut(string(up.Messages()[0].Content), "\r\nSubject: ")
	return head
}

func tellsEnvelope(head string) bool {
	for _, want := range []string{"X-Sluice-Envelope-From: <a@x.test>", "X-Sluice-Envelope-To: <b@y.test>", "X-Sluice-Client: "} {
		if !strings.Contains(head, want) {
			return false
		}
	}
	return true
}

// A route can serve as a quarantine and also take other mail. Only quarantined messages get the
// envelope in header fields, as these reveal recipients to each other.
func TestDetourWithinARoute(t *testing.T) {
	smtptest.CheckLeaks(t)
	for name, test := range map[string]struct {
		early, late string
		told        bool
	}{
		"quarantine": {"to-aside", "quarantine-aside", true},
		"divert":     {"quarantine-aside", "to-aside", true}, // the more severe action applies
	} {
		t.Run(name, func(t *testing.T) {
			j := startJunction(t, 4000)
			j.module.early.Store(&test.early)
			j.module.late.Store(&test.late)
			for range 2 {
				if reply, _ := j.send(large, false); strings.HasPrefix(reply, "250 ") {
					break
				}
			}
			if got := j.committed(); got != [3]int{0, 1, 0} {
				t.Fatalf("%v messages at the servers", got)
			}
			if head := headOf(j.aside); tellsEnvelope(head) != test.told {
				t.Errorf("the envelope: %t, want %t", !test.told, test.told)
			}
		})
	}
	t.Run("own", func(t *testing.T) {
		j := startJunction(t, 4000)
		quarantine := policy.Quarantine
		j.config.Route.Name = "home"
		settings := j.settings()
		settings.Rules["sway.quarantine-home"] = policy.RuleSetting{Action: &quarantine, Route: "home"}
		j.reload(settings)
		late, clean := "quarantine-home", ""
		j.module.late.Store(&late)
		if reply, _ := j.send(large, false); !strings.HasPrefix(reply, "451 ") {
			t.Errorf("got %q", reply)
		}
		j.module.late.Store(&clean)
		for range 2 {
			if reply, _ := j.send(large, false); strings.HasPrefix(reply, "250 ") {
				break
			}
		}
		if got := j.committed(); got != [3]int{1, 0, 0} {
			t.Fatalf("%v messages at the servers", got)
		}
		if tellsEnvelope(headOf(j.up)) {
			t.Error("a recipient is told the envelope")
		}
	})
}

// A detour applies only to the same message: the header and the envelope must be equal. The
// client's network may differ, as large senders have many.
func TestDetourOfAnotherMessage(t *testing.T) {
	smtptest.CheckLeaks(t)
	j := startJunction(t, 4000)
	j.noted()
	clean := ""
	j.module.late.Store(&clean)
	for name, test := range map[string]struct {
		content, from, to string
	}{
		"header":    {content: strings.Replace(large, "<1@", "<2@", 1)},
		"sender":    {from: "a2@x.test"},
		"recipient": {to: "b2@y.test"},
	} {
		c := j.dial()
		c.Envelope(orElse(test.from, "a@x.test"), orElse(test.to, "b@y.test"))
		if reply := c.Data(orElse(test.content, large)); !strings.HasPrefix(reply, "250 ") {
			t.Errorf("another %s: got %q", name, reply)
		}
		c.Quit()
		if r := j.last(); r.Verdict != stream.Delivered || r.Detour != "" {
			t.Errorf("another %s: %s, detour %q", name, r.Verdict, r.Detour)
		}
	}
	c := j.dial("127.0.1.1")
	c.Envelope("a@x.test", "b@y.test")
	reply := c.Data(large)
	c.Quit()
	if r := j.last(); !strings.HasPrefix(reply, "451 ") || r.Detour != stream.DetourMissed {
		t.Errorf("the same from another network: got %q, detour %q", reply, r.Detour)
	}
	// A message that fits into the window needs no detour, whatever is remembered.
	next := *j.setup.Load()
	next.Lookahead = 1 << 20
	j.setup.Store(&next)
	if reply, r := j.send(large, false); !strings.HasPrefix(reply, "250 ") || r.Verdict != stream.Delivered || r.Detour != "" {
		t.Errorf("inside the window: got %q, detour %q", reply, r.Detour)
	}
	if got := j.committed(); got != [3]int{4, 0, 0} {
		t.Errorf("%v messages at the servers", got)
	}
}

func orElse(s, other string) string {
	if s == "" {
		return other
	}
	return s
}

// A header longer than maxHeader identifies a message by its first part.
func TestDetourOfALongHeader(t *testing.T) {
	j := startJunction(t, 4000)
	late := "quarantine-aside"
	j.module.late.Store(&late)
	long := strings.Repeat("X-Long: "+strings.Repeat("x", 992)+"\r\n", 300) + large
	for i, want := range []string{"451 4.7.1 ", "250 2.0.0 Accepted"} {
		if reply, _ := j.send(long, false); !strings.HasPrefix(reply, want) {
			t.Errorf("attempt %d: got %q", i+1, reply)
		}
	}
}

// A detour is ignored after a reload that has removed the route, or has put everything or the rule
// into shadow mode.
func TestDetourAfterReload(t *testing.T) {
	smtptest.CheckLeaks(t)
	shadow := policy.Quarantine
	for name, test := range map[string]struct {
		early   string
		change  func(j *junction, s *policy.Settings)
		want    []stream.Detour
		servers [3]int
	}{
		"the same":               {"", func(*junction, *policy.Settings) {}, []stream.Detour{stream.DetourTaken}, [3]int{0, 1, 0}},
		"without it":             {"", func(j *junction, s *policy.Settings) { *s = j.settings("aside") }, []stream.Detour{""}, [3]int{1, 0, 0}},
		"without it, to another": {"to-other", func(j *junction, s *policy.Settings) { *s = j.settings("aside") }, []stream.Detour{""}, [3]int{0, 0, 1}},
		"shadow":                 {"", func(_ *junction, s *policy.Settings) { s.Shadow = true }, []stream.Detour{""}, [3]int{1, 0, 0}},
		"route shadow":           {"", func(_ *junction, s *policy.Settings) { s.Routes[0].Shadow = true }, []stream.Detour{""}, [3]int{1, 0, 0}},
		"rule shadow": {"", func(_ *junction, s *policy.Settings) {
			s.Rules["sway.quarantine-aside"] = policy.RuleSetting{Action: &shadow, Route: "aside", Shadow: true}
		}, []stream.Detour{stream.DetourMissed, ""}, [3]int{1, 0, 0}},
	} {
		t.Run(name, func(t *testing.T) {
			j := startJunction(t, 4000)
			j.noted()
			settings := j.settings()
			test.change(j, &settings)
			j.reload(settings)
			j.module.early.Store(&test.early)
			for i, want := range test.want {
				reply, r := j.send(large, false)
				if strings.HasPrefix(reply, "250 ") != (i == len(test.want)-1) || r.Detour != want {
					t.Errorf("attempt %d: got %q, detour %q, want %q", i+2, reply, r.Detour, want)
				}
			}
			if got := j.committed(); got != test.servers {
				t.Errorf("%v messages at the servers, want %v", got, test.servers)
			}
		})
	}
}

// In shadow mode a late finding neither defers a message nor is remembered.
func TestNoDetourInShadow(t *testing.T) {
	j := startJunction(t, 4000)
	late := "quarantine-aside"
	j.module.late.Store(&late)
	settings := j.settings()
	settings.Shadow = true
	j.reload(settings)
	if reply, r := j.send(large, false); !strings.HasPrefix(reply, "250 ") || r.Detour != "" || r.Shadow != policy.Quarantine {
		t.Fatalf("got %q, detour %q, shadow %v", reply, r.Detour, r.Shadow)
	}
	j.reload(j.settings())
	j.noted()
}

// A quarantine that is down gets the message later: the detour stays remembered. A 5xx of its
// server does not refuse the message for the recipient.
func TestDetourToADeadServer(t *testing.T) {
	smtptest.CheckLeaks(t)
	var refuses atomic.Pointer[string]
	j := startJunction(t, 4000, func(s *smtptest.Server) {
		s.Hook = func(c smtptest.Command) smtptest.Answer {
			if p := refuses.Load(); p != nil && c.Verb == *p {
				return smtptest.Answer{Reply: "550 5.7.1 not here"}
			}
			return smtptest.Answer{}
		}
	})
	j.noted()
	for _, verb := range []string{"RCPT", "DATA", "."} {
		refuses.Store(&verb)
		if reply, r := j.send(large, false); !strings.HasPrefix(reply, "451 ") || r.Detour != stream.DetourTaken {
			t.Errorf("%s refused: got %q, detour %q", verb, reply, r.Detour)
		}
	}
	refuses.Store(nil)
	if reply, r := j.send(large, false); !strings.HasPrefix(reply, "250 2.0.0 Accepted") || r.Verdict != stream.Quarantined {
		t.Errorf("got %q, %s", reply, r.Verdict)
	}
	if got := j.committed(); got != [3]int{0, 1, 0} {
		t.Errorf("%v messages at the servers", got)
	}
}

// If the sender disconnects during the message, nothing is committed, and the detour stays
// remembered.
func TestI2DetourAborted(t *testing.T) {
	smtptest.CheckLeaks(t)
	j := startJunction(t, 4000)
	j.noted()
	c := j.dial()
	c.Envelope("a@x.test", "b@y.test")
	c.Send("DATA")
	c.Want("354 *")
	c.Write(smtptest.Stuff(large))
	c.Close()
	if r := j.records(2)[1]; r.Verdict != stream.Aborted || r.Detour != stream.DetourTaken {
		t.Errorf("%s, detour %q", r.Verdict, r.Detour)
	}
	if reply, _ := j.send(large, false); !strings.HasPrefix(reply, "250 2.0.0 Accepted") {
		t.Errorf("got %q", reply)
	}
	if got := j.committed(); got != [3]int{0, 1, 0} {
		t.Errorf("%v messages at the servers", got)
	}
}

// A late decision for the route that the message flows to anyway does not delay it.
func TestNoDetourToTheOwnRoute(t *testing.T) {
	smtptest.CheckLeaks(t)
	j := startJunction(t, 4000)
	divert := policy.Divert
	j.config.Route.Name = "home"
	settings := j.settings()
	settings.Rules["sway.to-home"] = policy.RuleSetting{Action: &divert, Route: "home"}
	j.reload(settings)
	late := "to-home"
	j.module.late.Store(&late)
	if reply, r := j.send(large, false); !strings.HasPrefix(reply, "250 2.0.0 Accepted") || r.Verdict != stream.Diverted || r.Detour != "" {
		t.Errorf("got %q, %s, detour %q", reply, r.Verdict, r.Detour)
	}
	j.noted()
	j.module.late.Store(&late)
	if reply, r := j.send(large, false); !strings.HasPrefix(reply, "451 4.7.1 [sway.to-home]") || r.Detour != stream.DetourMissed {
		t.Errorf("got %q, detour %q", reply, r.Detour)
	}
	clean := ""
	j.module.late.Store(&clean)
	if reply, r := j.send(large, false); !strings.HasPrefix(reply, "250 ") || r.Verdict != stream.Delivered {
		t.Errorf("got %q, %s, detour %q", reply, r.Verdict, r.Detour)
	}
	if got := j.committed(); got != [3]int{2, 0, 0} {
		t.Errorf("%v messages at the servers", got)
	}
}
