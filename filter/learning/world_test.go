package learning

import (
	"context"
	"fmt"
	"iter"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/filter"
	"sluice/filter/links"
	"sluice/filter/sender"
	"sluice/mail/wire"
	"sluice/policy"
)

// A network connects pods in memory.
type network struct {
	mu       sync.Mutex
	pods     []*pod
	received int // octets of answers
	memory   *cluster.Peer
}

// A pod is a Learner with a chain that feeds it.
type pod struct {
	*Learner
	t       testing.TB
	network *network
	member  cluster.Member
	handle  func(context.Context, []byte) []byte
	mute    func(call []byte) bool // nil: it answers all calls
}

var usual = Settings{On: true, Every: time.Minute, Memory: 64 << 20}

// Pods share the background, which takes seconds to read with the race detector.
var (
	usualKey        = [32]byte{1}
	usualBackground = sync.OnceValue(newKey(usualKey).hashBackground)
)

func newNetwork() *network { return &network{memory: cluster.New(cluster.Config{})} }

func (n *network) add(t testing.TB, change ...func(*Config)) *pod {
	name := fmt.Sprint("pod", rand.Uint64())
	p := &pod{t: t, network: n, member: cluster.Member{Name: name, Address: name}}
	c := Config{Key: usualKey, Log: slog.New(slog.DiscardHandler), Pods: p}
	for _, f := range change {
		f(&c)
	}
	if p.Learner = New(c, usual); c.Key == usualKey {
		p.background = usualBackground
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.pods = append(n.pods, p)
	return p
}

func (n *network) remove(p *pod) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.pods = slices.DeleteFunc(n.pods, func(other *pod) bool { return other == p })
}

func (p *pod) Handle(_ byte, f func(context.Context, []byte) []byte) { p.handle = f }

func (p *pod) others() []*pod {
	p.network.mu.Lock()
	defer p.network.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(p.network.pods), func(other *pod) bool { return other == p })
}

func (p *pod) Members() []cluster.Member {
	all := []cluster.Member{p.member}
	for _, other := range p.others() {
		all = append(all, other.member)
	}
	return all
}

func (p *pod) Call(ctx context.Context, _ byte, body []byte, to ...string) iter.Seq2[cluster.Member, []byte] {
	return func(yield func(cluster.Member, []byte) bool) {
		for _, other := range p.others() {
			if len(to) > 0 && !slices.Contains(to, other.member.Name) {
				continue
			}
			var answer []byte
			if other.mute == nil || !other.mute(body) {
				answer = other.handle(ctx, body)
			}
			p.network.mu.Lock()
			p.network.received += len(answer)
			p.network.mu.Unlock()
			if !yield(other.member, answer) {
				return
			}
		}
	}
}

// A mail is a message with what the other modules and policy make of it.
type mail struct {
	id, domain, text string
	to               string  // empty: ann@y.test
	forged           bool    // nothing proves From
	points           float64 // of other modules
	change           func(*filter.Outcome)
}

func (m mail) content() []byte {
	return []byte("From: a@" + m.domain + "\r\nSubject: news\r\nContent-Type: text/html\r\n\r\n" + m.text + "\r\n")
}

// A witness proves From and gives points, after the scanners that do not wait, as module auth does.
type witness struct {
	mail
	channel *filter.Channel
}

func (witness) Name() string { return "witness" }
func (witness) Write([]byte) {}
func (witness) Close()       {}

func (w witness) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	w.channel = ch
	return w
}

func (w witness) Finish(context.Context) error {
	w.channel.Publish(policy.Finding{Rule: "witness.points", Score: w.points})
	from := sender.Sender{Author: "a@" + w.domain, Name: w.domain}
	if w.forged {
		from.Name = ""
	}
	sender.Found.Publish(w.channel, from)
	return nil
}

// pass sends a message through a chain, and returns its findings. end gets the run before it is closed.
func pass(t testing.TB, id, to string, content []byte, end func(*filter.Run, []policy.Finding), entries ...filter.Entry) {
	chain, err := filter.New(append([]filter.Entry{{Module: filter.Content{}}, {Module: links.Module{}}}, entries...)...)
	if err != nil {
		t.Fatal(err)
	}
	passChain(t, chain, id, to, content, end)
}

