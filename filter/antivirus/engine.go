package antivirus

import (
	"context"
	"strings"
)

// An Engine scans content. Implement it for another kind of engine
// (EngineSettings.Engine). Many goroutines may call its methods at once.
type Engine interface {
	// Scan scans content and returns the vote. It need not read content to its end. It must return
	// soon after ctx has ended, and must not use content afterwards. The vote may be Clean only if
	// the engine said so; the zero Vote means Failed.
	Scan(ctx context.Context, content *Content) Vote
}

// A Service is an Engine with background work, such as checking whether it works. The module calls
// Run, which must clean up and return once ctx has ended.
type Service interface {
	Engine
	Run(ctx context.Context)
}

// A Tagger is an Engine with a tag, such as the version of its signatures. Its votes are remembered
// until the tag changes. While the tag is empty, no vote is remembered.
type Tagger interface {
	Engine
	Tag() string
}

// A Result is what an engine found out about content.
type Result uint8

const (
	Failed      Result = iota // there is no answer
	Clean                     // no malware was found
	Unscannable               // the engine could not scan all of it
	Infected                  // it is known malware
)

var resultNames = [...]string{"failed", "clean", "unscannable", "infected"}

// String returns the word that logs use.
func (r Result) String() string { return resultNames[min(int(r), len(resultNames)-1)] }

// weight orders results: the vote on a message is the weightiest of those on its parts.
func (r Result) weight() int { return [...]int{Failed: 2, Clean: 0, Unscannable: 1, Infected: 3}[r] }

// A Vote is the result of one scan. The Result of the zero Vote is Failed.
type Vote struct {
	Result Result
	Name   string // of the malware, for Infected
	Reason Reason // for Failed and Unscannable

	advice *advice // of an adviser that answered: then Result is Clean
}

// A Reason says why a scan is not complete. It is a label in metrics, so there are only a few.
type Reason string

// Reasons of failed votes.
const (
	Unknown   Reason = "unknown"   // the engine gave none
	Connect   Reason = "connect"   // no connection
	Cut       Reason = "cut"       // the connection ended or broke
	Garbled   Reason = "garbled"   // the answer was not understood
	Refused   Reason = "refused"   // the engine reported an error
	Deadline  Reason = "deadline"  // no answer in time
	Behind    Reason = "behind"    // slower than the sender for too long
	Down      Reason = "down"      // left alone after failures
	Panicked  Reason = "panic"     // our own code panicked
	NoMemory  Reason = "memory"    // no room to hold the content
	Cancelled Reason = "cancelled" // the message ended first
)

// Reasons why an engine could not scan a message.
const (
	TooLarge Reason = "size"     // more than the engine takes
	Limit    Reason = "limit"    // a limit inside the engine was reached
	Modified Reason = "modified" // the engine returned other content without a reason
	Late     Reason = "late"     // it became clear too late that the engine needs the part
)

// known returns r if it is one of the Reasons of this package, otherwise Unknown.
func (r Reason) known() Reason {
	switch r {
	case Connect, Cut, Garbled, Refused, Deadline, Behind, Down, Panicked, NoMemory, Cancelled,
		TooLarge, Limit, Modified, Late:
		return r
	}
	return Unknown
}

// fail, clean and unscannable return votes.
func fail(why Reason) Vote        { return Vote{Result: Failed, Reason: why} }
func clean() Vote                 { return Vote{Result: Clean} }
func unscannable(why Reason) Vote { return Vote{Result: Unscannable, Reason: why} }

// limitsExceeded is the beginning of the names that clamd returns for content beyond its limits
// (AlertExceedsMax).
const limitsExceeded = "Heuristics.Limits.Exceeded"

// infected returns the vote for a name that an engine found. It is Unscannable if the name only
// means that the engine could not scan everything.
func infected(name []byte) Vote {
	v := Vote{Result: Infected, Name: sanitise(name)}
	switch {
	case strings.HasPrefix(v.Name, limitsExceeded+".MaxScanTime"): // it depends on the load
		return unscannable(Deadline)
	case strings.HasPrefix(v.Name, limitsExceeded):
		return unscannable(Limit)
	}
	return v
}

// heuristic reports whether a name stands for a guess: clamd's classes Heuristics and PUA
// (possibly unwanted applications).
func heuristic(name string) bool {
	return strings.HasPrefix(name, "Heuristics.") || strings.HasPrefix(name, "PUA.")
}

// maxName bounds names of malware, in octets: 64. The longest in use have about 60.
const maxName = 64

// sanitise makes a text of an engine fit for logs and replies: short and printable ASCII.
// "@" is replaced, too, as the engine may quote an address from the message.
func sanitise(name []byte) string {
	out := make([]byte, 0, maxName)
	for _, c := range name[:min(len(name), maxName)] {
		if c <= ' ' || c > '~' || c == '@' {
			c = '_'
		}
		out = append(out, c)
	}
	if len(out) == 0 {
		return "unnamed"
	}
	return string(out)
}
