package plugin

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"sluice/filter"
	"sluice/filter/links"
	"sluice/filter/sender"
	"sluice/mail/wire"
	"sluice/policy/problem"
	"sluice/test/smtptest"
)

const (
	// patience is long because endless recursion first fills a huge stack, which the race detector makes slow.
	patience = 5 * time.Minute
	// brief is the deadline of modules that never answer.
	brief = 100 * time.Millisecond
)

func settings(name string) Settings {
	return Settings{Name: name, Deadline: patience, Workers: 1, Memory: 2 << 20, MaxSize: 1 << 20}
}

// command returns a module that is serveAsGuest.
func command(name string, subscribe ...string) Settings {
	s := settings(name)
	s.Command = []string{"/proc/self/exe", "--guest"}
	s.Values = map[string]string{"hello": fmt.Sprintf(`{"abi":1,"subscribe":%s,"rules":[{"name":"hit","score":3}]}`, encode(subscribe))}
	return s
}

func wasm(body []byte) Settings {
	s := settings("m")
	s.Wasm = wasmGuest(body)
	return s
}

type lockedBuffer struct {
	sync.Mutex
	b bytes.Buffer
}

func (l *lockedBuffer) Write(p []byte) (int, error) { l.Lock(); defer l.Unlock(); return l.b.Write(p) }
func (l *lockedBuffer) String() string              { l.Lock(); defer l.Unlock(); return l.b.String() }

// A rig is a Host with the chain of its latest Set.
type rig struct {
	t      testing.TB
	host   Host
	memory int64
	log    lockedBuffer
	set    *Set
	chain  *filter.Chain

	mu   sync.Mutex
	told map[string]string // the last value of each topic
}

func newRig(t testing.TB, modules ...Settings) *rig {
	r := &rig{t: t, memory: 64 << 20, told: map[string]string{}}
	t.Cleanup(r.host.Close)
	r.reload(modules...)
	return r
}

func (r *rig) reload(modules ...Settings) {
	r.t.Helper()
	var err error
	if r.set, err = r.host.Start(r.t.Context(), modules, r.memory, Reports{Log: slog.New(slog.NewTextHandler(&r.log, nil))}); err != nil {
		r.t.Fatal(err)
	}
	before := []filter.Entry{{Module: filter.Content{}}, {Module: links.Module{}}, sender.Module{Alone: true}.Entry()}
	if r.chain, err = filter.New(slices.Concat(before, r.set.Entries(), []filter.Entry{{Module: r}})...); err != nil {
		r.t.Fatal(err)
	}
	r.host.Use(r.set)
}

func (*rig) Name() string { return "rig" }

func (r *rig) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	filter.Identities.Publish(ch, filter.Identity{Method: "spf", Result: "pass", Domain: "x.test", Authenticates: true})
	events.Subscribe(ch, func(e event) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.told[e.Topic] = string(e.Value)
	})
	return nil
}

func (r *rig) begin(chain *filter.Chain) *filter.Run {
	visit := chain.Visit()
	visit.Connect(r.t.Context(), filter.Session{Peer: netip.MustParseAddrPort("192.0.2.1:25"), Helo: "mx.x.test"})
	return visit.Begin(r.t.Context(), filter.Envelope{ID: "id1", From: wire.PathOf("a", "x.test")})
}

// finish sends content, and returns the rules of the Set's modules that were found.
func (r *rig) finish(run *filter.Run, tenant, content string) string {
	defer run.Close()
	run.Open([]filter.Recipient{{To: wire.PathOf("b", "y.test"), RouteTenant: tenant}})
	run.Write([]byte(content))
	var rules []string
	for _, f := range run.Finish(r.t.Context()) {
		if !slices.Contains([]string{"content", "links", "sender"}, f.Module) {
			rules = append(rules, f.Rule)
		}
	}
	return strings.Join(rules, " ")
}

func mail(subject string) string { return "Subject: " + subject + "\r\n\r\nHello.\r\n" }

func (r *rig) want(content, rules string) {
	r.t.Helper()
	if got := r.finish(r.begin(r.chain), "", content); got != rules {
		r.t.Errorf("%.30q: got %q, want %q", content, got, rules)
	}
}

// frames returns what a command has got of the last message.
func (r *rig) frames(module string) (frames []string) {
	r.t.Helper()
	if err := json.Unmarshal([]byte(r.told[module+".told"]), &frames); err != nil {
		r.t.Fatal(err)
	}
	return frames
}

