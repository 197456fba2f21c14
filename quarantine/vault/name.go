package vault

import (
	"crypto/rand"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Names in the stores:
//
//	vault/1/SHELF/DAY/TENANT/BOX/HHMMSS-ID-N   an entry, which begins with a card of N octets
//	ENTRY.KIND-TIME, ENTRY.claim-TIME-RANDOM   its marks, which are empty
//	vault/1/SHELF/DAY/piece/ID.0, ID.1 …       the pieces of a large message
//	vault/1/timeline/DAY/…                     the held entries again, empty and the newest first
//	vault/1/care/TIME.KIND                     marks of care
//
// A dot sorts before a digit, so in a list each entry is followed by its marks.
const (
	root       = "vault/1/"
	pieceDir   = "piece/"
	dayLayout  = "20060102"
	timeLayout = "20060102T150405"
	rankLayout = dayLayout + "_150405" // with which a rank begins

	keyIDSize = 4  // hexadecimal digits with which TENANT begins
	hashSize  = 16 // hexadecimal digits of TENANT and of BOX
	idSize    = 24 // hexadecimal digits of ID

	// beyond sorts after all that can follow in a name.
	beyond = "~"
)

// A name is that of an entry, in parts.
type name struct {
	path        string // all of it
	shelf       Shelf
	day         string
	tenant, box string
	leaf        string // HHMMSS-ID-N
	message     string // ID
	time        time.Time
	cardSize    int
}

func (s Shelf) prefix() string            { return root + string(s) + "/" }
func (s Shelf) dayPrefix(d string) string { return s.prefix() + d + "/" }

func formatDay(t time.Time) string { return t.UTC().Format(dayLayout) }

func namePiece(shelf Shelf, day, message string, i int) string {
	return shelf.dayPrefix(day) + pieceDir + message + "." + strconv.Itoa(i)
}

// parseName accepts only what Commit writes, so an entry has one name and one id.
func parseName(path string) (n name, ok bool) {
	rest, ok := strings.CutPrefix(path, root)
	parts := strings.SplitN(rest, "/", 5)
	if !ok || len(parts) != 5 {
		return name{}, false
	}
	n = name{path: path, shelf: Shelf(parts[0]), day: parts[1], tenant: parts[2], box: parts[3], leaf: parts[4]}
	clock, rest, _ := strings.Cut(n.leaf, "-")
	message, size, _ := strings.Cut(rest, "-")
	if !slices.Contains(shelves, n.shelf) || !isHex(n.day, len(dayLayout)) || !isHex(clock, len("150405")) ||
		!isHex(n.tenant, hashSize) || !isHex(n.box, hashSize) || !isHex(message, idSize) {
		return name{}, false
	}
	n.message = message
	n.cardSize, _ = strconv.Atoi(size)
	var err error
	n.time, err = time.Parse(timeLayout, n.day+"T"+clock)
	if err != nil || n.cardSize < 1 || n.cardSize > maxCard || strconv.Itoa(n.cardSize) != size {
		return name{}, false
	}
	return n, true
}

func isHex(s string, size int) bool {
	for _, c := range []byte(s) {
		if (c < '0' || c > '9') && (c < 'a' || c > 'f') {
			return false
		}
	}
	return len(s) == size
}

// id returns Entry.ID. It is the name with other separators, so an operator can find the object.
func (n name) id() string { return strings.ReplaceAll(n.path[len(root):], "/", "_") }

func parseID(id string) (name, error) {
	n, ok := parseName(root + strings.ReplaceAll(id, "_", "/"))
	if !ok || strings.Contains(id, "/") {
		return name{}, ErrNone
	}
	return n, nil
}

// stem returns the name without "-N". The card has this, as it cannot contain its own size.
func (n name) stem() string { return n.path[:strings.LastIndexByte(n.path, '-')] }

func (n name) keyID() string { return n.tenant[:keyIDSize] }

// rank returns a text that sorts entries by time. It is also Page.Next.
func (n name) rank() string { return n.day + "_" + n.leaf + "_" + n.tenant + n.box }

// newMessageID returns an ID: five digits for the microsecond, which keep one pod's messages of one second in
// their order, and 76 random bits.
func (v *Vault) newMessageID(now time.Time) string {
	v.mu.Lock()
	now = now.Truncate(time.Microsecond)
	if next := v.lastID.Add(time.Microsecond); now.Before(next) && now.Unix() == next.Unix() {
		now = next
	}
	v.lastID = now
	v.mu.Unlock()
	var random [10]byte
	rand.Read(random[:])
	return fmt.Sprintf("%05x%x", now.Nanosecond()/1000, random)[:idSize]
}

// The kinds of marks.
const (
	markClaim = "claim" // somebody is delivering or moving the entry
	markSent  = "sent"
	markGone  = "gone"
	markKeep  = "keep"  // the entry does not expire; written before it
	markLapse = "lapse" // ends keep
)

// A mark is an empty object that says something about an entry.
type mark struct {
	listed
	kind string
	time time.Time // zero if it cannot be read
}

func (n name) nameMark(kind string, now time.Time) string {
	return n.path + "." + kind + "-" + now.UTC().Format(timeLayout)
}

// parseMark parses what follows the dot in the name of a mark.
func parseMark(object listed, suffix string) mark {
	kind, rest, _ := strings.Cut(suffix, "-")
	stamp, _, _ := strings.Cut(rest, "-")
	at, _ := time.Parse(timeLayout, stamp)
	return mark{object, kind, at}
}