func passChain(t testing.TB, chain *filter.Chain, id, to string, content []byte, end func(*filter.Run, []policy.Finding)) {
	visit := chain.Visit()
	defer visit.Close()
	run := visit.Begin(t.Context(), filter.Envelope{ID: id, Size: -1})
	defer run.Close()
	run.Open([]filter.Recipient{{To: parsePath(t, to)}})
	run.Write(content)
	end(run, run.Finish(t.Context()))
}

func parsePath(t testing.TB, address string) wire.Path {
	path, err := wire.ParsePath(address)
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// send passes a message, which is tagged from 6 points on, and returns the points of the learned score.
func (p *pod) send(m mail) (points float64) {
	if m.to == "" {
		m.to = "ann@y.test"
	}
	pass(p.t, m.id, m.to, m.content(), func(run *filter.Run, found []policy.Finding) {
		o := filter.Outcome{Verdict: "delivered", Findings: found}
		for _, f := range found {
			if o.Score += f.Score; f.Module == moduleName {
				if points = f.Score; !f.Mild {
					p.t.Errorf("not mild: %+v", f)
				}
			}
		}
		if o.Score >= 6 {
			o.Tagged, o.Threshold = true, 6
		}
		o.Recipients = []filter.RecipientOutcome{{To: parsePath(p.t, m.to), Verdict: o.Verdict}}
		if m.change != nil {
			m.change(&o)
		}
		run.Ended(o)
	}, sender.Module{Known: p.known()}.Entry(), Module{Learner: p.Learner}.Entry(), filter.Entry{Module: witness{mail: m}})
	return points
}

func (p *pod) known() *sender.Known { return &sender.Known{Memory: p.network.memory} }

func (p *pod) sample(content []byte) *Sample {
	s := &Sampler{Learner: p.Learner}
	pass(p.t, "", "ann@y.test", content, func(*filter.Run, []policy.Finding) {}, sender.Module{Alone: true}.Entry(), filter.Entry{Module: s})
	return s.Sample
}

// report has a user of y.test report a message as spam.
func (p *pod) report(id string) {
	p.enterOpinion(p.t.Context(), Opinion{ID: id, User: "ann@y.test", Tenant: "y.test"})
}

// want does a round, and compares the numbers of examples that teach.
func (p *pod) want(good, spam int) {
	p.t.Helper()
	p.doRound(p.t.Context())
	if s := p.Status(); s.Good != good || s.Spam != spam {
		p.t.Fatalf("%d good examples and %d of spam, want %d and %d", s.Good, s.Spam, good, spam)
	}
}

func writeText(seed int, words, markup string) string {
	random, all := rand.New(rand.NewPCG(uint64(seed), 0)), strings.Fields(words)
	var text strings.Builder
	for range 30 {
		text.WriteString(all[random.IntN(len(all))] + " ")
	}
	return fmt.Sprintf(markup, text.String())
}

func goodText(seed int) string {
	return writeText(seed, "agenda minutes budget review meeting room thanks draft schedule colleague figures quarter",
		`<table cellpadding="1"><tr><td style="padding: 0; color: red">%s</td></tr></table>`)
}

func spamText(seed int) string {
	return writeText(seed, "bargain miracle slimming exclusive jackpot voucher hurry unlock secret gadget discount claim", "<center><font size=5>%s</font></center>")
}

// teach sends two messages each of 20 senders, who become known, and 40 of spam, which are reported.
func teach(pods ...*pod) {
	for i := range 40 {
		pods[i%len(pods)].send(mail{id: fmt.Sprint("good", i), domain: fmt.Sprintf("firm%d.test", i/2), text: goodText(i)})
		pods[i%len(pods)].send(mail{id: fmt.Sprint("spam", i), domain: fmt.Sprintf("shop%d.test", i), text: spamText(i)})
		pods[(i+1)%len(pods)].report(fmt.Sprint("spam", i))
	}
	for range 2 {
		for _, p := range pods {
			p.doRound(p.t.Context())
		}
	}
}

// makeExample returns an example with n random features, of which half are typical of its kind.
func makeExample(id, n int, kind bool, l label) *example {
	random := rand.New(rand.NewPCG(uint64(id), 1))
	x := &example{head: head{ID: random.Uint64(), Sender: random.Uint64(), Tenant: 1, Known: l.Source == byStanding, label: l}}
	for i := range n {
		feature := uint16(random.IntN(half))
		if i%2 == 0 {
			feature = uint16(1000*btoi(kind) + random.IntN(200))
		}
		x.list = append(x.list, feature)
	}
	x.sizes[textGroup], x.Labelled = uint16(n), int64(id)
	return x
}