func (r *rig) awaitLog(text string) {
	r.t.Helper()
	smtptest.Await(r.t, patience, text, func() bool { return strings.Contains(r.log.String(), text) })
}

// wantFault sends a message that module m must fail on, for a reason. It sets a worker aside first: otherwise a brief
// deadline can pass before the pool has offered one, and the reason is "busy".
func (r *rig) wantFault(content, reason string) {
	r.t.Helper()
	p := r.set.find("m").pool
	w := <-p.idle
	p.idle = make(chan *worker, 1)
	p.idle <- w
	r.want(content, "m.failed")
	r.awaitLog("reason=") // the worker's deadline ends after the message's
	if log := r.log.String(); strings.Count(log, "reason=") != 1 || !strings.Contains(log, "reason="+reason) {
		r.t.Errorf("want one fault for %s in the log: %s", reason, log)
	}
}

// pids returns the process of a module m, and a child that it starts.
func (r *rig) pids() (pids []int) {
	r.want(mail("pids"), "")
	if err := json.Unmarshal([]byte(r.told["m.told"]), &pids); err != nil {
		r.t.Fatal(err)
	}
	return pids
}

func isGone(pid int) bool {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	return err != nil || bytes.Contains(stat, []byte(") Z "))
}

func TestEvents(t *testing.T) {
	t.Parallel()
	r := newRig(t, command("m", "field", "text", "link", "identity", "data", "future"), command("deaf"))
	content := "SUBJECT: =?utf-8?q?gr=C3=BC=C3=9F?=\r\n dich\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n" +
		"--b\r\nContent-Type: text/html\r\n\r\n<a href='https://www.x.test/?a&b'>Look</a>\r\n" +
		"--b\r\nContent-Type: application/x-a; name=a.bin\r\nContent-Transfer-Encoding: base64\r\n\r\nAAEC\r\n--b--\r\n"
	if got := r.finish(r.begin(r.chain), "school", content); got != "" {
		t.Error(got)
	}
	got := r.frames("m")
	envelope := `envelope {"id":"id1","tenant":"school","from":"a@x.test","to":["b@y.test"],"ip":"192.0.2.1","ptr":"","helo":"mx.x.test","tls":""}`
	file := fmt.Sprintf(`part {"path":"2","names":["a.bin"],"types":["application/x-a"],"size":3,"sha256":"%x"}`, sha256.Sum256([]byte{0, 1, 2}))
	for _, want := range []string{
		"field subject: grüß dich", "text Look", file,
		`link {"url":"https://www.x.test/?a&b","host":"www.x.test","domain":"x.test"}`,
		`identity {"method":"spf","result":"pass","domain":"x.test","authenticates":true}`,
	} {
		if !slices.ContainsFunc(got, func(frame string) bool { return strings.TrimSpace(frame) == want }) {
			t.Errorf("no %s in %q", want, got)
		}
	}
	if got[0] != envelope || got[len(got)-1] != "end " || got[slices.Index(got, file)+1] != "data \x00\x01\x02" {
		t.Errorf("order: %q", got)
	}
	if got := r.frames("deaf"); !slices.Equal(got, []string{envelope, "end "}) {
		t.Errorf("without subscriptions: %q", got)
	}
	if got := r.set.UnknownKinds(0); !slices.Equal(got, []string{"future"}) {
		t.Errorf("unknown kinds: %q", got)
	}
}

func TestLimitsOfEvents(t *testing.T) {
	t.Parallel()
	s := command("m", "text")
	s.MaxSize = 1001
	r := newRig(t, s)
	long := "Content-Type: text/plain; charset=utf-8\r\n\r\n" + strings.Repeat("ü", 3000) + "\r\n"
	r.want(long, "m.size")
	if got := r.frames("m")[1]; got != "text "+strings.Repeat("ü", (1001-headRoom)/2) {
		t.Errorf("cut text: %q", got)
	}
	r.memory = 500
	r.reload(s)
	r.want(long, "m.failed") // not m.size, which refuses
	r.awaitLog("reason=memory")
	r.want(mail("short"), "")
	if held := r.host.held.Load(); held != 0 {
		t.Errorf("%d octets are still held", held)
	}
}

