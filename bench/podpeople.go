package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/textproto"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"sluice/internal/cluster/pace"
)

// people work with one pod, by its API and by SMTP, and remember what it has confirmed.
type people struct {
	smtp, admin string
	numbers     atomic.Int64 // of attempts, so that no sender or text is used twice
	kills       []time.Time

	mu    sync.Mutex // guards the rest
	deeds []deed
	err   error // the last one
}

// A deed is something that the pod has confirmed.
type deed struct {
	activity string
	time     time.Time
	holds    inForce
}

// An inForce reports whether a deed has its effect now.
type inForce func(ctx context.Context) (bool, error)

// An activity is what one person does again and again. After an error its effect is unknown.
type activity struct {
	name string
	do   func(p *people, ctx context.Context, n int64) (inForce, error)
}

const historyActivity = "messages"

var activities = []activity{
	{"saved lists", (*people).saveList},
	{"entries by command", func(p *people, ctx context.Context, n int64) (inForce, error) { return p.listByCommand(ctx, n, false) }},
	{"removed entries", func(p *people, ctx context.Context, n int64) (inForce, error) { return p.listByCommand(ctx, n, true) }},
	{"reports", func(p *people, ctx context.Context, n int64) (inForce, error) { return p.report(ctx, n, false) }},
	{"undone reports", func(p *people, ctx context.Context, n int64) (inForce, error) { return p.report(ctx, n, true) }},
	{"releases", (*people).release},
	{historyActivity, (*people).deliver},
}

// personPause is the mean pause between two deeds of a person: 150 ms. With it a hundred kills leave
// some thousand entries and reports, for which a pod has room.
const personPause = 150 * time.Millisecond

// repeat does an activity until ctx ends.
func (p *people) repeat(ctx context.Context, a activity) {
	for ctx.Err() == nil {
		holds, err := a.do(p, ctx, p.numbers.Add(1))
		p.mu.Lock()
		if err == nil {
			p.deeds = append(p.deeds, deed{a.name, time.Now(), holds})
		} else {
			p.err = fmt.Errorf("%s: %w", a.name, err)
		}
		p.mu.Unlock()
		pace.Sleep(ctx, rand.N(2*personPause))
	}
}

func (p *people) countConfirmed() map[string]int {
	p.mu.Lock()
	defer p.mu.Unlock()
	counts := map[string]int{}
	for _, d := range p.deeds {
		counts[d.activity]++
	}
	return counts
}

func (p *people) lastError() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.err
}

// A letter is a message between people, with a text that no other number has.
type letter struct {
	from, to, subject string
	number            int64
}

func letterOf(n int64) letter {
	return letter{fmt.Sprintf("a@sender%d.test", n), fmt.Sprintf("user%d@y.test", n%500), "news", n}
}

func (l letter) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "Message-ID: <%d@x.test>\r\nDate: %s\r\nFrom: %s\r\nTo: %s\r\nSubject: %s\r\n\r\n", l.number, letterDate, l.from, l.to, l.subject)
	random := rand.New(rand.NewPCG(uint64(l.number), 0))
	for i := 1; i <= 90; i++ {
		for range 3 + random.IntN(6) {
			b.WriteByte('a' + byte(random.IntN(26)))
		}
		b.WriteString([]string{"\r\n", " "}[min(i%9, 1)])
	}
	return b.String()
}

var letterDate = time.Now().Format(time.RFC1123Z)

// gets returns an inForce that sends a letter, and holds if the reply has this code.
func (p *people) gets(l letter, code int) inForce {
	return func(ctx context.Context) (bool, error) {
		got, _, err := p.send(ctx, l)
		return got == code, err
	}
}

// saveList blocks a sender for one mailbox, as the console does.
func (p *people) saveList(ctx context.Context, n int64) (inForce, error) {
	l := letterOf(n)
	_, err := p.ask(ctx, "POST", "/api/v1/lists/"+l.to, fmt.Sprintf(`{"add": {"block": [%q]}}`, l.from))
	return p.gets(l, 550), err
}

