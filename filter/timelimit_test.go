package filter

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sluice/filter/internal/stage"
	"sluice/internal/cpulimit"
	"sluice/mail/unpack"
	"sluice/policy"
	"sluice/test/smtptest"
)

// A slowModule calls do with the name of each method that is called. Tests let it sleep in virtual time, of which a Meter
// charges all or nothing, by what other goroutines do. But it always ends a stall.
type slowModule struct {
	do      func(method string, ch *Channel)
	channel *Channel
}

func (slowModule) Name() string { return "slow" }

func (m slowModule) Open(_ *Session, _ *Envelope, ch *Channel) Scanner {
	m.channel = ch
	m.do("Open", ch)
	return m
}

func (m slowModule) Write([]byte)                 { m.do("Write", m.channel) }
func (m slowModule) OpenPart(*Part)               { m.do("OpenPart", m.channel) }
func (m slowModule) PartData(*Part, []byte)       { m.do("PartData", m.channel) }
func (m slowModule) ClosePart(*Part)              { m.do("ClosePart", m.channel) }
func (m slowModule) Preview(context.Context)      { m.do("Preview", m.channel) }
func (m slowModule) Overflow()                    { m.do("Overflow", m.channel) }
func (m slowModule) IsReady() bool                { return true }
func (m slowModule) Finish(context.Context) error { m.do("Finish", m.channel); return nil }
func (m slowModule) Conclude(stage.Stage)         { m.do("Conclude", m.channel) }
func (m slowModule) Close()                       { m.do("Close", m.channel) }

func (m slowModule) ObserveOutcome(*Session, *Envelope, Outcome) { m.do("ObserveOutcome", nil) }

func beginSlow(t *testing.T, content Content, do func(method string, ch *Channel), more ...Entry) *Run {
	t.Helper()
	chain, err := New(append([]Entry{{Module: content}, {Module: slowModule{do: do}}}, more...)...)
	if err != nil {
		t.Fatal(err)
	}
	return chain.Visit().Begin(t.Context(), Envelope{})
}

// passThrough calls each method of a Run that a large message meets.
func passThrough(t *testing.T, r *Run, message []byte) {
	r.Open(nil)
	r.Write(message)
	r.Preview(t.Context())
	r.Overflow()
	r.Finish(t.Context())
}

// zippedMessage returns a message with a zip of so many files, each of size octets.
func zippedMessage(t *testing.T, files, size int) []byte {
	t.Helper()
	var packed bytes.Buffer
	z := zip.NewWriter(&packed)
	for i := range files {
		w, err := z.Create(fmt.Sprint(i, ".bin"))
		if err != nil {
			t.Fatal(err)
		}
		_, _ = w.Write(make([]byte, size))
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	message := "Content-Type: application/zip; name=a.zip\r\nContent-Transfer-Encoding: base64\r\n\r\n"
	for line := range slices.Chunk(packed.Bytes(), 57) {
		message += base64.StdEncoding.EncodeToString(line) + "\r\n"
	}
	return []byte(message)
}

// A module that is slow in a member of an archive gets no further member. The message is deferred, and other modules finish.
func TestSlowModuleEndsAtTheLimit(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		memory := unpack.NewMemory(32 << 20)
		parts := 0
		other := &fake{name: "other", finish: func(_ context.Context, ch *Channel) error {
			ch.Publish(one("other.finished"))
			return nil
		}}
		r := beginSlow(t, Content{Memory: memory}, func(method string, ch *Channel) {
			if method != "OpenPart" {
				return
			}
			parts++
			for parts == 3 && !ch.board.limit.IsOver() {
				time.Sleep(100 * time.Millisecond)
			}
		}, Entry{Module: other})
		r.OnStuck(func() { t.Error("a call that has ended is stuck") })
		passThrough(t, r, zippedMessage(t, 100, 5000))
		found := r.Findings()
		r.Close()
		if !slices.Equal(slices.Compact(rules(found)), []string{"limit.time", "other.finished"}) || found[0].Force != policy.Defer || found[0].Class != policy.Plain {
			t.Errorf("found %+v", found)
		}
		if parts != 3 || memory.Held() != 0 {
			t.Errorf("%d parts were opened, and %d octets are held", parts, memory.Held())
		}
	})
}

// Whoever delivers mail with limit.time must not get a part that nobody has looked at.
func TestPartsAfterTheLimitAreReadOrContentFails(t *testing.T) {
	for beyond, want := range map[time.Duration][]string{0: {"limit.time"}, contentGrace: {"limit.time", "content.failed"}} {
		parts := 0
		r := beginSlow(t, Content{}, func(method string, ch *Channel) {
			if method != "OpenPart" {
				return
			}
			parts++
			if parts == 2 {
				ch.board.limit.Exceeded(beyond)
			}
		})
		passThrough(t, r, []byte("Content-Type: multipart/mixed; boundary=a\r\n\r\n"+strings.Repeat("--a\r\n\r\nText\r\n", 3)+"--a--\r\n"))
		if found := rules(r.Findings()); !slices.Equal(found, want) || (parts > 2) != (beyond == 0) {
			t.Errorf("%v beyond the limit: found %v in %d parts", beyond, found, parts)
		}
		r.Close()
	}
}