// A failure leaves no finding of the module, no text in the log, and a worker for the next message.
func TestFaultsOfCommands(t *testing.T) {
	t.Parallel()
	for order, reason := range map[string]string{
		"exit": "exit", "flood": "flood", "large": "frame", "garbage": "frame", "json": "frame", "topic": "frame", "twice": "frame", "undeclared": "rule",
	} {
		t.Run(order, func(t *testing.T) {
			r := newRig(t, command("m", "field"))
			r.want(mail(order), "m.failed")
			r.want(mail("plain"), "")
			r.want(mail("find"), "m.hit")
			if log := r.log.String(); !strings.Contains(log, "reason="+reason) || strings.Contains(log, "secret") {
				t.Errorf("log: %s", log)
			}
			if len(r.set.Problems(time.Now())) != 1 || len(r.set.Problems(time.Now().Add(time.Hour))) != 0 {
				t.Errorf("problems: %v", r.set.Problems(time.Now()))
			}
		})
	}
}

func TestCommandThatNeverReads(t *testing.T) {
	t.Parallel()
	s := command("m", "text")
	s.Values["deaf"], s.Deadline = "yes", brief
	r := newRig(t, s)
	r.wantFault(mail("larger than a pipe")+strings.Repeat("Some words.\r\n", 20000), "deadline")
}

func TestFaultsOfWasm(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	for _, c := range []struct {
		name, reason string
		body         []byte
	}{
		{"loop", "deadline", loopForEver}, {"recursion", "exit", recurse}, {"trap", "exit", trap}, {"return", "exit", leave},
		{"memory", "exit", growOrTrap}, {"garbage", "frame", writeGarbage}, {"flood", "flood", floodForEver},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := wasm(c.body)
			if c.reason == "deadline" {
				s.Deadline = brief
			}
			r := newRig(t, s)
			r.wantFault(mail("one"), c.reason)
			r.want(mail("two"), "m.failed")
		})
	}
}

func TestInstanceForEachTenant(t *testing.T) {
	t.Parallel()
	r := newRig(t, wasm(findIfUsed))
	want := func(tenant, rules string) {
		t.Helper()
		if got := r.finish(r.begin(r.chain), tenant, mail("x")); got != rules {
			t.Errorf("tenant %q: got %q, want %q", tenant, got, rules)
		}
	}
	want("", "")
	want("", "m.hit")
	for i := range keptInstances {
		want(fmt.Sprint(i), "")
	}
	want("0", "m.hit")
	want("", "") // it was the least recently used

	s := wasm(growOrTrap) // there is room to grow once, and a new instance has it again
	s.Memory = 6 << 20
	r.reload(s)
	want("a", "")
	want("b", "")
	want("a", "m.failed")
	want("a", "")
}

func TestSubscribers(t *testing.T) {
	t.Parallel()
	first, second := command("m", "field"), command("n", "m.told")
	second.MaxSize = 10 << 10
	r := newRig(t, first, second)
	r.want(mail("find"), "m.hit")
	if got := r.frames("n")[1]; got != `event {"topic":"m.told","value":7}` {
		t.Error(got)
	}
	r.want(mail("chatty"), "n.failed") // not n.size, which refuses
	r.want(mail("exit"), "m.failed")
	if e := r.set.Entries(); e[1].Deadline != 2*patience {
		t.Errorf("a subscriber with its publisher's deadline has %s in all", e[1].Deadline)
	}
	first.Deadline = brief
	r.reload(first, second)
	r.want(mail("hang"), "m.failed")
	if got := r.frames("n"); len(got) != 2 {
		t.Errorf("after the publisher's failure: %q", got)
	}
}

// A sender's dead name server must not make a module fail, nor those that wait for that module.
func TestWaitForIdentitiesIsAddedToTheDeadline(t *testing.T) {
	t.Parallel()
	all := []Settings{command("m", "identity"), command("n", "m.told"), command("other", "text")}
	for i := range all {
		all[i].IdentityWait = time.Hour
	}
	e := newRig(t, all...).set.Entries()
	if e[0].Deadline != time.Hour+patience || e[1].Deadline != time.Hour+2*patience || e[2].Deadline != patience {
		t.Errorf("deadlines: %s, %s, %s", e[0].Deadline, e[1].Deadline, e[2].Deadline)
	}
}

