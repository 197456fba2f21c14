package phrases

import (
	_ "embed"
	"fmt"
	"strings"
	"sync"
)

// A Kind is a kind of spam that has its own phrases.
type Kind uint8

const (
	Scam        Kind = iota // money is promised, for a fee in advance
	Extortion               // the writer claims to have filmed the reader
	Sales                   // a stranger offers services
	OptOut                  // the reader must reply to be left alone
	Lure                    // prizes, casinos, dates, cures, coins
	Threat                  // an account, a parcel or a payment is said to be in danger
	Callback                // an invoice asks for a call
	Everyday                // greetings and requests of scams, which honest letters have too
	Charge                  // money is taken
	Product                 // what false invoices charge for; counts for Callback too
	Denial                  // "if you did not order this"; likewise
	Refund                  // the money can be had back
	Complaint               // a customer writes such words about himself
	Formal                  // phrases of scams that lawyers and offices have too
	Legal                   // terms of true demands, which scams have no use for
	Survey                  // the reader is asked for an opinion
	Reward                  // and is promised a thing
	Greeting                // with which offers begin, and other polite letters too
	Trade                   // the name of a service that is often offered
	Application             // the writer asks for a job
	Kinds                   // their number

	// Words of sums.
	million
	currency
	call // comes before a telephone number
)

var kindByName = map[string]Kind{
	"scam": Scam, "extortion": Extortion, "sales": Sales, "opt_out": OptOut, "lure": Lure, "threat": Threat, "callback": Callback,
	"everyday": Everyday, "charge": Charge, "product": Product, "call": call, "million": million, "currency": currency,
	"formal": Formal, "legal": Legal, "survey": Survey, "reward": Reward, "denial": Denial, "refund": Refund, "complaint": Complaint,
	"greeting": Greeting, "trade": Trade, "application": Application,
}

// longestPhrase is the greatest number of words in a phrase: 10, as each character of Japanese is one.
const longestPhrase = 10

// An entry says what a series of words is.
type entry struct {
	kind      Kind
	points    uint8 // 0: it is no phrase
	continues bool  // a longer phrase begins with it
	cues      Cues
}

// tableSlots is the size of a table: 16,384 entries, of which half may be used.
const (
	slotBits   = 14
	tableSlots = 1 << slotBits
)

type slot struct {
	key hash // 0: the slot is free
	entry
}

// A table has the phrases, and each beginning of two or more words.
type table struct {
	slots   [tableSlots]slot // open addressing, which is quicker than a map
	used    int
	perhaps [1 << 11]uint64 // a bit for the first 17 bits of each key: most words need no look-up
}

func (t *table) mayHave(h hash) bool { return t.perhaps[h>>53]&(1<<(h>>47&63)) != 0 }

// slot returns the slot that has h, or else the free one for it.
func (t *table) slot(h hash) *slot {
	for i := h * 0x9E3779B97F4A7C15 >> (64 - slotBits); ; i++ {
		if s := &t.slots[i%tableSlots]; s.key == h || s.key == 0 {
			return s
		}
	}
}

func (t *table) find(h hash) entry { return t.slot(h).entry }

func (t *table) set(h hash, e entry) {
	t.perhaps[h>>53] |= 1 << (h >> 47 & 63)
	s := t.slot(h)
	if s.key == 0 {
		t.used++
	}
	*s = slot{h, e}
}

//go:embed phrases.txt
var builtIn string

var known = sync.OnceValue(func() *table {
	t, err := parseTable(builtIn)
	if err != nil {
		panic(err) // cannot happen: a test reads the file
	}
	return t
})

// parseTable reads a text in the form of phrases.txt.
func parseTable(text string) (*table, error) {
	t := new(table)
	for i, line := range strings.Split(text, "\n") {
		if line == "" || line[0] == '#' {
			continue
		}
		name, list, _ := strings.Cut(line, " ")
		kind, ok := kindByName[name]
		if !ok && cueByName[name] == 0 {
			return nil, fmt.Errorf("line %d: unknown kind %q", i+1, name)
		}
		for phrase := range strings.SplitSeq(list, ",") {
			if err := t.add(kind, cueByName[name], strings.TrimSpace(phrase)); err != nil {
				return nil, fmt.Errorf("line %d: %w", i+1, err)
			}
		}
	}
	return t, nil
}

// add gives a phrase a cue, or else a kind.
func (t *table) add(kind Kind, cue Cues, phrase string) error {
	var s splitter
	var h hash
	words := 0
	for _, c := range phrase + " " {
		if t.used >= tableSlots/2 {
			return fmt.Errorf("no room for %q: raise slotBits", phrase)
		}
		w, ok := s.next(c)
		if !ok {
			continue
		}
		if w.hash == tooLong {
			return fmt.Errorf("%q has a word of more than %d bytes", phrase, longestWord)
		}
		words++
		if words == 1 {
			h = w.hash
			continue
		}
		if words > 2 {
			e := t.find(h)
			e.continues = true
			t.set(h, e)
		}
		h = h.then(w.hash)
	}
	e := t.find(h)
	if words == 0 || words > longestPhrase || cue == 0 && e.points > 0 {
		return fmt.Errorf("%q is empty, too long or there already", phrase)
	}
	if cue != 0 {
		e.cues |= cue
	} else if e.kind, e.points = kind, 1; phrase[0] == '!' {
		e.points = 2
	}
	t.set(h, e)
	return nil
}
