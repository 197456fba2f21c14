// Package factor is the second factor of staff: codes of an authenticator app (TOTP, RFC 6238), and recovery codes.
//
// It says whether a code is right, unused and within the limits for guesses. Package settings keeps the records for
// that, and is the Ledger. Package console decides who needs a code, and who may enrol.
package factor

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/pquerna/otp/hotp"
	"golang.org/x/text/width"
)

const (
	// Setting is the kind of a tenant's record that says whether its staff need a second factor, and its key.
	Setting = "second_factor"
	// Optional and Required are the values of the Setting.
	Optional, Required = "optional", "required"
	// Kind is that of a mailbox's record with its Authenticator.
	Kind = "authenticator"
)

const (
	version = 1
	// period is the life of a code in seconds. Many apps ignore any other, and any hash but SHA-1.
	period = 30
	// recoveryCodes is how many a person gets.
	recoveryCodes = 10
)

// An Authenticator is the second factor of one person.
type Authenticator struct {
	Version int `json:"version"`
	// ID is new with each enrolment. Sessions and attempts refer to it, so they end with it.
	ID       string   `json:"id"`
	Mailbox  string   `json:"mailbox"`  // for which it was enrolled; it follows a renaming
	Secret   string   `json:"secret"`   // in base32
	First    int64    `json:"first"`    // the time step of the code that confirmed the enrolment
	Recovery []string `json:"recovery"` // hashes
	// Keepers are the tenants that look after it. None: all in which the person has a role.
	Keepers []string `json:"keepers,omitempty"`
	// Lacks has the tenants that required an enrolment link, and had made none. It does not open their roles.
	Lacks []string `json:"lacks,omitempty"`
}

// Enrol returns an Authenticator for the secret of a Key, and its recovery codes. The error is ErrWrong, unless
// the code shows that an app has the secret.
func Enrol(mailbox, secret, code string, now time.Time) (a *Authenticator, recovery []string, _ error) {
	a = &Authenticator{Version: version, ID: newID(), Mailbox: mailbox, Secret: secret}
	a.First = a.match(code, now).Step
	if a.First == 0 {
		return nil, nil, ErrWrong
	}
	for range recoveryCodes {
		c := newID()[:16] // 80 bits, so a plain hash will do
		recovery = append(recovery, c[:4]+"-"+c[4:8]+"-"+c[8:12]+"-"+c[12:])
		a.Recovery = append(a.Recovery, hashRecovery(c))
	}
	return a, recovery, nil
}

func newID() string { return strings.ToLower(rand.Text()) }

// lookAlikes are the digits that base32 lacks, with the letters that somebody has meant who types them from paper.
var lookAlikes = strings.NewReplacer("0", "o", "1", "l", "8", "b", "9", "g")

func hashRecovery(code string) string {
	sum := sha256.Sum256([]byte(lookAlikes.Replace(code)))
	return hex.EncodeToString(sum[:16])
}

// Text returns the value of a's record.
func (a *Authenticator) Text() string {
	text, _ := json.Marshal(a) // texts and numbers always can be
	return string(text)
}

// parse returns the Authenticator in the value of a record, or nil for "". One of a later version takes no code,
// and so still protects its mailbox.
func parse(text string) *Authenticator {
	if text == "" {
		return nil
	}
	a := new(Authenticator)
	if json.Unmarshal([]byte(text), a) != nil || a.Version != version || a.ID == "" {
		return &Authenticator{ID: "unreadable"}
	}
	return a
}

// match returns the Attempt that a typed code is. A phone's clock may be wrong by one step.
func (a *Authenticator) match(typed string, now time.Time) Attempt {
	code := strings.Map(func(r rune) rune {
		if unicode.In(r, unicode.White_Space, unicode.Pd, unicode.Cf) {
			return -1
		}
		return unicode.ToLower(r)
	}, width.Narrow.String(typed))
	try := Attempt{ID: newID(), Time: now, Recovery: slices.Index(a.Recovery, hashRecovery(code)) + 1}
	for step := now.Unix()/period - 1; step <= now.Unix()/period+1; step++ {
		if a.Secret != "" && hotp.Validate(code, uint64(step), a.Secret) {
			try.Step = step
		}
	}
	return try
}