// The call takes longer than a small message may stall.
func TestSizeEarnsTime(t *testing.T) {
	letter := func(size int) []byte { return []byte("\r\n" + strings.Repeat("a line of 16 o\r\n", size/16)) }
	for name, c := range map[string]struct {
		message []byte
		want    bool
	}{
		"small":             {letter(1000), true},
		"2 MiB received":    {letter(2 << 20), false},
		"2 MiB unpacked":    {zippedMessage(t, 2, 1<<20), true},
		"30 MiB unpacked":   {zippedMessage(t, 30, 1<<20), false},
		"3,000 empty files": {zippedMessage(t, 3000, 0), false},
	} {
		t.Run(name, func(t *testing.T) {
			smtptest.Bubble(t, func(t *testing.T) {
				r := beginSlow(t, Content{Time: 6 * time.Minute}, func(method string, ch *Channel) {
					if method == "Finish" {
						time.Sleep(150 * time.Second)
					}
				})
				defer r.Close()
				passThrough(t, r, c.message)
				if got := slices.Contains(rules(r.Findings()), "limit.time"); got != c.want {
					t.Errorf("found %v", rules(r.Findings()))
				}
			})
		})
	}
}

// A slow sender, a slow virus scanner and a slow look-up for a preview cost no time.
func TestWaitsAreFree(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		chain, err := New(Entry{Module: Content{}}, Entry{Deadline: time.Hour, Module: slowModule{do: func(method string, ch *Channel) {
			switch method {
			case "Write", "PartData":
				ch.Wait(func() { time.Sleep(10 * time.Minute) })
			case "Preview":
				time.Sleep(10 * time.Minute)
			}
		}}})
		if err != nil {
			t.Fatal(err)
		}
		r := chain.Visit().Begin(t.Context(), Envelope{})
		defer r.Close()
		r.Open(nil)
		time.Sleep(10 * time.Minute)
		passThrough(t, r, []byte("Subject: a\r\n\r\nb\r\n"))
		if found := rules(r.Findings()); len(found) > 0 {
			t.Errorf("found %v", found)
		}
	})
}

// Wherever a module stays, its caller goes on. If it returns after all, nothing more is called but Close.
func TestStuckModuleIsGivenUp(t *testing.T) {
	for _, stuckIn := range []string{"Open", "Write", "OpenPart", "PartData", "ClosePart", "Preview", "Overflow", "Finish", "Conclude"} {
		t.Run(stuckIn, func(t *testing.T) {
			smtptest.Bubble(t, func(t *testing.T) {
				memory := unpack.NewMemory(32 << 20)
				free := make(chan struct{})
				var isFree atomic.Bool
				var later []string
				r := beginSlow(t, Content{Memory: memory}, func(method string, _ *Channel) {
					if isFree.Load() {
						later = append(later, method)
					} else if method == stuckIn {
						<-free
					}
				})
				before := cpulimit.CountStuck()
				err := r.Supervise(func() {
					passThrough(t, r, zippedMessage(t, 3, 5000))
					t.Error("the reading goes on")
				})
				r.Close()
				if found := rules(r.Findings()); err != ErrStuck || !slices.Contains(found, "limit.time") || cpulimit.CountStuck() != before+1 {
					t.Errorf("error %v, findings %v, and %d are stuck", err, found, cpulimit.CountStuck()-before)
				}
				isFree.Store(true)
				close(free)
				synctest.Wait()
				if !slices.Equal(later, []string{"Close"}) || memory.Held() != 0 || cpulimit.CountStuck() != before {
					t.Errorf("afterwards %v was called, %d octets are held, and %d are stuck", later, memory.Held(), cpulimit.CountStuck()-before)
				}
			})
		})
	}
}

// Nobody waits for these calls, or the sender has its reply. But they hold a processor or a session as well.
func TestLateCallsCountAsStuck(t *testing.T) {
	for _, stuckIn := range []string{"a Finish that may wait", "ObserveOutcome", "Close"} {
		t.Run(stuckIn, func(t *testing.T) {
			smtptest.Bubble(t, func(t *testing.T) {
				free := make(chan struct{})
				stay := func(method string, _ *Channel) {
					if method == stuckIn {
						<-free
					}
				}
				r := beginSlow(t, Content{}, stay, Entry{Module: &fake{name: "waits", finish: func(context.Context, *Channel) error {
					stay("a Finish that may wait", nil)
					return nil
				}}})
				r.OnStuck(func() { t.Error("the sender would get a second reply") })
				before := cpulimit.CountStuck()
				go func() {
					passThrough(t, r, []byte("\r\na\r\n"))
					r.Ended(Outcome{})
					r.Close()
				}()
				time.Sleep(time.Hour)
				during := cpulimit.CountStuck() - before
				close(free)
				synctest.Wait()
				if after := cpulimit.CountStuck() - before; during != 1 || after != 0 {
					t.Errorf("%d were stuck, and %d afterwards", during, after)
				}
			})
		})
	}
}

func TestSupervisePassesOnAPanic(t *testing.T) {
	defer func() {
		if got := recover(); got != "in read" {
			t.Errorf("recovered %v", got)
		}
	}()
	_ = noRun.Supervise(func() { panic("in read") })
}
