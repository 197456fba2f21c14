package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

// A scenario is one way to disturb Sluice under load.
type scenario struct {
	name, summary string
	missing       func() string
	run           func(ctx context.Context, l *ledgerRun) error
}

func scenarios() []scenario {
	nothing := func() string { return "" }
	return []scenario{
		{"kill", "kill -9 at random instants, own generator", nothing, killScenario},
		{"fail", "a server that fails in every way it can", nothing, failScenario},
		{"queue", "kill -9 and a failing server, a Postfix queue as sender", missingPostfix, queueScenario},
		{"term", "SIGTERM, three instances in turn", nothing, termScenario},
		{"handover", "SIGUSR2: listeners go to a new process", nothing, handoverScenario},
		{"vault", "kill -9 while mail is held, released and drained, and a store fails", missingVersitygw, vaultScenario},
		{"outgoing", "kill -9 while mail for several domains is relayed", nothing, outgoingScenario},
		{"forwarding", "the same for forwarded mail: with and without SRS, and another tenant's", nothing, forwardingScenario},
	}
}

// ledgerFlags are the flags of the command "ledger".
type ledgerFlags struct {
	kills, messages, rolls int
	vaultKills             int
	seed                   uint64
	seeds                  int
	sizes                  mix
	fail                   string
	patience, slow         time.Duration
	workers                int
	ordinary               bool
	single                 bool // one recipient for each message
}

// A ledgerRun is one scenario with one seed.
type ledgerRun struct {
	*env
	ledgerFlags
	book   ledgerBook
	random *rand.Rand // for the scenario itself; each worker has its own
	sink   *sink
	server string // the sink's address
	tally  *tally
	extra  []string // remarks for the report
	broken []string // promises that were broken, apart from what the books show
	folder string   // name of the proxy's folder
}

// defaultFail is the default of --fail: each failure in 1 percent of the transactions.
const defaultFail = "all:1"

// ledger is the command "ledger".
func ledger(ctx context.Context, args []string) error {
	var f ledgerFlags
	fs := newFlags("ledger", "Loads Sluice, disturbs it, and compares the books of client and server.")
	names := fs.String("scenarios", "all", "scenarios to run: all, or some of "+scenarioNames())
	fs.IntVar(&f.kills, "kills", 20, "number of kills; the project's promise is for 1000")
	fs.IntVar(&f.vaultKills, "vault-kills", 0, "number of kills in the scenario vault; 0: --kills, but at most 200")
	fs.IntVar(&f.messages, "messages", 2000, "messages in the scenario fail")
	fs.IntVar(&f.rolls, "rolls", 6, "number of restarts in the scenario term, and of hand-overs in handover")
	fs.Uint64Var(&f.seed, "seed", 1, "first seed")
	fs.IntVar(&f.seeds, "seeds", 1, "number of seeds for each scenario")
	sizes := fs.String("sizes", "1k:50,20k:35,300k:13,2m:2", "sizes with weights")
	fs.StringVar(&f.fail, "fail", defaultFail, "failures of the server, in percent; see sink --help")
	fs.DurationVar(&f.patience, "patience", 3*time.Minute, "how long clients retry after the disturbance")
	fs.IntVar(&f.workers, "connections", 20, "parallel clients")
	fs.DurationVar(&f.slow, "slow", 0, "pause of clients before each write; with 150ms and 100 connections they lose their server sessions")
	fs.BoolVar(&f.ordinary, "ordinary", false, "send no messages that must be refused (for a proxy without filter)")
	newRun := runFlags(fs)
	err := parse(fs, args)
	if err != nil {
		return err
	}
	if f.sizes, err = parseMix(*sizes); err != nil {
		return err
	}
	if _, err := parsePlan(f.fail, 0, 0); err != nil {
		return err
	}
	e, err := newRun()
	if err != nil {
		return err
	}
	defer e.close()
	r := newResult("Ledger: the records of client and server, compared", "ledger", args)
	e.noteVersion(r, peerNamed(peerSluice))
	good, err := runScenarios(ctx, e, f, *names, r)
	if err != nil {
		return err
	}
	r.print(os.Stdout)
	if err := r.save(e.out, "ledger", nil); err != nil {
		return err
	}
	if !good {
		return errors.New("the books of client and server do not agree")
	}
	return nil
}

func scenarioNames() string {
	var names []string
	for _, s := range scenarios() {
		names = append(names, s.name)
	}
	return strings.Join(names, ",")
}

