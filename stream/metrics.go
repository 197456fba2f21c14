package stream

import (
	"strconv"

	"github.com/VictoriaMetrics/metrics"

	"sluice/mail/wire"
)

// Counters that are used in several files. docs/reference/metrics.md describes them.
var (
	senderGone   = metrics.NewCounter("sluice_sender_gone_total")
	uncertain    = metrics.NewCounter("sluice_commit_uncertain_total")
	duplicates   = metrics.NewCounter("sluice_duplicate_suppressed_total")
	remembered   = metrics.NewCounter("sluice_guard_remembered_total")
	discarded    = metrics.NewCounter("sluice_discarded_total")
	panicsTotal  = metrics.GetOrCreateCounter("sluice_panics_total") // package filter uses it, too
	acceptErrors = metrics.NewCounter("sluice_accept_errors_total")
	proxyRefused = metrics.NewCounter("sluice_proxy_header_refused_total")
	tarpitted    = metrics.NewCounter("sluice_tarpitted_total")
	memoryShort  = metrics.NewCounter("sluice_memory_deferrals_total")
	turnedAway   = metrics.NewCounter(`sluice_sessions_total{result="turned_away"}`)
)

// enhancedCodes are the enhanced status codes that have a counter of their own. Replies with any
// other code, which only servers use, are counted as "other".
var enhancedCodes = []string{
	"other", "", "2.0.0", "2.1.0", "2.1.5", "2.6.0", "2.7.0",
	"4.1.1", "4.2.0", "4.2.1", "4.2.2", "4.3.0", "4.3.1", "4.3.2", "4.3.5", "4.4.1", "4.4.2", "4.4.5", "4.4.6", "4.5.3", "4.7.0", "4.7.1", "4.7.5",
	"5.1.1", "5.1.2", "5.1.3", "5.1.6", "5.1.7", "5.1.10", "5.2.1", "5.2.2", "5.3.3", "5.3.4", "5.4.6", "5.5.0", "5.5.1", "5.5.2", "5.5.4", "5.6.0", "5.6.3", "5.6.7", "5.7.1", "5.7.20", "5.7.23", "5.7.24", "5.7.25", "5.7.26", "5.7.30",
}

type replyLabel struct {
	class    int
	enhanced string
}

// replyCounters has all counters of replies. It does not change after the start of the program, so
// counting a reply takes no lock.
var replyCounters = map[replyLabel]*metrics.Counter{}

func init() {
	for class := 2; class <= 5; class++ {
		for _, e := range enhancedCodes {
			if e == "" || e == "other" || int(e[0]-'0') == class {
				name := `sluice_replies_total{direction="sender",code_class="` + strconv.Itoa(class) + `xx",enhanced="` + e + `"}`
				replyCounters[replyLabel{class, e}] = metrics.GetOrCreateCounter(name)
			}
		}
	}
}

// countReply counts a reply to a sender.
func countReply(r wire.Reply) {
	if r.Text == wire.ReplyMemory.Text { // a server with a full disk has the same codes
		memoryShort.Inc()
	}
	c := replyCounters[replyLabel{r.Class(), r.Enhanced}]
	if c == nil {
		c = replyCounters[replyLabel{r.Class(), "other"}]
	}
	if c != nil {
		c.Inc()
	}
}
