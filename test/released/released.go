// Package released gives tests the samples that released versions wrote. testdata/released/README.md says what
// each sample has.
package released

import (
	"encoding/json"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/test/smtptest"
	"sluice/test/storetest"
)

// A Release is a released version, by its commit.
type Release string

const (
	First      Release = "d1e4c584"
	Second     Release = "3b7d52a5"
	Third      Release = "ad202946"
	Fourth     Release = "f0e5c3d8"
	Fifth      Release = "fff119cf"
	Sixth      Release = "8725c83b"
	Seventh    Release = "8408f020"
	Eighth     Release = "58c5d326"
	Ninth      Release = "12bc94a6"
	Tenth      Release = "51097c69"
	Eleventh   Release = "7268f5f0"
	Twelfth    Release = "f01e2b95"
	Thirteenth Release = "ab8a4374"

	// Previous is the release whose names and pods this one still serves.
	Previous = Thirteenth

	// Trial has the samples that Third wrote for an installation without tenants. It has no tokens of its own.
	Trial = Third + "/trial"
	// Parts has a bucket that single packages of Eighth wrote. It has no tokens either.
	Parts = Eighth + "/parts"
)

// ClusterSecret is cluster.secret of the samples from Redis and of those in calls.
const ClusterSecret = "cluster-secret-of-the-released-samples"

// Keys returns the keys of console.secret, which is the same for all samples.
func Keys() seal.Keys { return seal.New([]byte("console-secret-of-the-released-samples")) }

// Each runs f as a subtest for each release.
func Each(t *testing.T, f func(t *testing.T, r Release)) {
	for _, r := range []Release{First, Second, Third, Fourth, Fifth, Sixth, Seventh, Eighth, Ninth, Tenth, Eleventh, Twelfth, Thirteenth} {
		t.Run(string(r), func(t *testing.T) { f(t, r) })
	}
}

// Path returns the absolute path of a sample. Nothing may write there.
func (r Release) Path(t testing.TB, name string) string {
	t.Helper()
	if r != First {
		name = filepath.Join(string(r), name)
	}
	root, err := os.Getwd()
	for ; err == nil && root != filepath.Dir(root); root = filepath.Dir(root) {
		if _, err := os.Stat(filepath.Join(root, "go.mod")); err == nil {
			return filepath.Join(root, "testdata", "released", name)
		}
	}
	t.Fatalf("the test does not run in the module: %v", err)
	return ""
}

