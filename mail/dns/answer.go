package dns

import (
	"net"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/VictoriaMetrics/metrics"
	"github.com/miekg/dns"

	"sluice/mail/dnsname"
)

const (
	// longestLife is the longest time that an answer is cached: five minutes, so that changes are
	// seen soon. Asking again is cheap: the servers that we ask cache answers for their full TTL.
	longestLife = 5 * time.Minute
	// privateLife is the longest time that a private address is cached: ten seconds. A container
	// gets another when it is made anew, whatever TTL its engine has given.
	privateLife = 10 * time.Second
	// failureLife is how long a failure is remembered: five seconds (RFC 9520 section 3.2
	// demands at least one).
	failureLife = 5 * time.Second
	// staleFailureLife is how long a failure is remembered while an expired answer is used: 30
	// seconds (RFC 8767 section 5).
	staleFailureLife = 30 * time.Second
	// staleLife is how long an expired answer is used while there is no new one: a day, the
	// least that RFC 8767 section 5 recommends.
	staleLife = 24 * time.Hour
	// maxAliases bounds the aliases between a name and its records: 16, more than any
	// honest name has.
	maxAliases = 16
	// maxName bounds names before they are converted, in octets: 1,024, enough for 253
	// letters of four octets each.
	maxName = 1024
)

var staleAnswers = metrics.NewCounter("sluice_dns_stale_answers_total")

// A question is a name, in lower case and with a dot at its end, and a type of records.
type question struct {
	name string
	kind uint16
	// isForStub: it is about a route's server, so systemd-resolved may answer by itself. See isMadeUp.
	isForStub bool
}

// newQuestion returns the question for a name. It returns false if the name is invalid.
func newQuestion(name string, kind uint16) (question, bool) {
	name = strings.TrimSuffix(name, ".")
	if len(name) > maxName {
		return question{}, false
	}
	if strings.ContainsFunc(name, func(r rune) bool { return r >= utf8.RuneSelf }) {
		var err error
		if name, err = dnsname.ToASCII(name); err != nil {
			return question{}, false
		}
	}
	name = strings.ToLower(name) + "."
	return question{name: escapes.Replace(name), kind: kind}, isName(name)
}

// escapes spells a name as package dns spells it in answers, which would otherwise never match their question.
var escapes = strings.NewReplacer(`"`, `\"`, `'`, `\'`, `(`, `\(`, `)`, `\)`, `;`, `\;`, `@`, `\@`)

// isName reports whether a name can be looked up. Backslashes are refused, as they begin escapes.
func isName(name string) bool {
	_, ok := dns.IsDomainName(name)
	return ok && !strings.HasPrefix(name, ".") && !strings.ContainsFunc(name, func(r rune) bool { return r <= ' ' || r > '~' || r == '\\' })
}

// An answer is the result of a question: records or an error. Once cached, it does not change.
type answer struct {
	records   []dns.RR      // of the type asked for
	err       *net.DNSError // nil if there are records
	authentic bool          // the server has validated it (RFC 4035 section 3.2.3)
	life      time.Duration
	expires   time.Time
	before    *answer       // the last good one, if err is a failure
	instead   *net.DNSError // the failure in place of which this expired answer is used; nil: it is current

	isFromBehindStub bool // systemd-resolved had made up another
}

// notFound is the answer for names that cannot exist.
var notFound = &answer{err: errNotFound}

var (
	errNotFound = &net.DNSError{Err: "no such name or record", IsNotFound: true}
	errNoData   = &net.DNSError{Err: errNotFound.Err, IsNotFound: true, UnwrapErr: dnsname.ErrNoData}
	errAliases  = &net.DNSError{Err: "too many aliases", IsTemporary: true}
)

// failed returns the answer for a failure. before is the last good answer, or nil.
func failed(err *net.DNSError, before *answer) *answer {
	a := &answer{err: err, life: failureLife, before: before}
	if before != nil && before.err == nil {
		a.life = staleFailureLife
	}
	return a
}

func (a *answer) failed() bool { return a.err != nil && !a.err.IsNotFound }

// current reports whether a is not nil and has not expired.
func (a *answer) current(now time.Time) bool { return a != nil && now.Before(a.expires) }

// old returns the last good answer, or nil if there is none or it is too old to be used.
func (a *answer) old(now time.Time) *answer {
	if a != nil && a.failed() {
		a = a.before
	}
	if a == nil || now.After(a.expires.Add(staleLife)) {
		return nil
	}
	return a
}

// serve returns the answer to use for a purpose. In place of a failure it returns the last good
// answer, if the purpose may use it, but not as authentic.
func (a *answer) serve(p purpose) *answer {
	if !p.mayUse(a.before) {
		return a
	}
	staleAnswers.Inc()
	return &answer{records: a.before.records, err: a.before.err, instead: a.err, isFromBehindStub: a.before.isFromBehindStub}
}

// error returns a's error, which is nil if there are records.
func (a *answer) error() error {
	if a.err == nil {
		return nil
	}
	return a.err
}

// read adds the content of a server's answer to a. If the name is an alias and the server did not
// send the records of its target, it returns the target, otherwise "". hops is how many more
// aliases may be followed; read subtracts those that it followed.
func (a *answer) read(m *dns.Msg, q question, hops *int) (alias string) {
	a.authentic = a.authentic && m.AuthenticatedData
	name := q.name
	for *hops >= 0 {
		next := ""
		for _, rr := range m.Answer {
			h := rr.Header()
			if h.Class != dns.ClassINET || !strings.EqualFold(h.Name, name) {
				continue
			}
			if h.Rrtype == q.kind {
				a.records = append(a.records, rr)
			} else if c, is := rr.(*dns.CNAME); is {
				next = c.Target
			} else {
				continue
			}
			a.life = min(a.life, findLife(rr))
		}
		if len(a.records) > 0 {
			return ""
		}
		if next == "" {
			break
		}
		name = strings.ToLower(next)
		*hops--
	}
	soa := authority(m)
	if *hops < 0 || soa == nil && name != q.name && m.Rcode == dns.RcodeSuccess {
		return name
	}
	a.err = errNotFound
	if m.Rcode == dns.RcodeSuccess {
		a.err = errNoData
	}
	if soa == nil {
		a.life = min(a.life, failureLife)
	} else { // RFC 2308 section 5
		a.life = min(a.life, time.Duration(min(soa.Hdr.Ttl, soa.Minttl))*time.Second)
	}
	return ""
}

// findLife returns how long a record may be cached.
func findLife(rr dns.RR) time.Duration {
	life := time.Duration(rr.Header().Ttl) * time.Second
	v4, isV4 := rr.(*dns.A)
	v6, isV6 := rr.(*dns.AAAA)
	if isV4 && v4.A.IsPrivate() || isV6 && v6.AAAA.IsPrivate() {
		return min(life, privateLife)
	}
	return life
}

// authority returns the SOA record of a negative answer, or nil.
func authority(m *dns.Msg) *dns.SOA {
	for _, rr := range m.Ns {
		if soa, is := rr.(*dns.SOA); is {
			return soa
		}
	}
	return nil
}
