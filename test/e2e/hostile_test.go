package e2e

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"

	"sluice/config"
	"sluice/daemon/assemble"
	"sluice/filter"
	"sluice/filter/antivirus"
	"sluice/mail/unpack"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/stream"
	"sluice/test/clitest"
	"sluice/test/hostile"
	"sluice/test/smtptest"
)

// knownMisses are the cases that still fail, with the reason. They run all the
// same, and a case that passes must be removed from the list.
var knownMisses = map[string]string{}

// An eicarEngine finds EICAR as its specification demands: content that begins
// with it, followed by nothing but blanks, 128 octets in all (eicar.org). So a
// finding proves that a part was decoded to the octet.
type eicarEngine struct{}

func (eicarEngine) Scan(ctx context.Context, content *antivirus.Content) antivirus.Vote {
	var all []byte
	for {
		b, err := content.Next(ctx)
		if err == io.EOF {
			break
		}
		if err != nil {
			return antivirus.Vote{}
		}
		all = append(all, b[:min(len(b), 129-len(all))]...)
	}
	rest, ok := bytes.CutPrefix(all, []byte(hostile.EICAR()))
	if ok && len(all) <= 128 && len(bytes.TrimRight(rest, " \t\r\n\x1a")) == 0 {
		return antivirus.Vote{Result: antivirus.Infected, Name: "EICAR"}
	}
	return antivirus.Vote{Result: antivirus.Clean}
}

// fakeEngines returns the antivirus module with an eicarEngine.
func fakeEngines(t testing.TB) *antivirus.Module {
	t.Helper()
	m, err := antivirus.New(antivirus.Settings{Engines: []antivirus.EngineSettings{
		{Name: "eicar", Engine: eicarEngine{}, Feed: antivirus.FeedLeaves},
	}})
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// A hostileProbe records the parts and links that other modules get. It serves
// one message at a time.
type hostileProbe struct {
	parts []*filter.Part
	urls  []string
}

func (*hostileProbe) Name() string { return "probe" }

func (p *hostileProbe) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	p.parts, p.urls = nil, nil
	filter.Links.Subscribe(ch, func(l filter.Link) { p.urls = append(p.urls, l.URL) })
	return p
}

func (p *hostileProbe) OpenPart(part *filter.Part)  { p.parts = append(p.parts, part) }
func (*hostileProbe) PartData(*filter.Part, []byte) {}
func (*hostileProbe) ClosePart(*filter.Part)        {}
func (*hostileProbe) Write([]byte)                  {}
func (*hostileProbe) IsReady() bool                 { return true }
func (*hostileProbe) Finish(context.Context) error  { return nil }
func (*hostileProbe) Close()                        {}

// hostileConfig returns a configuration with only defaults, and mail for y.test
// going to server.
func hostileConfig(t testing.TB, server string) *assemble.Loaded {
	t.Helper()
	text := fmt.Sprintf("hostname: mx.test\nlisteners: [{address: \"127.0.0.1:0\"}]\n"+
		"routes: [{domains: [\"*\"], servers: [{address: %q}], tls: none}]\n", server)
	conf, found := assemble.Load(config.Source{File: "-", Stdin: strings.NewReader(text)})
	if errs, _ := found.Split(); len(errs) > 0 {
		t.Fatal(errs)
	}
	return conf
}

// A hostileScanner judges messages by the program's modules, without a network.
type hostileScanner struct {
	setup    *stream.Setup
	probe    hostileProbe
	overflow bool // the message outgrows its window at once
}

