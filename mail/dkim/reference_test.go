package dkim

import (
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"math/big"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

// The reference signs messages and implements the canonical forms as simply as possible, with the
// whole message in memory.

// now is the time at which test messages arrive.
var now = time.Unix(1_700_000_000, 0)

// keys are the test keys by selector. They are always the same, as fuzzing uses several processes.
var keys = sync.OnceValue(func() map[string]crypto.Signer {
	r := &rsa.PrivateKey{PublicKey: rsa.PublicKey{E: 65537}}
	one := big.NewInt(1)
	r.N, r.D = big.NewInt(1), big.NewInt(1) // D: first (p-1)(q-1)
	for _, text := range []string{          // two primes of 1024 bits
		"LTfMfQ0BQJ3ZjiryH6ZmaKWsszSbHYz6wkAJ8K4wdxIMtgL9eaFj2pgeQwRxMg0I8F4vy8ZHFqpHrD0H7rhhwx2biw0a8LQt4mSYqu6EuLFUJxMXexKsSaUEWT10h2NjBsDus8WKHqUqaw1cTCbfZTEVd6ijc0PAOM5LPfiaqwOp",
		"LWvhrRYrGJPexAUfhlJiw7cSyx8PMjtGtHRs24mCuvOBfb062RGoWmh2l4eNsiZBppDQtn1Jd6nBtORjy8e5yunOpZY10qoCidyHJ23fO7U7PCreMJkmAbCENS6RSx21FnUBEKMFPXY70pHhkzs9NN4dpwzSmUIUk7RKRoIoD8rt",
	} {
		p, _ := new(big.Int).SetString(text, 62)
		r.Primes = append(r.Primes, p)
		r.N.Mul(r.N, p)
		r.D.Mul(r.D, new(big.Int).Sub(p, one))
	}
	r.D.ModInverse(big.NewInt(int64(r.E)), r.D)
	r.Precompute()
	return map[string]crypto.Signer{"rsa": r, "ed": ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))}
})

// record returns the key record for a selector.
func record(selector string) string {
	public := keys()[selector].Public()
	if e, ok := public.(ed25519.PublicKey); ok {
		return "v=DKIM1; k=ed25519; p=" + base64.StdEncoding.EncodeToString(e)
	}
	der, err := x509.MarshalPKIXPublicKey(public)
	if err != nil {
		panic(err)
	}
	return "v=DKIM1; p=" + base64.StdEncoding.EncodeToString(der)
}

var (
	manyBlanks = regexp.MustCompile(`[ \t]+`)
	lastLines  = regexp.MustCompile(`(\r\n)*$`)
)

// canonicalBody returns the body in a canonical form.
func canonicalBody(form, body string) string {
	if form == "relaxed" {
		body = strings.ReplaceAll(body+"\r\n", "\r\n", "\x00") // a CR without LF is text
		body = regexp.MustCompile("[ \t]*\x00").ReplaceAllString(body, "\r\n")
		body = manyBlanks.ReplaceAllString(body, " ")
	}
	body = lastLines.ReplaceAllString(body, "")
	if body == "" && form == "relaxed" {
		return ""
	}
	return body + "\r\n"
}

// canonicalField returns a header field in a canonical form.
func canonicalField(form, field string) string {
	if form != "relaxed" {
		return field
	}
	name, value, _ := strings.Cut(field, ":")
	value = strings.ReplaceAll(value, "\r\n", "")
	return strings.ToLower(strings.TrimSpace(name)) + ":" + strings.Trim(manyBlanks.ReplaceAllString(value, " "), " ") + "\r\n"
}

// sign puts a signature on top of a message. with has tags that replace the usual ones; the value
// "-" omits a tag. The body hash is computed unless it is among them.
func sign(message string, with ...string) string {
	header, body, _ := strings.Cut(message, "\r\n\r\n")
	var fields []string
	for line := range strings.SplitAfterSeq(header+"\r\n", "\r\n") {
		switch {
		case line == "":
		case line[0] == ' ' || line[0] == '\t':
			fields[len(fields)-1] += line
		default:
			fields = append(fields, line)
		}
	}
	names := []string{"v", "a", "c", "d", "s", "h"}
	value := map[string]string{"v": "1", "a": "rsa-sha256", "c": "relaxed/relaxed", "d": "x.test", "s": "rsa", "h": "from:to:subject"}
	for i := 0; i < len(with); i += 2 {
		if !slices.Contains(names, with[i]) {
			names = append(names, with[i])
		}
		value[with[i]] = with[i+1]
	}
	headerForm, bodyForm, _ := strings.Cut(value["c"], "/")
	if value["bh"] == "" {
		body = canonicalBody(bodyForm, body)
		var n int
		if _, err := fmt.Sscan(value["l"], &n); err == nil && n >= 0 && n < len(body) {
			body = body[:n]
		}
		sum := sha256.Sum256([]byte(body))
		value["bh"] = base64.StdEncoding.EncodeToString(sum[:])
		names = append(names, "bh")
	}
	signature := "DKIM-Signature:"
	for _, n := range names {
		if value[n] != "-" {
			signature += " " + n + "=" + value[n] + ";"
		}
	}
	signature += "\r\n\tb="
	hash := sha256.New()
	for name := range strings.SplitSeq(value["h"], ":") {
		for i, f := range slices.Backward(fields) {
			if n, _, _ := strings.Cut(f, ":"); strings.EqualFold(strings.TrimSpace(n), strings.TrimSpace(name)) {
				hash.Write([]byte(canonicalField(headerForm, f)))
				fields = slices.Delete(slices.Clone(fields), i, i+1)
				break
			}
		}
	}
	hash.Write([]byte(strings.TrimSuffix(canonicalField(headerForm, signature+"\r\n"), "\r\n")))
	key := keys()["rsa"]
	options := crypto.SignerOpts(crypto.SHA256)
	if strings.HasPrefix(value["a"], "ed25519") {
		key, options = keys()["ed"], crypto.Hash(0) // RFC 8463 section 3: the hash is signed like a message
	}
	b, err := key.Sign(rand.Reader, hash.Sum(nil), options)
	if err != nil {
		panic(err)
	}
	return signature + base64.StdEncoding.EncodeToString(b) + "\r\n" + message
}

// read reads a message in pieces of the given sizes, and the rest in one piece.
func read(m *Message, message string, sizes ...int) {
	for len(message) > 0 {
		n := len(message)
		if len(sizes) > 0 {
			n, sizes = min(sizes[0], n), sizes[1:]
		}
		p := []byte(message[:n])
		m.Write(p)
		clear(p) // exposes a Message that keeps the slice
		message = message[n:]
	}
	m.Close()
}

// verify returns the results of a message's signatures at a time, with all keys published.
func verify(at time.Time, message string, sizes ...int) (results []Result) {
	m := &Message{Now: at}
	read(m, message, sizes...)
	for _, s := range m.Signatures() {
		name, _, _ := strings.Cut(s.KeyName(), "._domainkey.")
		var records []string
		if keys()[name] != nil {
			records = []string{record(name)}
		}
		results = append(results, s.Verify(records, nil))
	}
	return results
}
