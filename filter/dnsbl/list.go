package dnsbl

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/VictoriaMetrics/metrics"
)

// mostWaiting is the largest number of unanswered queries to one list: 250, a quarter of the
// resolver's limit for all modules. So one silent list does not block the others.
const mostWaiting = 250

// A list is one DNS list with its state. After a reload with the same settings, the new module uses
// the same list.
type list struct {
	ListSettings // Zone begins with Key
	scores
	waiting atomic.Int32
	trust   trust
	counts  map[result]*metrics.Counter

	forbidsAddresses bool

	confirmed entrySet // entries that it had while it did not list everybody
	refuted   entrySet // those that it had while it did
	decoy     decoy
	key       *regexp.Regexp // finds Key in the list's texts; nil: there is none
}

func newList(s *ListSettings) *list {
	l := &list{ListSettings: *s, scores: newScores(s), counts: map[result]*metrics.Counter{}, forbidsAddresses: forbidsAddresses(s)}
	l.Zone = s.keyedZone()
	if s.Key != "" {
		l.key = regexp.MustCompile("(?i)" + regexp.QuoteMeta(s.Key))
	}
	for _, r := range []result{isListed, isClean, isError, isTimeout, isBlocked} {
		l.counts[r] = metrics.GetOrCreateCounter(fmt.Sprintf("sluice_dnsbl_queries_total{list=%q,result=%q}", s.Name, r))
	}
	return l
}

// asks reports whether the list is queried about a kind of subjects.
func (l *list) asks(kind string) bool { return slices.Contains(l.Ask, kind) }

// A result is the result of a query, as a label of the metric.
type result string

const (
	isListed  result = "listed"
	isClean   result = "clean"
	isError   result = "error"
	isTimeout result = "timeout"
	isBlocked result = "blocked" // the list refuses our queries
)

// An answer is a list's answer about a name.
type answer struct {
	result result
	score  float64
	code   string // for isListed the address; else the problem, or ""

	isUnanswered bool // of a probe: the look-up itself has failed
}

// ask queries the list about a name.
func (l *list) ask(ctx context.Context, r Resolver, name string) answer {
	if l.waiting.Add(1) > mostWaiting {
		l.waiting.Add(-1)
		return answer{result: isTimeout, code: "too many questions without an answer"}
	}
	defer l.waiting.Add(-1)
	found, err := r.LookupList(ctx, name+"."+l.Zone)
	if err != nil {
		return failed(err)
	}
	return l.readAll(found)
}

// failed returns the answer for an error. A name that does not exist is not listed.
func failed(err error) answer {
	e, is := errors.AsType[*net.DNSError](err)
	switch {
	case is && e.IsNotFound:
		return answer{result: isClean}
	case is && e.IsTimeout:
		return answer{result: isTimeout, code: e.Err}
	case is:
		return answer{result: isError, code: e.Err}
	}
	return answer{result: isError, code: "the look-up failed"}
}

// readAll combines several addresses: it returns the strongest score, unless one address shows that
// the list does not work.
func (l *list) readAll(found []netip.Addr) answer {
	all := answer{result: isClean}
	for _, a := range found {
		switch meaning, score := l.read(a); {
		case meaning == foreign:
			return answer{result: isError, code: "answers " + a.String() + ", which is no answer of a list"}
		case meaning == refused:
			return answer{result: isBlocked, code: "refuses our questions with " + a.String()}
		case meaning == listed && (all.result != isListed || stronger(all.score, score) != all.score):
			all = answer{result: isListed, score: score, code: a.String()}
		}
	}
	return all
}

// reasonOctets is the longest explanation of a list in a reply, in octets: 200, room for the
// address of a page.
const reasonOctets = 200

// reason returns the list's explanation of an entry, in printable ASCII, or "".
func (l *list) reason(ctx context.Context, r Resolver, name string) string {
	texts, err := r.LookupTXT(ctx, name+"."+l.Zone)
	if err != nil {
		return ""
	}
	text := strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return -1
		}
		return r
	}, strings.Join(texts, " "))
	if l.key != nil {
		text = l.key.ReplaceAllString(text, "KEY") // a list may quote the query, and senders read this
	}
	return strings.TrimSpace(text[:min(len(text), reasonOctets)])
}
