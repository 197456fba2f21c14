package cluster

import (
	"errors"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// A Fault is something that is wrong with Redis, in words for an operator.
type Fault struct {
	What   string // the effect, as a sentence without a full stop
	Reason string // Redis's reply, or the network's error
	Remedy string
	Since  time.Time
}

// RedisFaults returns what is wrong with Redis now. It is empty if Redis works or is not used.
func (p *Peer) RedisFaults() (all []Fault) {
	if p.engine == nil {
		return nil
	}
	if f, is := engineOf(p).down.current(); is {
		return []Fault{f} // the others follow from it
	}
	for _, a := range []*alarm{&engineOf(p).partly, &engineOf(p).refusing, &engineOf(p).noCalls, &engineOf(p).slow} {
		if f, is := a.current(); is {
			all = append(all, f)
		}
	}
	return all
}

// isFull reports whether Redis, or one of its shards, refuses writes for lack of memory.
func (e *engine) isFull() bool {
	f, _ := e.refusing.current()
	return strings.Contains(f.Reason, "OOM command not allowed")
}

// warnEvery is the least time between two log lines about one kind of fault: 1 minute.
const warnEvery = time.Minute

// An alarm is one kind of fault that comes and goes. It logs the fault at most once a minute, and
// its end if it has logged the fault.
type alarm struct {
	log    *slog.Logger
	what   string // for Fault and the log
	mended string // for the log

	mu     sync.Mutex // guards the rest
	fault  Fault      // zero: none
	raised time.Time  // the last time
	warned time.Time  // the last time
	logged bool       // the log's last word is that the fault exists
}

func (a *alarm) raise(reason, remedy string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.raised = time.Now()
	if a.fault.Since.IsZero() {
		a.fault.Since = a.raised
	}
	a.fault.What, a.fault.Reason, a.fault.Remedy = a.what, reason, remedy
	if a.raised.Sub(a.warned) >= warnEvery {
		a.warned, a.logged = a.raised, true
		a.log.Warn(a.what, "reason", reason, "remedy", remedy)
	}
}

func (a *alarm) raiseError(err error) { a.raise(reasonOf(err), remedyFor(err)) }

// clear ends the fault, unless it was raised within the last quiet.
func (a *alarm) clear(quiet time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if time.Since(a.raised) < quiet {
		return
	}
	if a.logged {
		a.log.Info(a.mended)
	}
	a.fault, a.logged = Fault{}, false
}

func (a *alarm) current() (f Fault, is bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.fault, !a.fault.Since.IsZero()
}

// isRefusal reports whether err is an error reply. The reply "there is no value" is none.
func isRefusal(err error) bool {
	_, is := errors.AsType[redis.Error](err)
	return is && !errors.Is(err, redis.Nil)
}

// maxReason is the length to which a reason is cut: 200 bytes.
const maxReason = 200

// reasonOf returns the text of an error, without the arguments and the script that Redis may quote.
func reasonOf(err error) string {
	text := strings.TrimPrefix(err.Error(), "redis: ")
	text = strings.Replace(text, "ACL failure in script: ", "ACL failure: ", 1) // Valkey's, with the reason after it
	for _, quote := range []string{", with args", " script: "} {
		text, _, _ = strings.Cut(text, quote)
	}
	return strings.ToValidUTF8(text[:min(len(text), maxReason)], "?")
}

const (
	passwordRemedy = "Correct the user and the password in cluster.redis. With Sentinel, USER:PASSWORD@ is for the Sentinel, and username= and password= are for Redis."
	clusterRemedy  = "This is a Redis Cluster: name its nodes in cluster.redis by redis:// or rediss://, without master_name."
	shardRemedy    = "A shard of the Redis Cluster has no primary: wait for the fail-over, or start it. Mail flows meanwhile. Some rejections become 451."
	databaseRemedy = "Remove the number of the database from cluster.redis."
	rightsRemedy   = "Give the user of cluster.redis the keys ~sluice:*, the channels &sluice:* and the commands in docs/cluster.md#what-redis-needs."
)

// remedies has the remedy for each word in an error. The first row that fits counts.
var remedies = []struct{ word, remedy string }{
	{"OOM ", "Redis is full: raise its maxmemory."},
	{"READONLY ", "This server is a replica: name the primary in cluster.redis, or a Sentinel."},
	{"WRONGPASS ", passwordRemedy},
	{"NOAUTH ", passwordRemedy},
	{"without any password", passwordRemedy},
	{"NOPERM ", rightsRemedy},
	{"can't run this command", rightsRemedy},
	{"can't access", rightsRemedy},
	{"ACL failure", rightsRemedy},
	{"MISCONF ", "Redis cannot write to its disk; its log says why."},
	{"NOREPLICAS ", "Start the replicas of Redis, or lower its min-replicas-to-write."},
	{"LOADING ", "Wait until Redis has read its data."},
	{"CLUSTERDOWN ", shardRemedy},
	{"is not online", shardRemedy},
	{"TRYAGAIN ", "Wait until the Redis Cluster has moved the slot, or finish the move with redis-cli --cluster fix."},
	{"CROSSSLOT ", clusterRemedy},
	{"MOVED ", clusterRemedy},
	{"in cluster mode", databaseRemedy},
	{errClusterDatabase.Error(), databaseRemedy},
	{"cluster support disabled", "This is no Redis Cluster: remove cluster= and addr= from cluster.redis."},
	{"certificate required", "Redis asks for a client certificate: set cluster.redis_client_cert."},
	{"remote error: tls:", "Redis refuses the connection: check that it trusts cluster.redis_client_cert."},
	{"unknown authority", "Name the CA of Redis's certificate in cluster.redis_ca."},
	{"x509: ", "Give Redis a valid certificate for the host in cluster.redis."},
}

func remedyFor(err error) string {
	for _, r := range remedies {
		if strings.Contains(err.Error(), r.word) {
			return r.remedy
		}
	}
	if isRefusal(err) {
		return "The log of Redis may say more."
	}
	return "Start Redis, or correct its address in cluster.redis. Mail flows meanwhile. Some rejections become 451."
}
