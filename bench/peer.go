package main

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"sluice/internal/cluster/pace"
)

// A peer is one way from the generator to the sink: through a proxy, or directly.
type peer struct {
	name  string // for --peers and in JSON
	label string // in tables and charts
	// share returns the divisor for the number of messages: slow peers get fewer, so that no
	// round takes minutes because of one peer.
	share func(size int) int
	// missing returns why the peer cannot run here, or "".
	missing func() string
	version func() string
	// start starts the peer in front of the server at to.
	start func(ctx context.Context, e *env, to string) (*running, error)
}

// A running is a started peer. Its process is nil if there is no proxy.
type running struct {
	*process
	beside  []*process // further processes whose CPU time counts as the peer's
	address string     // accepts mail
	admin   string     // Sluice's admin address

	requests *atomic.Int64 // that its language model has got; nil without one
}

// cpu returns the CPU time of the peer's processes so far.
func (r *running) cpu() (time.Duration, error) {
	sum, err := r.process.cpu()
	for _, p := range r.beside {
		if err != nil {
			break
		}
		var one time.Duration
		one, err = p.cpu()
		sum += one
	}
	return sum, err
}

// sumMemory returns the memory of the peer's processes, in octets. A page that n processes share counts as 1/n for each.
func (r *running) sumMemory() (sum int64) {
	all, _ := processes() // then the sum is 0, and cpu reports why
	for _, p := range append([]*process{r.process}, r.beside...) {
		for _, s := range family(all, p.pid()) {
			text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/smaps_rollup", s.pid)) // it may have ended
			n, _ := parseStatus(string(text), "Pss")
			sum += n
		}
	}
	return sum
}

// awaitIdle waits until the peer takes less than a tenth of a core, but at most for startWait. After its
// start rspamd compiles its expressions, which would slow it and all others in the first rounds.
func (r *running) awaitIdle(ctx context.Context) error {
	const step = 500 * time.Millisecond
	last := -step
	for began := time.Now(); ctx.Err() == nil && time.Since(began) < startWait; pace.Sleep(ctx, step) {
		now, err := r.cpu()
		if err != nil || now-last < step/10 {
			return err
		}
		last = now
	}
	return ctx.Err()
}

// Names of the peers.
const (
	peerDirect   = "direct"
	peerSluice   = "sluice"
	peerCopies   = "copies"
	peerBaseline = "baseline"
	peerHAProxy  = "haproxy"
	peerNginx    = "nginx"
	peerPostfix  = "postfix"
	peerHaraka   = "haraka"
	peerRspamd   = "rspamd"
	peerSpampd   = "spampd"
	peerAmavis   = "amavis"
)

// peers returns all peers, in the order of tables and charts.
func peers() []*peer {
	everything := func(int) int { return 1 }
	return []*peer{
		{peerDirect, "no proxy", everything, func() string { return "" }, func() string { return "" }, startDirect},
		{peerSluice, "Sluice", everything, func() string { return "" }, sluiceVersion, startSluice},
		{peerCopies, "Sluice, with copies", everything, func() string { return "" }, sluiceVersion, startWithCopies},
		{peerHAProxy, "HAProxy, TCP mode", everything, missingProgram("haproxy"), haproxyVersion, startHAProxy},
		{peerNginx, "nginx mail proxy", nginxShare, missingNginx, nginxVersion, startNginx},
		{peerPostfix, "Postfix smtpd_proxy_filter", everything, missingPostfix, postfixVersion, startPostfixProxy},
		{peerHaraka, "Haraka smtp_proxy", func(int) int { return 8 }, missingHaraka, func() string { return harakaVersion }, startHaraka},
		{peerRspamd, "Postfix, rspamd milter", rarely(4), missingRspamd, rspamdVersion, startRspamd},
		{peerSpampd, "Postfix, spampd", rarely(100), missingSpampd, spampdVersion, startSpampd},
		{peerAmavis, "Postfix, amavis and clamd", rarely(100), missingAmavis, amavisVersion, startAmavis},
	}
}

// rarely returns the share function of a peer that is about n times slower than others.
func rarely(n int) func(int) int { return func(int) int { return n } }

func peerNamed(name string) *peer {
	i := slices.IndexFunc(peers(), func(p *peer) bool { return p.name == name })
	if i < 0 {
		return nil
	}
	return peers()[i]
}

// choosePeers returns the peers in a value of --peers. It leaves out those that cannot run here,
// and says so on standard error and in the notes of r.
func choosePeers(list string, r *result, e *env) ([]*peer, error) {
	return choosePeersOf(peers(), list, r, e)
}

// choosePeersOf is choosePeers for a command that has other peers.
func choosePeersOf(all []*peer, list string, r *result, e *env) ([]*peer, error) {
	var chosen []*peer
	for name := range strings.SplitSeq(list, ",") {
		i := slices.IndexFunc(all, func(p *peer) bool { return p.name == strings.TrimSpace(name) })
		if i < 0 {
			return nil, fmt.Errorf("unknown peer %q", name)
		}
		p := all[i]
		if why := p.missing(); why != "" {
			e.say("LEFT OUT: %s: %s (go run ./bench peers --install)", p.label, why)
			r.note("left out: %s: %s", p.label, why)
			continue
		}
		chosen = append(chosen, p)
	}
	return chosen, nil
}

// Defaults of --peers: peers that only forward mail, and peers that scan it.
var (
	forwarders  = strings.Join([]string{peerDirect, peerSluice, peerHAProxy, peerNginx, peerPostfix, peerHaraka}, ",")
	folderPeers = strings.Join([]string{peerDirect, peerSluice, peerHAProxy, peerRspamd}, ",")
	scanners    = strings.Join([]string{peerDirect, peerSluice, peerHAProxy, peerRspamd, peerSpampd, peerAmavis}, ",")
)

// launch starts a peer and adds its version to r.
func (e *env) launch(ctx context.Context, r *result, p *peer, to string) (*running, error) {
	run, err := p.start(ctx, e, to)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", p.label, err)
	}
	e.noteVersion(r, p)
	return run, nil
}

// noteVersion adds a peer's version to r.
func (e *env) noteVersion(r *result, p *peer) {
	v := p.version()
	if (p.name == peerSluice || p.name == peerSetup || p.name == peerModel) && e.foreign {
		v = "binary given by --sluice"
	}
	if v != "" {
		r.Versions[p.label] = v
	}
}

func startDirect(_ context.Context, _ *env, to string) (*running, error) {
	return &running{address: to}, nil
}
