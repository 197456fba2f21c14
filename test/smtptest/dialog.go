package smtptest

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// An Instance is one running proxy, as a Start function returns it.
type Instance struct {
	Addr string // of its listener
	// Probes reports whether the proxy connects once to each route's servers when
	// it starts, to learn their extensions. The dialog begins after that.
	Probes bool
	// Shutdown shuts the proxy down gracefully, for "! shutdown". It may block.
	Shutdown func()
	// Stop stops the proxy after the dialog, and returns when it has stopped.
	Stop func()
	// Log and Metrics return all log lines and metrics so far, which must not
	// contain a canary. Nil: not checked.
	Log     func() []byte
	Metrics func() []byte
	// Records returns a line for each finished transaction: "VERDICT CODE", and
	// whatever else scripts match. It is called after Stop, too.
	Records func() []string
}

// A Start starts a proxy with the settings of a dialog's header.
type Start func(t testing.TB, setup *DialogSetup) *Instance

// RunDialogs runs every script in folder, each in all its variants, as subtests.
func RunDialogs(t *testing.T, folder string, start Start) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(folder, "*.txt"))
	if err != nil || len(paths) == 0 {
		t.Fatalf("no dialogs in %s (%v)", folder, err)
	}
	for _, path := range paths {
		t.Run(strings.TrimSuffix(filepath.Base(path), ".txt"), func(t *testing.T) {
			t.Parallel()
			RunDialog(t, path, start)
		})
	}
}

// RunDialog runs one script in all its variants, as subtests.
func RunDialog(t *testing.T, path string, start Start) {
	t.Helper()
	sc, err := readScript(path)
	if err != nil {
		t.Fatal(err)
	}
	if sc.long {
		Long(t)
	}
	for _, v := range sc.variants {
		if v == "tls" && (sc.setup.TLS != "" || sc.setup.Proxy != nil) {
			continue // the script tests TLS itself, or sends a PROXY header before it
		}
		t.Run(v, func(t *testing.T) {
			sc, err := readScript(path) // again, since a run writes addresses into it
			if err != nil {
				t.Fatal(err)
			}
			if err := sc.run(t, v, Patience, start); err != nil {
				t.Error(err)
			}
		})
	}
}

// A dialog is one run of one script.
type dialog struct {
	*script
	variant string
	ctx     context.Context
	cancel  context.CancelFunc
	hosts   map[string]*host
	inst    *Instance

	servers sync.WaitGroup // goroutines of server connections

	mu     sync.Mutex // guards all below
	first  error      // the first failure
	where  map[string]string
	log    []string
	open   []*peer
	done   map[string]chan struct{} // closed when a side's script has finished
	labels map[string]*label
}

// A label is a point of the script at which sides wait for each other.
type label struct {
	missing int           // sides that have not reached it
	met     chan struct{} // closed when none is missing
}

// run plays the script once, and returns the first failure with its line.
func (sc *script) run(t testing.TB, variant string, guard time.Duration, start Start) error {
	d := &dialog{
		script: sc, variant: variant, hosts: map[string]*host{}, where: map[string]string{},
		done: map[string]chan struct{}{}, labels: map[string]*label{},
	}
	d.ctx, d.cancel = context.WithTimeout(context.Background(), guard)
	defer d.cancel()
	for name, n := range sc.labels {
		d.labels[name] = &label{n, make(chan struct{})}
	}
	for _, side := range sc.order {
		d.done[side] = make(chan struct{})
		d.where[side] = "not begun"
	}
	if err := d.listen(); err != nil {
		return err
	}
	sc.setup.CA = TheCA()
	sc.setup.Gate = func(ctx context.Context) error { return d.meet(ctx, "verdict") }
	switch variant {
	case "tls":
		sc.setup.TLS = "implicit"
	case "lookahead0":
		sc.setup.Lookahead = -1
	}
	d.inst = start(t, &sc.setup)
	stopGuard := context.AfterFunc(d.ctx, d.hangUp)
	d.play()
	d.inst.Stop()
	d.closeHosts()
	d.servers.Wait()
	stopGuard()
	return d.report()
}

