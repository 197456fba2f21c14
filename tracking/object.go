package tracking

import (
	"cmp"
	"math/bits"
	mathrand "math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Every object is one sealed segment, and is named
//
//	SERIES/DAY/CLASS/FIRST-LAST-SERIAL
//
// with the day as 20261223, and in base 36 the first and last time in milliseconds and the segment's
// serial. CLASS begins with the version of this layout, 2. Version 1 had only the series "tracking"
// and no CLASS. Its pods look only at the last element of a name, so they read all that we put there.

// A series is a kind of outcomes that is kept by itself, in memory and in stores.
type series int

const (
	allMail  series = iota
	heldMail        // some attempts of each held message, see held.go
)

var (
	allSeries      = [...]series{allMail, heldMail}
	seriesPrefixes = [len(allSeries)]string{"tracking/", "held/"}
)

// A class says how an object came about. An object is deleted only after one of the same or a later
// class has its content, and stores list the classes in this order. So a listing that takes several
// requests does not miss both.
type class int

const (
	classIndexed   class = iota // no segment: heldMail has the held mail of the classOld object with this name
	classPart                   // some entries of a segment that was still being filled
	classSmall                  // a whole segment, to be merged with others
	classUngrouped              // a whole segment of a site with several tenants, to be regrouped
	classFull                   // a whole segment that stays
	classGroup                  // the mail of some tenants, which stays; see regroup.go
	classOld                    // a whole segment that a pod of version 1 has stored
)

var classFolders = [...]string{"2.0indexed/", "2.1part/", "2.2small/", "2.2ungrouped/", "2.3full/", "2.4group/", ""}

// afterClasses sorts after all classFolders, and before the names of version 1.
const afterClasses = "2.9"

// A folder is one day of a series.
type folder struct {
	series series
	day    int64
}

const dayLayout = "20060102"

func (f folder) prefix() string {
	return seriesPrefixes[f.series] + time.UnixMilli(startOfDay(f.day)).UTC().Format(dayLayout) + "/"
}

func startOfDay(day int64) int64 { return day * (24 * time.Hour).Milliseconds() }

// An object is a segment in a store.
type object struct {
	name        string
	folder      folder
	class       class
	first, last int64
	serial      int64
}

// name returns the name of an object in this folder.
func (f folder) name(c class, first, last, serial int64) string {
	return f.prefix() + classFolders[c] + strconv.FormatInt(first, 36) + "-" + strconv.FormatInt(last, 36) + "-" + strconv.FormatUint(uint64(serial), 36)
}

// nameWhole returns the name of a sealed segment in this folder.
func (f folder) nameWhole(s *segment) string {
	if s.isSmall() {
		return f.name(classSmall, s.first, s.last, s.serial)
	}
	return f.name(classFull, s.first, s.last, s.serial)
}

// parseObject parses the name of an object. An unknown class counts as classOld, which is read but
// never merged.
func parseObject(name string) (o object, ok bool) {
	top, rest, _ := strings.Cut(name, "/")
	date, rest, _ := strings.Cut(rest, "/")
	slash := strings.LastIndexByte(rest, '/') + 1
	in, fields := slices.Index(seriesPrefixes[:], top+"/"), strings.Split(rest[slash:], "-")
	day, err := time.Parse(dayLayout, date)
	if in < 0 || err != nil || len(fields) != 3 {
		return o, false
	}
	o = object{name: name, folder: folder{series(in), dayOf(day.UnixMilli())}, class: classOld}
	if c := slices.Index(classFolders[:], rest[:slash]); c >= 0 {
		o.class = class(c)
	}
	var errs [3]error
	var serial uint64
	o.first, errs[0] = strconv.ParseInt(fields[0], 36, 64)
	o.last, errs[1] = strconv.ParseInt(fields[1], 36, 64)
	serial, errs[2] = strconv.ParseUint(fields[2], 36, 64)
	o.serial = int64(serial)
	return o, errs == [3]error{}
}

func parseObjects(names []string) (all []object) {
	for _, name := range names {
		if o, ok := parseObject(name); ok {
			all = append(all, o)
		}
	}
	return all
}

// The parts of a segment are numbered from 1, and a part's serial is the segment's plus its number.
const (
	// partBits is the width of that number: 20 bits, more than a segment has entries.
	partBits = 20
	// fanBits: every 8th part repeats the 7 before it, every 64th the 63 before it, and so on. So at
	// most 7 parts of each size are needed, and an outcome is written at most 5 times.
	fanBits = 3
)

// newSerial returns the serial for a new segment in a Ring.
func newSerial() int64 { return mathrand.Int64() >> partBits << partBits }

// familyOf returns what the serials of a segment and its parts have in common.
func familyOf(serial int64) int64 { return serial >> partBits }

// reachOf returns how many parts the one with this number contains, itself included.
func reachOf(number int) int { return 1 << (bits.TrailingZeros(uint(number)) / fanBits * fanBits) }

func (o *object) number() int { return int(o.serial & (1<<partBits - 1)) }

// splitReplaced returns the objects that have to be read, and the parts whose entries these contain.
func splitReplaced(all []object) (needed, replaced []object) {
	// missing has, by family, the greatest number of a part that no needed object contains.
	missing := map[int64]int{}
	var parts []object
	for _, o := range all {
		switch o.class {
		case classIndexed:
		case classPart:
			parts = append(parts, o)
		default:
			needed, missing[familyOf(o.serial)] = append(needed, o), 0
		}
	}
	slices.SortFunc(parts, func(a, b object) int { return cmp.Compare(b.serial, a.serial) })
	for _, o := range parts {
		n := o.number()
		if most, known := missing[familyOf(o.serial)]; known && n > most {
			replaced = append(replaced, o)
			continue
		}
		needed, missing[familyOf(o.serial)] = append(needed, o), n-reachOf(max(n, 1))
	}
	return needed, replaced
}
