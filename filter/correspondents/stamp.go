package correspondents

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"sluice/mail/wire"
)

// A stamp has a version, the day in UTC, and 96 bits of an HMAC-SHA256 of both and of the sender's mailbox:
//
//	X-Sluice-Sent: 1 20261225 5f0c1d6e2ab94477c03e18b2
//
// A stamp of another version counts as none, so a later version must write both while older pods run.
const (
	StampField   = "X-Sluice-Sent"
	stampVersion = "1"
	dayLayout    = "20060102"
	macSize      = 12
	// stampLife is how many days a stamp is good: 30. Servers give up after 5.
	stampLife = 30
)

// Stamp returns the field for a message with this reverse-path, with its CRLF. It is empty for the null path, whose
// mail is never returned, and without Keys.
func (b *Book) Stamp(from wire.Path) []byte {
	if from.IsNull() || len(b.Keys) == 0 {
		return nil
	}
	day := time.Now().UTC().Format(dayLayout)
	return []byte(StampField + ": " + stampVersion + " " + day + " " + macOf(b.Keys[0], day, b.mailboxOf(from.Local(), from.Domain())) + "\r\n")
}

// isStampOf reports whether a field's value is a recent stamp of a recipient.
func (b *Book) isStampOf(value string, to wire.Path) bool {
	words := strings.Fields(value)
	if len(words) != 3 || words[0] != stampVersion {
		return false
	}
	day, err := time.Parse(dayLayout, words[1])
	if age := dayOf(time.Now()) - dayOf(day); err != nil || age < -1 || age > stampLife { // clocks of pods differ
		return false
	}
	mailbox := b.mailboxOf(to.Local(), to.Domain())
	return slices.ContainsFunc(b.Keys, func(key [32]byte) bool { return hmac.Equal([]byte(words[2]), []byte(macOf(key, words[1], mailbox))) })
}

func macOf(key [32]byte, day, mailbox string) string {
	h := hmac.New(sha256.New, key[:])
	h.Write([]byte(stampVersion + " " + day + " " + mailbox))
	return hex.EncodeToString(h.Sum(nil)[:macSize])
}

// dayOf returns the number of a day in UTC.
func dayOf(t time.Time) int64 { return t.Unix() / (24 * 60 * 60) }