func TestStartErrors(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	saying := func(hello string) Settings {
		s := command("m")
		s.Values["hello"] = hello
		return s
	}
	running := func(args ...string) Settings {
		s := settings("m")
		s.Command = args
		return s
	}
	cut, empty := wasm(nil), wasm(nil)
	cut.Wasm, empty.Wasm = cut.Wasm[:50], empty.Wasm[:8]
	for want, s := range map[string]Settings{
		"abi 2":                            saying(`{"abi":2}`),
		"not the JSON":                     saying(`[`),
		"gives this rule":                  saying(`{"abi":1,"rules":[{"name":"failed"}]}`),
		"twice":                            saying(`{"abi":1,"rules":[{"name":"a"},{"name":"a"}]}`),
		"want a name":                      saying(`{"abi":1,"rules":[{"name":"A\r\n"}]}`),
		"want a score":                     saying(`{"abi":1,"rules":[{"name":"a","score":1e300}]}`),
		"one line":                         saying(`{"abi":1,"rules":[{"name":"a","text":"\n"}]}`),
		"above it in the list":             command("m", "m.own"),
		"no such file":                     running("/no/such"),
		"before its hello (exit status 1)": running("/bin/false"),
		`got "Hi\n"`:                       running("/bin/echo", "Hi"),
		"compile: ":                        cut,
		"no _start":                        empty,
	} {
		var h Host
		_, err := h.Start(t.Context(), []Settings{command("good"), s}, 1, Reports{})
		if e, ok := errors.AsType[*StartError](err); !ok || e.Index != 1 || !strings.Contains(e.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
		h.running.Wait() // without Close: the good one has been stopped
	}
	ctx, cancel := context.WithTimeout(t.Context(), brief)
	defer cancel()
	if _, err := new(Host).Start(ctx, []Settings{running("/bin/sleep", "600")}, 1, Reports{}); err == nil {
		t.Error("started without a hello")
	}
}

func TestNoHello(t *testing.T) {
	smtptest.Long(t)
	defer func(before time.Duration) { helloWait = before }(helloWait)
	helloWait = brief
	sleeper, mute := settings("m"), wasm(nil)
	sleeper.Command = []string{"/bin/sleep", "600"}
	mute.Wasm = bytes.Replace(mute.Wasm, []byte("hello"), []byte("other"), 1)
	for _, s := range []Settings{sleeper, mute} {
		if _, err := new(Host).Start(t.Context(), []Settings{s}, 1, Reports{}); err == nil || !strings.Contains(err.Error(), "no hello in") {
			t.Error(err)
		}
	}
}

func TestWorkerInheritsNothing(t *testing.T) {
	socket, err := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM, 0) // without close-on-exec
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(socket)
	r := newRig(t, command("m", "field"))
	r.want(mail("self"), "")
	if got := r.told["m.told"]; got != `"environment 0, sockets 0, cores false"` {
		t.Error(got)
	}
}

