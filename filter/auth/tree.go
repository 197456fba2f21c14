package auth

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"sync/atomic"

	"sluice/mail/dnsname"
)

// mostNames is the largest number of names queried for a policy: 8 (RFC 9989 section 4.10).
const mostNames = 8

// A tree has the DMARC records of a domain and those above it.
type tree struct {
	domain  string
	records []published // the longest name first
	silent  []string    // the names that may have a record, but DNS did not answer
}

func (t tree) isUnsure() bool { return len(t.silent) > 0 }

// A published is a record with its name.
type published struct {
	name string
	record
}

// walk returns the records of a domain and those above it. It looks up all at the same time.
func (m Module) walk(ctx context.Context, domain string) tree {
	names := namesAbove(domain)
	found, errs := make([][]string, len(names)), make([]error, len(names))
	beside(len(names), func(i int) { found[i], errs[i] = m.Resolver.LookupTXT(ctx, "_dmarc."+names[i]) })
	t := tree{domain: domain}
	for i, name := range names {
		// A missing answer for a top-level domain is ignored, as few have a record.
		if errs[i] != nil && !isNotFound(errs[i]) && strings.Contains(name, ".") {
			t.silent = append(t.silent, name)
		}
		records := parseRecords(found[i])
		if len(records) != 1 {
			continue // several records are invalid (RFC 9989 section 4.10)
		}
		t.records = append(t.records, published{name, records[0]})
		if records[0].boundary != 'u' {
			break
		}
	}
	return t
}

func parseRecords(texts []string) (records []record) {
	for _, text := range texts {
		if r, ok := parseRecord(text); ok {
			records = append(records, r)
		}
	}
	return records
}

// namesAbove returns a domain and the names above it, the longest first. If these are more than
// mostNames together, it omits the longest ones after the domain itself.
func namesAbove(domain string) []string {
	names := []string{domain}
	labels := strings.Split(domain, ".")
	for i := max(1, len(labels)-mostNames+1); i < len(labels); i++ {
		names = append(names, strings.Join(labels[i:], "."))
	}
	return names
}

// organization returns the organizational domain of t's domain (RFC 9989 section 4.10.2).
func (t *tree) organization() string {
	top := t.domain
	for _, r := range t.records {
		if r.boundary == 'y' && r.name != t.domain {
			labels := strings.Split(t.domain, ".")
			return strings.Join(labels[len(labels)-strings.Count(r.name, ".")-2:], ".")
		}
		top = r.name
	}
	return top
}

// policy returns the record that applies to t's domain, or nil: its own, else its organization's,
// else that of the public suffix (RFC 9989 section 4.10.1).
func (t *tree) policy() *published {
	var suffix *published
	top := t.organization()
	for i := range t.records {
		r := &t.records[i]
		if r.name == t.domain || r.name == top {
			return r
		}
		if r.boundary == 'y' {
			suffix = r
		}
	}
	return suffix
}

// isMissing reports whether a domain does not exist: the answer is NXDOMAIN (RFC 8020). It asks for three
// types, as other resolvers than ours return the same error for a name without records of one type.
func (m Module) isMissing(ctx context.Context, domain string) bool {
	isNoName := func(err error) bool { return isNotFound(err) && !errors.Is(err, dnsname.ErrNoData) }
	_, err := m.Resolver.LookupMX(ctx, domain)
	if isNoName(err) {
		_, err = m.Resolver.LookupIPAddr(ctx, domain)
	}
	if isNoName(err) {
		_, err = m.Resolver.LookupTXT(ctx, domain)
	}
	return isNoName(err)
}

// isNotFound reports whether DNS answered that there is nothing.
func isNotFound(err error) bool {
	e, ok := errors.AsType[*net.DNSError](err)
	return ok && e.IsNotFound
}

// beside calls f for 0 to n-1 at the same time, and returns when all have returned. It panics if
// one panics.
func beside(n int, f func(i int)) {
	var running sync.WaitGroup
	var panicked atomic.Bool
	call := func(i int) {
		defer func() {
			if recover() != nil { // the value may name a domain: it is not kept
				panicked.Store(true)
			}
		}()
		f(i)
	}
	for i := 1; i < n; i++ {
		running.Go(func() { call(i) })
	}
	if n > 0 {
		call(0)
	}
	running.Wait()
	if panicked.Load() {
		panic("a look-up panicked")
	}
}