// play waits for the proxy's probes, then runs all sides to their ends.
func (d *dialog) play() {
	if d.inst.Probes {
		if err := d.awaitProbes(); err != nil {
			d.mu.Lock()
			d.first = err
			d.mu.Unlock()
			return
		}
	}
	for _, h := range d.hosts {
		h.begin()
	}
	var senders sync.WaitGroup
	for _, side := range d.order {
		if side[0] == 'S' {
			senders.Go(func() { d.sender(side) })
		}
	}
	senders.Wait()
	for _, side := range d.order {
		select {
		case <-d.done[side]:
		case <-d.ctx.Done():
			return
		}
	}
}

// meet waits until every side that names the label has reached it.
func (d *dialog) meet(ctx context.Context, name string) error {
	d.mu.Lock()
	l := d.labels[name]
	l.missing--
	if l.missing == 0 {
		close(l.met)
	}
	d.mu.Unlock()
	select {
	case <-l.met:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// fail records the first failure and ends the dialog: later failures of other
// sides only follow from it.
func (d *dialog) fail(side string, line int, err error) {
	d.mu.Lock()
	if d.first == nil && d.ctx.Err() == nil {
		d.first = fmt.Errorf("%s:%d: %s: %w", d.path, line, side, err)
	}
	d.mu.Unlock()
	d.cancel()
}

// hangUp closes every connection, so that no side keeps waiting.
func (d *dialog) hangUp() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, p := range d.open {
		p.raw.Close()
	}
}

// adopt registers a connection for hangUp.
func (d *dialog) adopt(p *peer) {
	d.mu.Lock()
	d.open = append(d.open, p)
	d.mu.Unlock()
	if d.ctx.Err() != nil {
		p.raw.Close()
	}
}

// at records the step that a side begins.
func (d *dialog) at(side string, s step) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.where[side] = fmt.Sprintf("%s:%d: %s%s %s", d.path, s.line, side, s.op, s.text)
	d.log = append(d.log, fmt.Sprintf("%4d  %s%s %.100s", s.line, side, s.op, s.text))
}

// finished records that a side's script has finished.
func (d *dialog) finished(side string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.where[side] = "finished"
	close(d.done[side])
}

// report returns the dialog's failure with the position of each side, or nil.
func (d *dialog) report() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.first == nil && errors.Is(d.ctx.Err(), context.DeadlineExceeded) {
		d.first = fmt.Errorf("%s: nothing more happened", d.path)
	}
	if d.first == nil {
		return errors.Join(d.checkRecords(), d.checkCanary())
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%v (variant %s)\nthe last step of each side:\n", d.first, d.variant)
	for _, side := range d.order {
		fmt.Fprintf(&b, "  %-3s %s\n", side, d.where[side])
	}
	b.WriteString("all steps, in order:\n  " + strings.Join(d.log, "\n  "))
	return errors.New(b.String())
}

// checkRecords compares the records with the script's R lines, if it has any.
func (d *dialog) checkRecords() error {
	if len(d.records) == 0 || d.inst.Records == nil {
		return nil
	}
	got := d.inst.Records()
	for i, want := range d.records {
		if i >= len(got) {
			return fmt.Errorf("%s:%d: R: no such record; got %q", d.path, want.line, got)
		}
		if !want.pat.matches([]byte(got[i])) {
			return fmt.Errorf("%s:%d: R: got %q, want %q", d.path, want.line, got[i], want.text)
		}
	}
	if more := got[len(d.records):]; len(more) > 0 {
		return fmt.Errorf("%s: records without an R line: %q", d.path, more)
	}
	return nil
}

// checkCanary returns an error if the log or the metrics contain a canary.
func (d *dialog) checkCanary() error {
	for _, output := range []func() []byte{d.inst.Log, d.inst.Metrics} {
		if output == nil {
			continue
		}
		if err := findCanary(output()); err != nil {
			return fmt.Errorf("%s: log or metrics: %w", d.path, err)
		}
	}
	return nil
}

// isDown reports whether the script says "host … down" of the host.
func (d *dialog) isDown(host string) bool { return slices.Contains(d.down, host) }
