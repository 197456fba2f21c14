package mtasts

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sluice/test/smtptest"
)

// A domain is the DNS and the policy host of y.test, behind pipes, and the registers of all pods.
type domain struct {
	t *testing.T

	mu        sync.Mutex
	id        string // empty: no record; "fails": no answer
	response  string // one that ends in "…" stalls there
	certFor   string
	fetches   int
	registers map[[16]byte][]byte
}

func page(text string) string {
	return fmt.Sprintf("HTTP/1.1 200 OK\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: %d\r\n\r\n%s", len(text), text)
}

func newDomain(t *testing.T) *domain {
	return &domain{t: t, id: "1", response: page(enforcing), certFor: "mta-sts.y.test", registers: map[[16]byte][]byte{}}
}

func (d *domain) set(id, response string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.id, d.response = id, response
}

func (d *domain) LookupTXT(context.Context, string) ([]string, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.id == "" || d.id == "fails" {
		return nil, &net.DNSError{IsNotFound: d.id == ""}
	}
	return []string{"v=STSv1; id=" + d.id}, nil
}

func (d *domain) LookupHost(context.Context, string) ([]netip.Addr, error) {
	return []netip.Addr{netip.MustParseAddr("::ffff:127.0.0.2"), netip.MustParseAddr("127.0.1.1")}, nil
}

func (d *domain) Put(_ byte, key [16]byte, value []byte, _ time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.registers[key] = value
}

func (d *domain) Get(_ byte, key [16]byte) ([]byte, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.registers[key], d.registers[key] != nil
}

func (d *domain) pod() *Cache {
	c := NewCache(d, d)
	d.t.Cleanup(c.Close)
	c.Roots = smtptest.TheCA().Pool()
	c.Dial = func(_ context.Context, _, address string) (net.Conn, error) {
		if address != "127.0.1.1:443" {
			d.t.Errorf("dialled %s", address)
		}
		d.mu.Lock()
		defer d.mu.Unlock()
		d.fetches++
		near, far := net.Pipe()
		go d.serve(far, smtptest.TheCA().ServerConfig(d.certFor), d.response)
		return buffered{near, bufio.NewReader(near)}, nil
	}
	return c
}

// buffered reads all of a write at once, as a socket would. Else both ends of a pipe could be writing.
type buffered struct {
	net.Conn
	in *bufio.Reader
}

func (b buffered) Read(p []byte) (int, error) { return b.in.Read(p) }

func (d *domain) serve(raw net.Conn, cfg *tls.Config, response string) {
	defer raw.Close()
	c := tls.Server(raw, cfg)
	r, err := http.ReadRequest(bufio.NewReader(c))
	if err != nil {
		return
	}
	if r.Host+r.RequestURI != "mta-sts.y.test/.well-known/mta-sts.txt" {
		d.t.Errorf("asked for %s%s", r.Host, r.RequestURI)
	}
	_, _ = io.WriteString(c, strings.TrimSuffix(response, "…"))
	_, _ = io.Copy(io.Discard, c)
}

// want looks the policy up, and checks the result and the number of fetches so far.
func (d *domain) want(c *Cache, want string, fetches int) {
	d.t.Helper()
	p, err := c.Lookup(d.t.Context(), "y.test", Reach{Port: 443, Allows: func(a netip.Addr) bool { return a != netip.MustParseAddr("127.0.0.2") }})
	got := "no policy"
	if err != nil {
		got = "unknown"
	} else if p != nil {
		got = []string{"none", "testing", "enforce"}[p.Mode]
	}
	if synctest.Wait(); got != want || d.fetches != fetches {
		d.t.Errorf("%s after %d fetches, want %s after %d", got, d.fetches, want, fetches)
	}
}

