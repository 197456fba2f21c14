// Package retries says which transactions of the history are attempts of one message, and which of them a list shows.
//
// An attempt that is wrongly taken for another's retry hides a message, while one that is overlooked is only listed
// twice. So only an attempt that has left something open can be followed, and only by one from the same sender.
package retries

import (
	"cmp"
	"slices"
	"time"
)

// A Step is an attempt for one of its recipients. Envelope and State are the recipient's, and the rest is the same in all
// steps of an attempt. Numbers are only compared, so most are hashes; 0 means none.
type Step struct {
	At       int64 // in milliseconds
	ID       uint64
	Arrival  uint64 // the ID under which the vault took the message that this attempt delivers
	Envelope uint64 // of the tenant, dedup.Sender and the recipient
	Net      uint64 // the client's network
	Content  uint32 // of dedup.Identify; 0: the attempt ended before the message did
	Hold     uint32 // of the key by which it is released
	SPF      SPF
	Signed   bool // the sender's domain is proven to be the author's
	Again    bool // the sender had missed its 250
	Alone    bool // its row is for its own recipients only, as they can still get the message
	State    State
	// Ending and Shown are what lists count it under. Rows with another Shown stay apart.
	Ending, Shown uint8
}

// An SPF says whether the sender's domain names the client.
type SPF uint8

const (
	Unknown SPF = iota
	Unnamed
	Named
)

// A State is what an attempt has left for a recipient.
type State uint8

const (
	Final   State = iota
	Beside        // final, but not the result by which the attempt is listed
	Retried       // the sender comes again
	Stored        // the vault has the message
	Futile        // a release has failed, which changes nothing
	Apart         // the sender comes again, but that is a message of another tenant
)

// IsOpen reports whether a later attempt is to be expected.
func (s State) IsOpen() bool { return s == Retried || s == Stored || s == Apart }

// A Place is where an attempt belongs. Its numbers are indexes of attempts.
type Place struct {
	Message int // the same for all attempts of a message
	// Row is the attempt in whose row it is: itself if it has one, or -1 for a release that has failed.
	Row int
	// Followed says for each step whether another attempt has the last word for that recipient.
	Followed []bool
	// Sequels are the attempts that have followed its steps that are Apart.
	Sequels []int
}

const (
	// Pause is the longest time between two attempts that only their envelope connects: a day.
	Pause = 24 * time.Hour
	// mostWaiting is how many attempts from different senders can wait for the same retry: the latest 16.
	mostWaiting = 16
)

// A clue is what an attempt has in common with its retry. With only an envelope, that is all that is known of it.
type clue struct {
	envelope, arrival uint64
	content, hold     uint32
}

// A place is that of a step in what Fold was given.
type place struct{ attempt, step int }

// FirstNames has, for the Envelope of a mailbox's further name in an attempt, that of its first. The vault delivers only
// under the first.
type FirstNames map[uint64]uint64

type folder struct {
	all     [][]Step
	places  []Place
	next    []int // of each attempt, the latest that follows it
	waiting map[clue][]place

	firstNames FirstNames
}

// Fold returns the Place of each attempt. They may come in any order, but each only once. The first listed ones are
// those of a page: no other row takes over recipients of theirs for whom nothing has followed.
func Fold(all [][]Step, listed int, firstNames FirstNames) []Place {
	f := folder{all: all, places: make([]Place, len(all)), next: make([]int, len(all)), waiting: map[clue][]place{}, firstNames: firstNames}
	var order []int
	arrivals, again := map[uint64]int{}, map[uint32]bool{}
	for i, steps := range all {
		f.places[i] = Place{Message: i, Row: i, Followed: make([]bool, len(steps))}
		if len(steps) == 0 {
			continue
		}
		order = append(order, i)
		if steps[0].Arrival != 0 {
			arrivals[steps[0].Arrival] = i
		} else if steps[0].Again {
			again[steps[0].Content] = true
		}
	}
	slices.SortFunc(order, func(i, k int) int {
		return cmp.Or(cmp.Compare(all[i][0].At, all[k][0].At), cmp.Compare(all[i][0].ID, all[k][0].ID))
	})
	repeats := findRepeats(all, order)
	order = slices.DeleteFunc(order, func(i int) bool { _, is := repeats[i]; return is })
	for _, i := range order {
		if k, is := arrivals[cmp.Or(all[i][0].Arrival, all[i][0].ID)]; is {
			f.join(i, k)
		}
		for n := range all[i] {
			f.follow(place{i, n})
		}
		for n := range all[i] {
			f.wait(place{i, n}, again[all[i][n].Content])
		}
	}
	f.chooseRows(order, listed)
	for i, k := range repeats {
		f.places[i] = Place{Message: f.places[k].Message, Row: f.places[k].Row, Followed: slices.Repeat([]bool{true}, len(all[i]))}
	}
	return f.places
}

