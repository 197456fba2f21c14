// Package dnsname converts international names to A-labels, by the program's one IDNA profile, and finds
// the domain under which a name is registered, by the list of public suffixes. It stands below package
// policy, which cannot import filter.RegisteredDomain.
package dnsname

import (
	"errors"
	"hash/maphash"
	"math"
	"sync/atomic"

	"golang.org/x/net/publicsuffix"
)

// ErrNoData is wrapped by the error of a look-up if the name exists, but has no record of that type (RFC 2308 section 2.2).
var ErrNoData = errors.New("no such record")

// recent has the last answers of Domain, as many modules ask about the same few names of a message. An entry is the
// hash of a name, with the length of its domain in the lowest octet.
var (
	recent     [4096]atomic.Uint64
	recentSeed = maphash.MakeSeed()
)

// Domain returns the registered domain of a name in lower case, or the name itself if it has none.
func Domain(name string) string {
	hash := maphash.String(recentSeed, name)
	slot := &recent[hash%uint64(len(recent))]
	hash &^= math.MaxUint8
	if size := slot.Load() ^ hash; size <= uint64(min(len(name), math.MaxUint8)) {
		return name[len(name)-int(size):]
	}
	domain, err := publicsuffix.EffectiveTLDPlusOne(name)
	if err != nil {
		domain = name
	}
	if len(domain) <= math.MaxUint8 {
		slot.Store(hash | uint64(len(domain)))
	}
	return domain
}