func TestReplacementThatDoesNotStart(t *testing.T) {
	t.Parallel()
	s, obstacle := command("m", "field"), filepath.Join(t.TempDir(), "obstacle")
	s.Values["unless"] = obstacle
	r := newRig(t, s)
	if err := os.WriteFile(obstacle, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	r.want(mail("exit"), "m.failed")
	r.awaitLog("module does not start")
	var gauges strings.Builder
	r.host.WriteGauges(&gauges)
	if p := r.set.Problems(time.Now()); len(p) != 1 || p[0].Code != problem.ModuleDown || !strings.Contains(p[0].What, "exit status 3") ||
		!strings.Contains(gauges.String(), `sluice_module_workers{module="m"} 0`) {
		t.Errorf("%v\n%s", p, &gauges)
	}
	os.Remove(obstacle)
	r.want(mail("find"), "m.hit")
}

func TestSwap(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	r := newRig(t, command("m", "field"))
	old, pids := r.chain, r.pids()
	open := r.begin(old)
	r.reload(command("m"))
	r.want(mail("find"), "") // the new version does not get the subject
	if got := r.finish(open, "", mail("find")); got != "m.hit" {
		t.Errorf("a transaction from before the reload: %q", got)
	}
	smtptest.Await(t, patience, "the end of the old worker and its child", func() bool { return isGone(pids[0]) && isGone(pids[1]) })

	// A session may begin a transaction with the chain that it got just before the reload.
	clear(r.told)
	if got := r.finish(r.begin(old), "", mail("find")); got != "" || len(r.frames("m")) != 2 {
		t.Errorf("a late transaction was not passed to the new version: %q", got)
	}
	r.reload()
	if got := r.finish(r.begin(old), "", mail("find")); got != "" {
		t.Errorf("a late transaction of a removed module: %q", got)
	}
}

func TestUnchangedWasmKeepsItsWorkers(t *testing.T) {
	t.Parallel()
	s := wasm(findIfUsed)
	r := newRig(t, s)
	r.want(mail("x"), "")
	s.Deadline++
	r.reload(s)
	if _, err := r.host.Start(t.Context(), []Settings{s, command("bad", "no.such")}, 1, Reports{}); err == nil {
		t.Error("a bad module has started")
	}
	r.want(mail("x"), "m.hit")
	s.Values = map[string]string{"a": "b"}
	r.reload(s)
	r.want(mail("x"), "")
}

func TestReloadsLeaveNothing(t *testing.T) {
	smtptest.Long(t)
	s := settings("m")
	s.Command = []string{"/bin/sh", "-c", `printf 'hello 9\n{"abi":1}'; while read -r line; do :; done`}
	r := newRig(t)
	count := func(pattern string) (n int) {
		names, _ := filepath.Glob(pattern)
		return len(names)
	}
	reloads := func(n int) (heap int64, files int) {
		for range n {
			r.reload(s)
		}
		r.reload()
		r.host.running.Wait()
		return smtptest.Heap(), count("/proc/self/fd/*")
	}
	heap, files := reloads(50)
	if more, moreFiles := reloads(250); more > heap+256<<10 || moreFiles > files {
		t.Errorf("heap %d, then %d; descriptors %d, then %d", heap, more, files, moreFiles)
	}
	if _, err := unix.Wait4(-1, nil, unix.WNOHANG, nil); err != unix.ECHILD {
		t.Errorf("there is still a child: %v", err)
	}
}

// readAnswer checks that any output of a module is either a fault or an answer within the limits.
func readAnswer(t *testing.T, output []byte) {
	h := &hello{rules: filter.Rules{{Name: "m.hit"}}}
	var a answer
	_, err := readUntil(bufio.NewReader(bytes.NewReader(output)), "end", func(kind string, content []byte) error {
		return a.take("m", h, kind, content)
	})
	if err == nil && !bytes.Contains(output, []byte("end ")) || len(a.rules) > 1 {
		t.Errorf("%q: %v, %v", output, a, err)
	}
	for _, e := range a.events {
		if !json.Valid(encode(e)) || !IsName(strings.TrimPrefix(e.Topic, "m.")) {
			t.Errorf("%q: event %v", output, e)
		}
	}
}

const goodAnswer = "finding 14\n{\"rule\":\"hit\"}event 25\n{\"topic\":\"a\",\"value\":[7]}end 0\n"

func TestChangedAnswers(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 3000 {
		b := []byte(goodAnswer)
		for range random.IntN(3) {
			b[random.IntN(len(b))] = goodAnswer[random.IntN(len(b))]
		}
		readAnswer(t, b)
	}
}

func FuzzAnswer(f *testing.F) {
	f.Add([]byte(goodAnswer))
	f.Fuzz(readAnswer)
}

// The example runs as WebAssembly, with Go's runtime for wasip1.
func TestGoGuest(t *testing.T) {
	smtptest.Slow(t)
	t.Parallel()
	file := filepath.Join(t.TempDir(), "cards.wasm")
	build := exec.Command("go", "build", "-o", file, "../../examples/cards")
	build.Env = append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	s := settings("cards")
	s.Wasm, _ = os.ReadFile(file)
	s.Memory, s.Values = 64<<20, map[string]string{"a": "Act now"}
	r := newRig(t, s)
	r.want(mail("x")+strings.Repeat("Some words.\r\n", 20000)+"4111 1111 1111 1111", "cards.number")
	r.want(mail("x")+"4111 1111 1111 1111 1\r\n", "")
	for i := range keptInstances + 2 {
		if got := r.finish(r.begin(r.chain), fmt.Sprint(i), mail("x")+"Act now\r\n"); got != "cards.phrase" {
			t.Errorf("tenant %d: %q", i, got)
		}
	}
}