// newHostileScanner puts these engines, and more modules, among the others.
func newHostileScanner(t testing.TB, engines *antivirus.Module, extra ...filter.Entry) *hostileScanner {
	t.Helper()
	conf := hostileConfig(t, "127.0.0.1:25")
	s := &hostileScanner{}
	modules, err := chain(conf, assemble.Shared{}, engines, append(extra, filter.Entry{Module: &s.probe})...)
	if err != nil {
		t.Fatal(err)
	}
	s.setup = conf.NewSetup(conf.Policy, modules)
	t.Cleanup(func() {
		if err := modules.Wait(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return s
}

// A judgement is the outcome of one message.
type judgement struct {
	policy.Disposition
	findings []policy.Finding
	parts    []*filter.Part
	urls     []string
}

// hostilePiece is how much of a message a scanner gets at once: 64 KiB, like
// the pieces of a window.
const hostilePiece = 64 << 10

func (s *hostileScanner) scan(t testing.TB, content []byte) *judgement {
	visit := s.setup.Chain.Visit()
	defer visit.Close()
	to := policy.Mailbox{Local: "canary-rcpt", Domain: "y.test"}
	run := visit.Begin(t.Context(), filter.Envelope{ID: "scan", Size: -1})
	defer run.Close()
	run.Open([]filter.Recipient{{Scope: s.setup.Policy.Scope(to)}})
	if s.overflow {
		run.Overflow()
	}
	var liner wire.Liner
	liner.Scan(content, true)
	for piece := range slices.Chunk(content, hostilePiece) {
		run.Write(piece)
	}
	c := &policy.Case{
		Route: s.setup.Policy.Route(to.Domain), Scope: s.setup.Policy.Scope(to), Recipients: []policy.Mailbox{to},
		Findings: stream.WireFindings(run.Finish(t.Context()), liner.Faults),
	}
	d := s.setup.Policy.Decide(c)
	j := &judgement{Disposition: d, findings: append(c.Findings, c.Added...), parts: s.probe.parts, urls: s.probe.urls}
	if rule := s.setup.WireRefusal(content, liner.Faults); rule != "" {
		j.Action, j.Rule = policy.Reject, rule
	}
	return j
}

// log logs all of the judgement.
func (j *judgement) log(t testing.TB) {
	t.Helper()
	t.Logf("%s by %q, score %.1f", j.Action, j.Rule, j.Score)
	for _, p := range j.parts[:min(len(j.parts), 40)] {
		t.Logf("  part %-10s %v %v %q %d octets", p.Path, p.Declared, p.Types, p.Names, p.Size)
	}
	for _, f := range j.findings {
		t.Logf("  %-20s %s at %s", f.Rule, f.Detail, f.Place)
	}
}

// misses returns what a case wants and its result lacks.
func misses(w hostile.Want, r *judgement) (list []string) {
	has := func(rule string) bool {
		return slices.ContainsFunc(r.findings, func(f policy.Finding) bool { return f.Rule == rule })
	}
	if convicted := has(antivirus.RuleInfected); w.Found && !convicted && !slices.ContainsFunc(w.Or, has) {
		list = append(list, "EICAR is not found")
	} else if !w.Found && len(w.Or) > 0 && !slices.ContainsFunc(w.Or, has) {
		list = append(list, fmt.Sprintf("none of %v", w.Or))
	}
	if w.Refused && r.Action != policy.Reject {
		list = append(list, "not refused but "+r.Action.String())
	}
	if w.Marked && !r.Action.Over(policy.Deliver) {
		list = append(list, "not marked but "+r.Action.String())
	}
	for _, f := range r.findings {
		if strings.HasSuffix(f.Rule, ".failed") {
			list = append(list, f.Rule+" "+f.Detail)
		}
	}
	for _, rule := range w.Rules {
		if !has(rule) {
			list = append(list, "no "+rule)
		}
	}
	if w.Link != "" && !slices.Contains(r.urls, w.Link) {
		list = append(list, fmt.Sprintf("no link %s among %v", w.Link, r.urls))
	}
	return list
}

// judge fails the test if something is missing, or logs it if it is in knownMisses.
func judge(t *testing.T, name string, missing []string) {
	t.Helper()
	reason, known := knownMisses[name]
	switch {
	case len(missing) == 0 && known:
		t.Errorf("%s passes: take it out of knownMisses (%s)", name, reason)
	case len(missing) > 0 && known:
		t.Logf("known: %s: %s: %s", name, strings.Join(missing, "; "), reason)
	case len(missing) > 0:
		t.Errorf("%s: %s", name, strings.Join(missing, "; "))
	}
}

func caseName(c *hostile.Case) string { return fmt.Sprintf("%d %s", c.Row, c.Name) }

// TestHostileScan has the program judge every case.
func TestHostileScan(t *testing.T) {
	smtptest.Long(t)
	smtptest.Unraced(t, "one message after the other, as in TestHostileLive")
	smtptest.CheckLeaks(t)
	s := newHostileScanner(t, fakeEngines(t))
	names := map[string]bool{}
	for _, c := range hostile.Cases() {
		name := caseName(&c)
		if names[name] {
			t.Errorf("two cases are %q", name)
		}
		names[name] = true
		t.Run(name, func(t *testing.T) {
			j := s.scan(t, c.Message)
			missing := misses(c.Want, j)
			judge(t, name, missing)
			asDocumented(t, j.findings)
			if t.Failed() {
				j.log(t)
			}
		})
	}
	for name := range knownMisses {
		if !names[name] && !strings.HasPrefix(name, "resource ") {
			t.Errorf("knownMisses has %q, which is no case", name)
		}
	}
}

// A front is the program with a server behind it, on loopback.
type front struct {
	addr      string
	server    *smtptest.Server
	unpacking *unpack.Memory
}

// startFront starts a front with a window of this many octets. It ends with the
// test.
func startFront(t testing.TB, engines *antivirus.Module, window int64, change func(*stream.Setup), extra ...filter.Entry) *front {
	t.Helper()
	f := &front{server: &smtptest.Server{Extensions: []string{"PIPELINING", "8BITMIME", "SIZE"}}}
	if err := f.server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(f.server.Close)
	conf := hostileConfig(t, f.server.Addr())
	f.unpacking = unpack.NewMemory(conf.UnpackMemory())
	modules, err := chain(conf, assemble.Shared{Unpacking: f.unpacking}, engines, extra...)
	if err != nil {
		t.Fatal(err)
	}
	setup := conf.NewSetup(conf.Policy, modules)
	setup.Lookahead = window
	if change != nil {
		change(setup)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	f.addr = l.Addr().String()
	s := &stream.Server{Setup: func() *stream.Setup { return setup }, Notes: &smtptest.Notes{}}
	served := make(chan error, 1)
	go func() { served <- s.Serve(&stream.Listener{Listener: l}) }()
	t.Cleanup(func() {
		if err := s.Shutdown(context.Background()); err != nil {
			t.Errorf("shutdown: %v", err)
		}
		l.Close()
		<-served
		if err := modules.Wait(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return f
}

// send hands in a message and returns the reply.
func (f *front) send(t testing.TB, message []byte) string {
	t.Helper()
	c := smtptest.Dial(t, f.addr)
	defer c.Close()
	c.Hello()
	c.Envelope("canary-sender@x.test", "canary-rcpt@y.test")
	content := string(message)
	if !strings.HasSuffix(content, "\r\n") {
		content += "\r\n"
	}
	return c.Data(content)
}

// TestHostileLive sends every case over the network. Inside the window and
// beyond it, the outcome is that of the scan, and no server commits what is
// refused (I2).
func TestHostileLive(t *testing.T) {
	smtptest.SlowRaced(t)
	smtptest.CheckLeaks(t)
	for i, window := range []struct {
		name string
		size int64
	}{{"window", 256 << 10}, {"header only", -1}, {"one octet", 1}} {
		t.Run(window.name, func(t *testing.T) {
			t.Parallel()
			f, s := startFront(t, fakeEngines(t), window.size, nil), newHostileScanner(t, fakeEngines(t))
			for k, c := range hostile.Cases() {
				if smtptest.Race && (k%3 != i || len(c.Message) > clitest.RaceMessage) {
					continue // a third of them in each window shows any race
				}
				t.Run(caseName(&c), func(t *testing.T) { sendCase(t, f, s, &c) })
			}
		})
	}
}

// sendCase sends one case, and compares its outcome with that of the scan.
func sendCase(t *testing.T, f *front, s *hostileScanner, c *hostile.Case) {
	action := s.scan(t, s.setup.AsDelivered(c.Message)).Action
	had := len(f.server.Messages())
	reply := f.send(t, c.Message)
	committed := len(f.server.Messages()) - had
	want, code := 0, "550 "
	switch action {
	case policy.Reject:
	case policy.Defer:
		code = "451 "
	default:
		want, code = 1, "250 "
	}
	if committed != want || !strings.HasPrefix(reply, code) {
		t.Errorf("scan says %s; %d messages and %q", action, committed, reply)
	}
}