// A ledgerLine is the result of one scenario with one seed.
type ledgerLine struct {
	Scenario string   `json:"scenario"`
	Seed     uint64   `json:"seed"`
	Seconds  float64  `json:"seconds"`
	Audit    audit    `json:"audit"`
	Broken   []string `json:"broken,omitempty"`
	Extra    []string `json:"remarks,omitempty"`
}

func (l *ledgerLine) good() bool { return l.Audit.clean() && len(l.Broken) == 0 }

// runScenarios runs the named scenarios with every seed, and adds the results to r.
func runScenarios(ctx context.Context, e *env, f ledgerFlags, names string, r *result) (good bool, err error) {
	wanted := strings.Split(names, ",")
	for _, name := range wanted {
		known := slices.ContainsFunc(scenarios(), func(s scenario) bool { return s.name == name })
		if name != "all" && !known {
			return false, fmt.Errorf("unknown scenario %q: want some of %s", name, scenarioNames())
		}
	}
	var lines []ledgerLine
	for _, s := range scenarios() {
		if names != "all" && !slices.Contains(wanted, s.name) {
			continue
		}
		if why := s.missing(); why != "" {
			e.say("LEFT OUT: %s: %s", s.name, why)
			r.note("left out: %s: %s", s.name, why)
			continue
		}
		for i := range f.seeds {
			line, err := runScenario(ctx, e, f, s, f.seed+uint64(i))
			if err != nil {
				return false, fmt.Errorf("%s: %w", s.name, err)
			}
			lines = append(lines, line)
		}
	}
	return ledgerReport(r, lines), nil
}

// runScenario runs s with one seed and audits the books. If there are faults, it writes the
// books to a file.
func runScenario(ctx context.Context, e *env, f ledgerFlags, s scenario, seed uint64) (ledgerLine, error) {
	f.seed = seed
	l := &ledgerRun{env: e, ledgerFlags: f, random: rand.New(rand.NewPCG(seed, 0)), folder: fmt.Sprintf("%s-%d", s.name, seed)}
	e.say("%s, seed %d: %s", s.name, seed, s.summary)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	first := len(e.started())
	start := time.Now()
	err := s.run(ctx, l)
	e.stopFrom(first)
	if err != nil {
		return ledgerLine{}, err
	}
	if ctx.Err() != nil {
		return ledgerLine{}, ctx.Err()
	}
	line := ledgerLine{Scenario: s.name, Seed: seed, Seconds: time.Since(start).Seconds(), Broken: l.broken, Extra: l.extra}
	b := l.book.close()
	line.Audit = check(b, prefixOf)
	if !line.good() {
		if err := os.MkdirAll(e.out, 0o755); err != nil {
			return line, err
		}
		name := filepath.Join(e.out, fmt.Sprintf("ledger-%s-%d.json", s.name, seed))
		e.say("the books of this run are in %s", name)
		return line, writeBooks(name, b)
	}
	return line, nil
}

// ledgerReport adds the lines to r and reports whether all are good.
func ledgerReport(r *result, lines []ledgerLine) bool {
	good := true
	head := []string{"scenario", "seed", "messages", "attempts", "commits", "kills", "explained"}
	for _, c := range classes() {
		head = append(head, string(c))
	}
	t := &table{head: append(head, "")}
	for _, l := range lines {
		row := []string{l.Scenario, fmt.Sprint(l.Seed), fmt.Sprint(l.Audit.Messages), fmt.Sprint(l.Audit.Attempts),
			fmt.Sprint(l.Audit.Commits), fmt.Sprint(l.Audit.Kills), fmt.Sprint(l.Audit.Explained)}
		for _, c := range classes() {
			row = append(row, fmt.Sprint(l.Audit.Counts[c]))
		}
		mark := "clean"
		if !l.good() {
			mark, good = "BROKEN", false
		}
		t.add(append(row, mark)...)
		for _, text := range slices.Concat(l.Extra, l.Broken) {
			r.note("%s, seed %d: %s", l.Scenario, l.Seed, text)
		}
		for _, x := range l.Audit.Faults[:min(5, len(l.Audit.Faults))] {
			r.note("%s, seed %d: %s: %s %s: %s", l.Scenario, l.Seed, x.Class, x.ID, x.Recipient, x.Why)
		}
	}
	r.table("explained: duplicates that a kill or a lost reply explains, each by its own; all columns to the right of it must be 0", t)
	r.Figures = lines
	return good
}

