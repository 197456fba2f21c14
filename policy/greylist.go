package policy

import (
	"errors"
	"time"
)

// A Greylist says which mail is greylisted: deferred if its sender is new, until the sender's
// server tries again after the delay. Mail servers do that, but few programs that send spam do, and
// by then more may be known about them.
type Greylist struct {
	Mode GreylistMode
	// Delay is how long a new sender's mail is deferred. Zero: the value of the level before; at
	// the global level DefaultGreylistDelay.
	Delay time.Duration
}

// DefaultGreylistDelay is 5 minutes: that is when servers first try again (Postfix's
// minimal_backoff_time). With a longer delay good mail would wait for the attempt after that.
const DefaultGreylistDelay = 5 * time.Minute

// leastGreylistDelay is 1 s, the precision with which attempts are remembered.
const leastGreylistDelay = time.Second

// A GreylistMode says which mail of new senders is greylisted. The zero value is not set.
type GreylistMode string

const (
	GreylistOff   GreylistMode = "off"   // none
	GreylistDoubt GreylistMode = "doubt" // what reaches Thresholds.Greylist
	GreylistAll   GreylistMode = "all"
)

var errGreylistMode = errors.New("not off, doubt or all")

// layGreylist lays a level's greylist settings over those of the level before.
func (b *builder) layGreylist(sc *Scope, set Greylist, path string) {
	switch set.Mode {
	case "":
	case GreylistOff, GreylistDoubt, GreylistAll:
		sc.greylist.Mode = set.Mode
	default:
		b.fail(path+"greylist.mode", errGreylistMode.Error())
	}
	switch {
	case set.Delay == 0:
	case set.Delay < leastGreylistDelay:
		b.fail(path+"greylist.delay", "less than 1s")
	default:
		sc.greylist.Delay = set.Delay
	}
}

// GreylistDelay returns how long mail of a new sender is deferred.
func (sc *Scope) GreylistDelay() time.Duration {
	if sc == nil || sc.greylist.Delay == 0 {
		return DefaultGreylistDelay
	}
	return sc.greylist.Delay
}

// greylistFor returns why mail is to be greylisted if its sender is new, or "". v and d are the
// verdict and the disposition without greylisting.
//
// Mail with the null reverse-path is greylisted only at the end of data. Servers that verify one of
// our addresses use it too, and stop after RCPT; to defer them would delay our own mail to them.
func (j judge) greylistFor(v *verdict, d *Disposition, c *Case) GreylistMode {
	early, null := c.Stage == AtRCPT, c.Sender == Mailbox{}
	switch mode := j.scope.greylist.Mode; {
	case mode != GreylistDoubt && mode != GreylistAll, v.trusted, j.released, early && null:
	case d.Action.Over(Quarantine): // nobody would get it when it comes again
	case j.thresholds.greylist > 0 && v.total.Score >= thresholdGrains(j.thresholds.greylist):
		return GreylistDoubt
	case mode == GreylistAll && (early || null): // other mail was greylisted at RCPT
		return GreylistAll
	}
	return ""
}
