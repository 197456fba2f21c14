package linklist

import "fmt"

// A Cause is why an edition was not taken. It is a label in metrics.
type Cause string

const (
	Unreachable Cause = "unreachable"
	Timeout     Cause = "timeout"
	Refused     Cause = "refused"
	Redirected  Cause = "redirected"
	HTML        Cause = "html"
	NoList      Cause = "no_list"
	TooLarge    Cause = "too_large"
	Empty       Cause = "empty"
	Shrunk      Cause = "shrunk"
)

// Remedies has what helps against each Cause.
var Remedies = map[Cause]string{
	Unreachable: "Check its url, and that this host may connect to it.",
	Timeout:     "Check that this host may connect to it, or name a copy that is nearer.",
	Refused:     "Check its url and your key, and how often its terms let you ask.",
	Redirected:  "If you trust that host, name it in the list's redirect_hosts.",
	HTML:        "Name the URL of the file itself, and check your key. A proxy or a sign-in page may be in the way.",
	NoList:      "Name the URL of its form as plain lines, CSV or a hosts file.",
	TooLarge:    "Raise the list's max_entries if that is the limit, or name a shorter form of it.",
	Empty:       "If it stays empty, take it out of link_lists.",
	Shrunk:      "If it stays so for 6 hours, it is taken. To take it now, give the list may_shrink: true and reload.",
}

// A Problem says why an edition was not taken. It quotes neither the URL nor the content: both may have a key.
type Problem struct {
	Cause Cause
	Text  string
}

func newProblem(c Cause, format string, args ...any) *Problem {
	return &Problem{c, fmt.Sprintf(format, args...)}
}

func (p *Problem) Error() string { return p.Text }