func TestFetch(t *testing.T) {
	padded := func(n int) string { return page(enforcing + strings.Repeat(" ", n-len(enforcing))) }
	for name, c := range map[string][2]string{
		"largest":     {padded(policyOctets), "enforce"},
		"too large":   {padded(policyOctets + 1), "no policy"},
		"max_age 0":   {page(strings.Replace(enforcing, "86400", "0", 1)), "enforce"},
		"redirect":    {"HTTP/1.1 301 Moved\r\nLocation: https://mta-sts.y.test/other\r\nContent-Length: 0\r\n\r\n", "no policy"},
		"not found":   {strings.Replace(page(enforcing), "200", "404", 1), "no policy"},
		"html":        {strings.Replace(page(enforcing), "plain", "html", 1), "no policy"},
		"certificate": {page(enforcing), "no policy"},
		"overloaded":  {strings.Replace(page(enforcing), "200", "503", 1), "unknown"},
		"stalls":      {"…", "unknown"},
		"stalls late": {strings.TrimSuffix(page(enforcing), "00\r\n") + "…", "unknown"},
	} {
		t.Run(name, func(t *testing.T) {
			smtptest.Bubble(t, func(t *testing.T) {
				d, began := newDomain(t), time.Now()
				if d.response = c[0]; name == "certificate" {
					d.certFor = "y.test"
				}
				if d.want(d.pod(), c[1], 1); time.Since(began) > fetchTime {
					t.Errorf("took %v", time.Since(began))
				}
			})
		})
	}
}

func TestPolicyOutlivesItsRecord(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		d := newDomain(t)
		first := d.pod()
		d.want(first, "enforce", 1)
		d.want(d.pod(), "enforce", 1)
		for _, id := range []string{"", "fails"} {
			d.set(id, "…")
			d.want(first, "enforce", 1)
			d.want(d.pod(), "enforce", 1)
		}
		d.set("2", "…") // a forged record, and a blocked host
		d.want(first, "enforce", 2)
		d.want(first, "enforce", 2)
		d.set("", "…")
		time.Sleep(24 * time.Hour)
		d.want(first, "no policy", 2)
		d.want(d.pod(), "no policy", 2)
	})
}

func TestPolicyChanges(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		d := newDomain(t)
		first, second := d.pod(), d.pod()
		d.want(first, "enforce", 1)
		time.Sleep(13 * time.Hour)
		d.want(second, "enforce", 2) // renewed in the background
		time.Sleep(time.Second)
		d.set("2", page("version: STSv1\nmode: none\nmax_age: 86400\n"))
		d.want(second, "none", 3)
		d.set("", "…")
		d.want(first, "none", 3)
	})
}

func TestHostThatStalls(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		d := newDomain(t)
		c := d.pod()
		d.set("1", "…")
		d.want(c, "unknown", 1)
		d.want(c, "unknown", 1)
		time.Sleep(doubtSpan)
		began := time.Now()
		if d.want(c, "no policy", 2); time.Since(began) > 0 {
			t.Error("mail waits for it again")
		}
		d.set("1", page(enforcing))
		time.Sleep(2 * retryPause)
		_, _ = c.Lookup(t.Context(), "y.test", Reach{Port: 443, Allows: func(a netip.Addr) bool { return a.As4()[2] == 1 }})
		synctest.Wait()
		d.want(c, "enforce", 3)
	})
}

func TestRecordThatFails(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		d := newDomain(t)
		c := d.pod()
		d.set("fails", "")
		d.want(c, "unknown", 0)
		time.Sleep(doubtSpan)
		d.want(c, "no policy", 0)
		d.set("", "")
		d.want(c, "no policy", 0)
		d.set("fails", "")
		d.want(c, "unknown", 0) // a new fault
		time.Sleep(doubtSpan)
		d.set("1", page(enforcing))
		d.want(c, "enforce", 1) // the host has not failed, so it is waited for
	})
}

func TestPolicyLargerThanARegister(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		d := newDomain(t)
		d.set("1", page(enforcing+strings.Repeat("mx: more.test\n", 50)))
		first := d.pod()
		d.want(first, "enforce", 1)
		d.want(first, "enforce", 1)
		time.Sleep(time.Second)
		d.want(d.pod(), "enforce", 2) // each pod needs the whole
		d.want(first, "enforce", 2)
		d.set("", "…")
		d.want(d.pod(), "enforce", 2)
	})
}