// Read returns a sample.
func (r Release) Read(t testing.TB, name string) string {
	t.Helper()
	text, err := os.ReadFile(r.Path(t, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// ReadJSON decodes a sample into v.
func (r Release) ReadJSON(t testing.TB, name string, v any) {
	t.Helper()
	if err := json.Unmarshal([]byte(r.Read(t, name)), v); err != nil {
		t.Fatalf("%s: %v", name, err)
	}
}

// Tokens are what a release gave to people and programs. Cookies are "name=value".
type Tokens struct {
	Time                   time.Time // just after the samples were made
	Digest, SignIn, Cookie string    // of ann@school.test
	Hashed                 string    // the id of the message in bucket-hashed

	// The second release has these, and the third Token.
	Device            string // the cookie of a device that has released mail for ann@school.test
	SignedOn, Attempt string // the cookies of single sign-on by sue@shop.test
	Token, Password   string // of the token "portal" and of the relay client "shop/mail"

	// The third release has these cookies.
	Former, Present     string // of the two people who have had tom@shop.test
	ByPortal, ByCommand string // of admins of shop, by a link of the API and by one of "sluice console"

	// The fifth release has these of it@school.test, who has a second factor.
	Secret         string   // of the app
	Recovery       []string // two recovery codes, of which the first is spent
	Uncoded, Coded string   // the cookies of a session before and after that code

	// It has these of head@school.test, who has begun to enrol, and the sixth of aide@school.test.
	EnrolLink, Enrolling   string // the link, and the cookies of a session that has opened it
	EnrolForm, EnrolSecret string // the form's hidden field, and the secret that it showed

	Sure string // of the sixth release: the digest's link to its sure spam

	// The eighth release has these, and Token, ByPortal and ByCommand.
	ToLists     string // a mailed sign-in link that leads to the lists of ann@school.test
	VaultDigest string // a link from the digest of sue@shop.test, whose mail is in the vault

	// The ninth release has these. It made Cookie, SignIn, Device and an enrolment of it@school.test after a sign-out.
	Ended        map[string]string // by address, the cookies of sessions that a sign-out has ended
	Returned     string            // a cookie of kim@back.test from after the return of that domain
	ForReader    string            // a link from the digest of desk@school.test, which bea@school.test got
	AfterSignOut string            // one from a digest that was due in the minute in which uma@school.test was signed out

	// The tenth release has Ended, and these cookies from before their domains left the file.
	Resumed   string // of kim@back.test, whose domain has returned
	Suspended string // of kim@gone.test, whose domain is still away

	// The thirteenth release has Ended, and these.
	EndedLink string            // the sign-in link that began the ended session
	ByName    map[string]string // the secrets of the tokens of firm
}

// Bubble runs f in virtual time, from the moment when the samples were made, so that none has expired.
func (r Release) Bubble(t *testing.T, f func(t *testing.T, tokens Tokens)) {
	var tokens Tokens
	r.ReadJSON(t, "tokens.json", &tokens)
	smtptest.Bubble(t, func(t *testing.T) {
		time.Sleep(time.Until(tokens.Time))
		f(t, tokens)
	})
}

// Store returns a store in memory with the objects of the sample "bucket".
func (r Release) Store(t testing.TB) store.Store {
	t.Helper()
	folder, err := store.Open(store.Config{URL: "file://" + r.Path(t, "bucket")})
	if err != nil {
		t.Fatal(err)
	}
	names, err := folder.List(t.Context(), "", "")
	memory := storetest.NewMemory("old")
	for i := 0; err == nil && i < len(names); i++ {
		var data []byte
		if data, err = folder.Get(t.Context(), names[i]); err == nil {
			err = memory.Put(t.Context(), names[i], data)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return memory
}

// Secrets returns the secrets of the tables in "bucket" and "frames", which are derived from console.secret.
func (r Release) Secrets(t testing.TB) [][]byte {
	t.Helper()
	var legacy struct{ Secrets [][]byte }
	_, line, _ := strings.Cut(r.Read(t, "handover.txt"), "\n")
	if err := json.Unmarshal([]byte(line), &legacy); err != nil {
		t.Fatal(err)
	}
	return legacy.Secrets
}

// OldProcess returns a connection for cluster.Peer.Attach. Its other end sends the sample "frames".
func (r Release) OldProcess(t testing.TB) net.Conn {
	ours, theirs := net.Pipe()
	t.Cleanup(func() { ours.Close() })
	frames := r.Read(t, "frames")
	go func() { _, _ = io.Copy(io.Discard, ours) }() // both end when it is closed
	go func() {
		time.Sleep(time.Second) // a snapshot counts only once it was asked for
		_, _ = io.WriteString(ours, frames)
	}()
	return theirs
}

// An Entry is a key of Redis.
type Entry struct {
	Type   string        // "string", "hash" or "zset"
	Life   time.Duration // that was left; negative: it never ends
	Key    string
	Values []string // fields and values by turns; of a zset, milliseconds to live and members
}

// Entries returns the keys in a sample from Redis.
func (r Release) Entries(t testing.TB, name string) (all []Entry) {
	t.Helper()
	for line := range strings.Lines(r.Read(t, name)) {
		words := strings.Fields(line)
		life, err := time.ParseDuration(words[1] + "ms")
		for i := 2; err == nil && i < len(words); i++ {
			words[i], err = strconv.Unquote(words[i])
		}
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		all = append(all, Entry{words[0], life, words[2], words[3:]})
	}
	return all
}

// Registers returns the registers of one kind in the sample "registers.txt", by their keys.
func (r Release) Registers(t testing.TB, kind byte) map[[16]byte][]byte {
	t.Helper()
	all := map[[16]byte][]byte{}
	for _, e := range r.Entries(t, "registers.txt") {
		if key, is := strings.CutPrefix(e.Key, "sluice:r:"+string([]byte{kind})); is {
			all[[16]byte([]byte(key))] = []byte(e.Values[0])
		}
	}
	return all
}