// findRepeats returns the attempts that only repeat what the vault has taken, for all recipients or some, each with an
// attempt at which it did. They cannot take its place, as the vault knows the message by it.
func findRepeats(all [][]Step, order []int) map[int]int {
	repeats, taken := map[int]int{}, map[clue]place{}
	clueOf := func(s Step) clue { return clue{envelope: s.Envelope, content: s.Content} }
	isNew := func(s Step) bool {
		p, is := taken[clueOf(s)]
		return !is || all[p.attempt][p.step].State != s.State
	}
	for _, i := range order {
		steps := all[i]
		n := slices.IndexFunc(steps, func(s Step) bool { return s.State == Stored && s.Arrival == 0 && s.Content != 0 })
		switch {
		case n < 0:
		case steps[n].Again && !slices.ContainsFunc(steps, isNew):
			repeats[i] = taken[clueOf(steps[n])].attempt
		default:
			for n, s := range steps {
				taken[clueOf(s)] = place{i, n}
			}
		}
	}
	return repeats
}

// follow notes which earlier steps the one at p follows.
func (f *folder) follow(p place) {
	b := &f.all[p.attempt][p.step]
	clues := []clue{{envelope: b.Envelope}, {envelope: b.Envelope, content: b.Content}, {envelope: b.Envelope, hold: b.Hold}}
	if b.State == Futile {
		return
	} else if b.Arrival != 0 {
		clues = []clue{{envelope: b.Envelope, arrival: b.Arrival}}
	}
	for _, c := range clues {
		if len(f.waiting[c]) == 0 {
			continue
		}
		f.waiting[c] = slices.DeleteFunc(f.waiting[c], func(earlier place) bool {
			a, at := &f.all[earlier.attempt][earlier.step], &f.places[earlier.attempt]
			followed := &at.Followed[earlier.step]
			switch {
			case *followed || !a.isFollowedBy(b):
			case a.State == Apart:
				*followed, at.Sequels = true, append(at.Sequels, p.attempt)
			default:
				*followed, f.next[earlier.attempt] = true, p.attempt
				f.join(earlier.attempt, p.attempt)
				if b.Again && b.State == Stored && b.Arrival == 0 { // the vault took it at the earlier attempt
					f.waiting[clue{envelope: b.Envelope, arrival: a.ID}] = []place{p}
				}
			}
			return *followed
		})
	}
}

// wait lets the step at p wait for its retry. again: some attempt with its content came although it had been delivered.
func (f *folder) wait(p place, again bool) {
	add := func(c clue) {
		all := append(f.waiting[c], p)
		f.waiting[c] = all[max(0, len(all)-mostWaiting):]
	}
	switch a := &f.all[p.attempt][p.step]; {
	case a.State == Stored:
		add(clue{envelope: a.Envelope, arrival: cmp.Or(a.Arrival, a.ID)})
		if first, is := f.firstNames[a.Envelope]; is {
			add(clue{envelope: first, arrival: a.ID})
		}
	case a.State == Apart:
		add(clue{envelope: a.Envelope})
	case a.State == Retried && a.Hold != 0:
		add(clue{envelope: a.Envelope, hold: a.Hold})
		if a.Content != 0 {
			add(clue{envelope: a.Envelope, content: a.Content})
		}
	case a.State == Retried, a.State == Final && again && a.Content != 0:
		add(clue{envelope: a.Envelope, content: a.Content})
	}
}

// isFollowedBy reports whether b, which has a clue of a, is its retry. Large senders try again from other networks, but
// anybody can claim an envelope, and whoever has a copy can send it.
func (a *Step) isFollowedBy(b *Step) bool {
	switch {
	case a.State == Stored:
		return true
	case a.State == Final && !(b.Again && a.Shown == b.Shown):
		return false
	case a.State != Apart && (a.Content != 0 || a.Hold != 0):
		return a.Net == b.Net || a.SPF == b.SPF || a.SPF == Unknown || b.SPF == Unknown
	}
	return b.At-a.At <= Pause.Milliseconds() && (a.Net == b.Net || b.SPF == Named && a.SPF != Unnamed || b.Signed && a.SPF == b.SPF)
}

// join makes two attempts those of one message.
func (f *folder) join(i, k int) { f.places[f.findMessage(i)].Message = f.findMessage(k) }

func (f *folder) findMessage(i int) int {
	for f.places[i].Message != i {
		f.places[i].Message = f.places[f.places[i].Message].Message
		i = f.places[i].Message
	}
	return i
}

// chooseRows gives a message one row for each result that it has for its recipients by now.
func (f *folder) chooseRows(order []int, listed int) {
	type result struct {
		message int
		shown   uint8
	}
	rows := map[result]int{}
	joined := make([]bool, len(f.all))
	for _, i := range order {
		if m := f.findMessage(i); m != i {
			f.places[i].Message, joined[i], joined[m] = m, true, true
		}
	}
	for _, i := range slices.Backward(order) {
		p, first := &f.places[i], &f.all[i][0]
		r := result{p.Message, first.Shown}
		switch row, has := rows[r]; {
		case first.State == Futile:
			p.Row = -1
		case f.isOver(i):
			p.Row = f.places[f.next[i]].Row
		case !joined[i] || first.Alone || i >= listed:
		case has:
			p.Row = row
		default:
			rows[r] = i
		}
	}
}

// isOver reports whether later attempts have taken the place of all that an attempt is listed for.
func (f *folder) isOver(i int) (is bool) {
	for n, s := range f.all[i] {
		switch {
		case s.State == Beside, s.State == Apart:
		case f.places[i].Followed[n]:
			is = true
		default:
			return false
		}
	}
	return is
}
