package dedup

import (
	"strings"

	"sluice/mail/wire"
)

// Sender returns a reverse-path without the tags that the sending server computes at each attempt,
// from the day and a secret:
//
//	prvs=4711abcdef=joe                  joe             BATV
//	msprvs1=17462jsGUaHlY=joe            joe
//	btv1==471abcdef01==joe               joe
//	SRS0=Xy1z=AB=a.test=joe              a.test=joe      SRS, by a forwarder
//	SRS1=Qw=f.test==Xy1z=AB=a.test=joe   a.test=joe      and by a second one
//	ann+SRS=Xy1z=AB=a.test=joe           ann+a.test=joe  SRS, as Microsoft 365 writes it
//
// Everything else stays, including its case: a number (VERP) may be all that tells two messages
// apart. The result is for comparing, and may be no valid address.
func Sender(from wire.Path) wire.Path {
	return wire.PathOf(removeTags(from.Local()), from.Domain())
}

// batvForms has the beginning of each form of BATV, and what ends its tag.
var batvForms = [...]struct{ begin, end string }{{"prvs=", "="}, {"msprvs1=", "="}, {"btv1==", "=="}}

// removeTags returns a local part without its tags. A forwarder may put BATV around SRS.
func removeTags(local string) string {
	if !strings.Contains(local, "=") {
		return local
	}
	for _, form := range batvForms {
		if rest, ok := cutPrefixFold(local, form.begin); ok {
			if _, bare, _ := strings.Cut(rest, form.end); bare != "" {
				local = bare
			}
			break
		}
	}
	if len(local) > len("srs0=") && strings.IndexByte("=+-", local[len("srs0")]) >= 0 {
		rest := local[len("srs0="):]
		switch kind := local[:len("srs0")]; {
		case strings.EqualFold(kind, "srs0"):
			return skipFields(rest, 2, local) // hash and day
		case strings.EqualFold(kind, "srs1"):
			// A hash and the first forwarder, then what that one wrote, from its separator on.
			if first := skipFields(rest, 2, ""); first != "" {
				return skipFields(first[1:], 2, local)
			}
		}
	}
	if owner, detail, ok := strings.Cut(local, "+"); ok {
		if rest, ok := cutPrefixFold(detail, "srs="); ok && skipFields(rest, 2, "") != "" {
			return owner + "+" + skipFields(rest, 2, "")
		}
	}
	return local
}

// skipFields returns what follows the n-th "=" in s, or otherwise if that is nothing.
func skipFields(s string, n int, otherwise string) string {
	for range n {
		_, s, _ = strings.Cut(s, "=")
	}
	if s == "" {
		return otherwise
	}
	return s
}

func cutPrefixFold(s, prefix string) (rest string, ok bool) {
	if len(s) < len(prefix) || !strings.EqualFold(s[:len(prefix)], prefix) {
		return s, false
	}
	return s[len(prefix):], true
}

// Series returns the part of a reverse-path's local part that stays the same in all messages of a
// sender, not only in the attempts of one. It is that of Sender in lower case, cut at the first
// word with a digit:
//
//	list-return-1234-ann=y.test   list-return-#   VERP: a number, or the recipient
//	0100018c5b3e4a7f-1a2b3c4d     #               a name for each message
//
// So a few different senders count as one. That suits greylisting, where it only saves a delay.
func Series(from wire.Path) string {
	local := strings.ToLower(removeTags(from.Local()))
	digit := strings.IndexAny(local, "0123456789")
	if digit < 0 {
		return local
	}
	isSeparator := func(r rune) bool { return (r < 'a' || r > 'z') && r < 0x80 }
	return local[:strings.LastIndexFunc(local[:digit], isSeparator)+1] + "#"
}
