package filter

// Links has an event for each different link of a message, as soon as it is found.
var Links = NewTopic[Link]()

// A Link is one link of a message.
type Link struct {
	URL    string // canonical: as browsers read it, without userinfo and fragment
	Host   string // of the URL: a name as A-labels, or an address without brackets
	Domain string // registered domain of Host; Host itself if it is an address
}

// Shown has the text that readers of a message see, in the order of the message.
var Shown = NewTopic[ShownText]()

// A ShownText is a piece of a part's text as readers see it, without markup, comments and scripts.
// It includes text that a page hides by its style.
type ShownText struct {
	Part   *Part
	Text   []byte // UTF-8, in pieces of any length; a tag that separates words is a line feed
	Quoted bool   // by a ">" before the line, or a blockquote element
}

// Identities has the domains that a message names as its sender's, as soon as each is checked.
// Modules that authenticate senders publish them.
var Identities = &Topic[Identity]{kept: true}

// An Identity is a domain that a message names as its sender's.
type Identity struct {
	Method   string // spf: domain of the reverse-path, or of HELO for the null path; dkim: of a signature; dmarc: of From
	Result   string // of RFC 8601 section 2.7: "pass", "fail", "none" …
	Domain   string // in lower case, with A-labels; empty: it could not be read
	Selector string // dkim: of the key
	Policy   string // dmarc: what the domain asks for if it fails: none, quarantine or reject
	Reason   string // why it did not pass, in words of ours; may be empty
	// Authenticates reports that the result proves something: Domain sent this message, and does
	// not let everybody send in its name.
	Authenticates bool
}

// SignaturesVerified has one event for each message, after the last Identity by DKIM.
var SignaturesVerified = NewTopic[struct{}]()

// A Topic is one kind of event. Topics are package variables, and known by their address. Events
// are passed by value; slices inside one belong to the publisher and are valid during the call.
type Topic[T any] struct {
	// kept: events about content are kept as well, for observers. This field also gives topics a
	// size, so that no two have the same address.
	kept bool
}

// A topicID identifies a topic of any type. Each link and each piece of text is compared with all
// subscriptions, and pointers are quicker to compare than interfaces.
type topicID *bool

func (t *Topic[T]) id() topicID { return &t.kept }

// NewTopic returns a new topic.
func NewTopic[T any]() *Topic[T] { return new(Topic[T]) }

// NewKeptTopic returns a new topic whose events are kept until the transaction has ended, for
// LastOfRun and LastOfOutcome. They must not contain slices that the publisher reuses.
func NewKeptTopic[T any]() *Topic[T] { return &Topic[T]{kept: true} }

// LastOfRun returns the latest event of a kept topic about the content of r's message.
func (t *Topic[T]) LastOfRun(r *Run) (event T, ok bool) { return t.last(r.content) }

// LastOfOutcome is LastOfRun for an OutcomeObserver.
func (t *Topic[T]) LastOfOutcome(o Outcome) (event T, ok bool) { return t.last(o.content) }

func (t *Topic[T]) last(b *board) (event T, ok bool) {
	if b == nil {
		return event, false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, e := range b.events {
		if e.topic == any(t) {
			event, ok = e.event.(T), true
		}
	}
	return event, ok
}

// Subscribe calls f with every event that is published about ch's message from now on, until the
// module's scanner is closed. f runs on the publisher's goroutine and must not wait. Events of
// earlier checks of the session and the sender are delivered before Subscribe returns.
func (t *Topic[T]) Subscribe(ch *Channel, f func(T)) {
	if ch == nil {
		return
	}
	for _, before := range ch.board.before {
		for _, event := range before.eventsOf(t) {
			f(event.(T))
		}
	}
	ch.board.subscribe(subscription{topic: t.id(), f: f, ch: ch})
}

// Wanted reports whether anybody has subscribed. If not, the publisher need not prepare events.
func (t *Topic[T]) Wanted(ch *Channel) bool { return ch != nil && ch.board.hasSubscriber(t.id()) }

// Publish passes event to all subscribers and returns when each has returned.
func (t *Topic[T]) Publish(ch *Channel, event T) {
	if ch == nil {
		return
	}
	if ch.board.keeps || t.kept {
		ch.board.keep(ch, published{t, event})
	}
	for s, i := ch.board.enterNext(ch, t.id(), 0); i >= 0; s, i = ch.board.enterNext(ch, t.id(), i+1) {
		deliver(s, event)
	}
}

func deliver[T any](s subscription, event T) {
	defer s.ch.leave()
	s.f.(func(T))(event)
}