// startSink starts the server of this run, with the failures that fail describes.
func (l *ledgerRun) startSink(ctx context.Context, fail string, delay time.Duration) error {
	p, err := parsePlan(fail, l.seed, delay)
	if err != nil {
		return err
	}
	l.sink = &sink{name: "sink", plan: p, book: &l.book}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	l.server = listener.Addr().String()
	go l.sink.serve(listener) //nolint:errcheck // ends with ctx
	context.AfterFunc(ctx, func() {
		listener.Close()
		l.sink.close()
	})
	return nil
}

// next returns a function that makes messages until stop is set, or until there are most of
// them if most > 0. Some messages are of the given kinds.
func (l *ledgerRun) next(stop *atomic.Bool, most int, kinds []mailKind) func(int) (mail, bool) {
	if l.ordinary {
		kinds = nil
	}
	return func(n int) (mail, bool) {
		if stop.Load() || (most > 0 && n >= most) {
			return mail{}, false
		}
		random := rand.New(rand.NewPCG(l.seed, uint64(n)+1<<32))
		kind := kindOrdinary
		if len(kinds) > 0 && random.IntN(100) < 8 {
			kind = kinds[random.IntN(len(kinds))]
		}
		recipients := 1 + random.IntN(3)
		if l.single {
			recipients = 1
		}
		m := makeMail(l.seed, n, l.sizes.pick(random.Float64()), kind, recipients)
		l.book.send(m.sentMail)
		return m, true
	}
}

// manners chooses pipelining and BDAT by the message, so that all attempts use the same.
// Messages with a bare newline never use BDAT, since only DATA forbids them.
func manners(m mail) manner {
	return manner{pipelining: m.Number%2 == 0, bdat: m.Number%5 == 0 && m.Kind != kindBareLF}
}

// generator returns a generator that retries until each message has a final reply.
func (l *ledgerRun) generator(address string) *generator {
	return &generator{dialer: dialer{address: address, lag: l.slow}, how: manners, workers: l.workers, perConnection: 7, retry: true, book: &l.book}
}

// load runs g in the background. The channel closes when all messages have a final reply.
func (l *ledgerRun) load(ctx context.Context, g *generator, stop *atomic.Bool, most int, kinds []mailKind) <-chan struct{} {
	return l.loadFrom(ctx, g, l.next(stop, most, kinds))
}

// loadFrom is load with the messages of next.
func (l *ledgerRun) loadFrom(ctx context.Context, g *generator, next func(int) (mail, bool)) <-chan struct{} {
	done := make(chan struct{})
	l.tally = &g.tally
	go func() {
		defer close(done)
		g.drive(ctx, arrival{}, next)
	}()
	return done
}

// drain waits for the load to end, but no longer than patience.
func (l *ledgerRun) drain(done <-chan struct{}, cancel context.CancelFunc) {
	select {
	case <-done:
	case <-time.After(l.patience):
		l.broken = append(l.broken, fmt.Sprintf("messages were still unsettled after %v", l.patience))
		cancel()
		<-done
	}
}

// remark adds the client's replies to the report.
func (l *ledgerRun) remark() {
	t := l.tally
	t.mu.Lock()
	defer t.mu.Unlock()
	var codes []string
	for _, c := range sortedInts(t.Codes) {
		codes = append(codes, fmt.Sprintf("%d × %d", t.Codes[c], c))
	}
	if l.slow > 0 && l.sink != nil {
		l.extra = append(l.extra, fmt.Sprintf("%d envelopes at the server for %d messages", l.sink.envelopes.Load(), l.sink.messages.Load()))
	}
	l.extra = append(l.extra, fmt.Sprintf("replies %s (0: none); %d connections refused", strings.Join(codes, ", "), t.NoConnect))
}

// checkCommand audits books from files.
func checkCommand(_ context.Context, args []string) error {
	fs := newFlags("check", "Audits the books that load --book and sink --book have written: --books FILE[,FILE...]")
	names := fs.String("books", "", "files")
	if err := parse(fs, args); err != nil {
		return err
	}
	var all books
	for name := range strings.SplitSeq(*names, ",") {
		f, err := os.Open(name)
		if err != nil {
			return err
		}
		b, err := readBooks(f)
		f.Close()
		if err != nil {
			return err
		}
		all.merge(b)
	}
	line := ledgerLine{Scenario: "books", Audit: check(all, prefixOf)}
	r := newResult("Audit of the books", "check", args)
	good := ledgerReport(r, []ledgerLine{line})
	r.print(os.Stdout)
	if !good {
		return errors.New("the books of client and server do not agree")
	}
	return nil
}