func (p *people) listByCommand(ctx context.Context, n int64, remove bool) (inForce, error) {
	l := letterOf(n)
	if _, err := p.ask(ctx, "POST", "/lists?list=block&entry="+l.from, ""); err != nil || !remove {
		return p.gets(l, 550), err
	}
	_, err := p.ask(ctx, "DELETE", "/lists?entry="+l.from, "")
	return p.gets(l, 250), err
}

func (p *people) report(ctx context.Context, n int64, undo bool) (inForce, error) {
	l := letterOf(n)
	if _, err := p.ask(ctx, "POST", "/reports?as=spam", l.String()); err != nil || !undo {
		return p.gets(l, 550), err
	}
	_, err := p.ask(ctx, "POST", "/reports?as=spam&undo=true", l.String())
	return p.gets(l, 250), err
}

// release has a message held, and releases it. Its sender tries again only in the audit.
func (p *people) release(ctx context.Context, n int64) (inForce, error) {
	l := letterOf(n)
	l.subject = "our offer"
	if code, text, err := p.send(ctx, l); code != 451 {
		return nil, fmt.Errorf("not held: %d %s: %v", code, text, err)
	}
	var list struct{ Held []struct{ ID string } }
	for len(list.Held) == 0 { // the record follows the reply
		answer, err := p.ask(ctx, "GET", "/api/v1/quarantine?rcpt="+l.to+"&from="+l.from, "")
		if err == nil {
			err = json.Unmarshal(answer, &list)
		}
		if err != nil {
			return nil, err
		}
	}
	_, err := p.ask(ctx, "POST", "/api/v1/quarantine/"+list.Held[0].ID+"/release", fmt.Sprintf(`{"rcpt": %q}`, l.to))
	return p.gets(l, 250), err
}

var idInReply = regexp.MustCompile(`id=([0-9A-Z]+\.\d+)`)

// deliver sends a message, which the history must have.
func (p *people) deliver(ctx context.Context, n int64) (inForce, error) {
	code, text, err := p.send(ctx, letterOf(n))
	id := idInReply.FindStringSubmatch(text)
	if code != 250 || id == nil {
		return nil, fmt.Errorf("not delivered: %d %s: %v", code, text, err)
	}
	return func(ctx context.Context) (bool, error) {
		var found struct {
			Mail []struct{ ID string }
		}
		answer, err := p.ask(ctx, "GET", "/api/v1/mail?q="+id[1], "")
		if err == nil {
			err = json.Unmarshal(answer, &found)
		}
		return len(found.Mail) > 0, err
	}, nil
}

// personWait bounds a request or a session: a minute, for a busy machine.
const personWait = time.Minute

// ask makes a request below /- of the admin address. Any status but 200 is an error.
func (p *people) ask(ctx context.Context, method, path, body string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, method, "http://"+p.admin+"/-"+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := (&http.Client{Timeout: personWait}).Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s %s: %s: %s", method, path, response.Status, answer)
	}
	if err != nil && response.StatusCode == http.StatusNotFound {
		err = notFoundError{err}
	}
	return answer, err
}

// A notFoundError is the error of ask for the status 404.
type notFoundError struct{ error }

// send returns the first reply that refuses a letter, or else the reply to its end of data.
func (p *people) send(ctx context.Context, l letter) (code int, text string, err error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", p.smtp)
	if err != nil {
		return 0, "", err
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(personWait)) //nolint:errcheck // then the next call fails
	c := textproto.NewConn(conn)
	code, text, err = c.ReadResponse(0)
	for _, line := range []string{"EHLO client.x.test", "MAIL FROM:<" + l.from + ">", "RCPT TO:<" + l.to + ">", "DATA", l.String() + "."} {
		if err == nil && code < 400 {
			if err = c.PrintfLine("%s", line); err == nil {
				code, text, err = c.ReadResponse(0)
			}
		}
	}
	return code, text, err
}
