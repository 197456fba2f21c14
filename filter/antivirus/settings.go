package antivirus

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"sluice/policy"
)

// Settings are everything that an operator can set for the module.
type Settings struct {
	Engines []EngineSettings
	Convict Conviction
	// Quorum is the least number of engines that must answer. Advisers do not count. Zero means 1.
	Quorum int
	// Memory bounds the content that is held for engines, of all messages together, in octets. Zero
	// means DefaultMemory.
	Memory int64
}

// DefaultMemory is 256 MiB: a thousand messages that fill their windows.
const DefaultMemory = 256 << 20

// EngineSettings describe one engine.
type EngineSettings struct {
	// Name names the engine in logs, findings and metrics: lower-case letters, digits, "-" and "_".
	Name string
	Type Type
	// Addresses are where clamd, rspamd, spamd or a milter listens: "host:port" or "unix:/path". If
	// there are several, the one with the fewest scans under way is used first.
	Addresses []string
	// URL is the ICAP service: "icap://host:port/service". The default path is that of the profile.
	URL string
	// Profile names one of Profiles. Empty: generic.
	Profile string
	Feed    Feed
	// Deadline bounds the wait for a vote after the end of the message, and how long the
	// engine may delay a sender before that. Zero means DefaultDeadline.
	Deadline time.Duration
	// MaxSize is the largest content that the engine gets, in octets. Zero means
	// DefaultMaxSize.
	MaxSize int64
	// OnFailure is what happens to the message if the engine's vote is missing and needed. Empty:
	// what the recipient's policy says (policy.Level.Unscannable).
	OnFailure policy.FailurePolicy

	// After names a milter earlier in Engines. This milter runs after it, and sees the header
	// fields that the earlier one has added.
	After string
	// Hostname is our own name, for advisers.
	Hostname string
	// ScoreFactor multiplies an adviser's score. Nil means 1.
	ScoreFactor *float64
	// AddScore adds an adviser's score to that of our content rules. Otherwise the greater counts.
	AddScore bool
	// MalwareSymbols are all symbols of rspamd or tests of SpamAssassin that mean malware. Empty: the usual ones.
	MalwareSymbols []string
	// TLS is used with rspamd, whose certificate must be for the host in Addresses. CA are the
	// authorities to trust, in PEM; empty: the system's.
	TLS bool
	CA  string
	// SettingsID and Password are sent to rspamd if they are not empty.
	SettingsID, Password string

	// Engine is an engine of another kind. If it is set, Type and all fields about reaching an
	// engine are ignored.
	Engine Engine
}

// DefaultDeadline is 20 s: less than the 30 s that all modules have together, and enough for any
// content that was not made to stall a scanner.
const DefaultDeadline = 20 * time.Second

// DefaultMaxSize is 100 MiB, like StreamMaxLength in our clamd.conf.
const DefaultMaxSize = 100 << 20

// A Type is a kind of engine. Empty means TypeClamd.
type Type string

const (
	TypeClamd  Type = "clamd"
	TypeICAP   Type = "icap"
	TypeRspamd Type = "rspamd" // an adviser
	TypeMilter Type = "milter" // an adviser
	TypeSpamd  Type = "spamd"  // an adviser: SpamAssassin
)

// A Conviction says how many engines must find malware before the message is refused.
type Conviction string

const (
	Any      Conviction = "any"      // one is enough; the default
	Majority Conviction = "majority" // more than half of those that answered
)

// A Feed says what an engine gets.
type Feed string

const (
	// FeedDefault is FeedNeeded for clamd, FeedLeaves for ICAP, FeedMessage for
	// advisers, and FeedBoth for engines of another kind.
	FeedDefault Feed = ""
	// FeedRaw is the message as it came, and each part that mail programs may decode differently
	// from the engine.
	FeedRaw Feed = "raw"
	// FeedLeaves is every part by itself, decoded, and every member of a container.
	FeedLeaves Feed = "leaves"
	// FeedBoth is the message and every part.
	FeedBoth Feed = "both"
	// FeedNeeded is the message, and each part that clamd may miss in the message or in another
	// part (needed.go). It finds the same as FeedBoth, but most octets are scanned only once.
	FeedNeeded Feed = "needed"
	// FeedMessage is the message as it came, and nothing else.
	FeedMessage Feed = "message"
)

// raw reports whether f includes the message itself.
func (f Feed) raw() bool { return f != FeedLeaves }

// Validate returns policy.Errors with every invalid setting, or nil. Paths are like
// "engines[0].address".
func (s *Settings) Validate() error {
	var all policy.Errors
	wrong := func(path, format string, args ...any) {
		all = append(all, &policy.Error{Path: path, Problem: fmt.Sprintf(format, args...)})
	}
	if n := s.looking(); s.Quorum < 0 || n > 0 && s.Quorum > n {
		wrong("quorum", "%d of %d engines cannot answer", s.Quorum, n)
	}
	if s.Memory < 0 {
		wrong("memory", "must not be negative")
	}
	names := map[string]bool{}
	for i := range s.Engines {
		e, path := &s.Engines[i], "engines["+strconv.Itoa(i)+"]"
		if names[e.Name] {
			wrong(path+".name", "another engine is called %q", e.Name)
		}
		names[e.Name] = true
		if e.After != "" && !isMilter(s.Engines[:i], e.After) || e.After != "" && e.Type != TypeMilter {
			wrong(path+".after", "want a milter, after another that stands above it")
		}
		e.validate(func(key, format string, args ...any) { wrong(path+"."+key, format, args...) })
	}
	if len(all) > 0 {
		return all
	}
	return nil
}

// isMilter reports whether one of engines is a milter with this name.
func isMilter(engines []EngineSettings, name string) bool {
	return slices.ContainsFunc(engines, func(e EngineSettings) bool { return e.Name == name && e.Type == TypeMilter })
}

// looking returns the number of engines that look for malware.
func (s *Settings) looking() (n int) {
	for i := range s.Engines {
		if e := &s.Engines[i]; e.Engine != nil || advisers[e.Type] == nil {
			n++
		}
	}
	return n
}

// maxEngineName is the longest name of an engine: 32 octets, as it is a label in metrics.
const maxEngineName = 32

func (e *EngineSettings) validate(wrong func(key, format string, args ...any)) {
	if e.Name == "" || len(e.Name) > maxEngineName ||
		strings.Trim(e.Name, "abcdefghijklmnopqrstuvwxyz0123456789-_") != "" {
		wrong("name", "want 1 to %d lower-case letters, digits, \"-\" and \"_\"", maxEngineName)
	}
	if e.Deadline < 0 {
		wrong("deadline", "must not be negative")
	}
	if e.MaxSize < 0 {
		wrong("max_size", "must not be negative")
	}
	if e.Engine != nil {
		return
	}
	e.validateAdviser(wrong)
	if e.Type == TypeICAP {
		e.validateICAP(wrong)
		return
	}
	name := cmp.Or(e.Type, TypeClamd)
	if e.URL != "" {
		hint := ""
		if e.Type == TypeRspamd {
			hint = ": \"host:port\", and with https tls: true"
		}
		wrong("url", "an engine of type %s has an address, not a URL%s", name, hint)
		return
	}
	if len(e.Addresses) == 0 {
		wrong("address", "%s needs an address: \"host:port\" or \"unix:/path\"", name)
	}
	for _, a := range e.Addresses {
		if family, _, err := network(a); err != nil {
			wrong("address", "%v", err)
		} else if family == "unix" && e.TLS {
			wrong("tls", "there is no TLS on a socket of the file system")
		}
	}
}

// validateAdviser checks the fields for advisers.
func (e *EngineSettings) validateAdviser(wrong func(key, format string, args ...any)) {
	for _, only := range []struct {
		key   string
		given bool
	}{{"tls", e.TLS}, {"ca", e.CA != ""}, {"settings_id", e.SettingsID != ""}, {"password", e.Password != ""}} {
		if only.given && e.Type != TypeRspamd {
			wrong(only.key, "only an engine of type rspamd has this")
		}
	}
	switch {
	case e.CA == "":
	case !e.TLS:
		wrong("ca", "ca needs tls: true")
	case !x509.NewCertPool().AppendCertsFromPEM([]byte(e.CA)):
		wrong("ca", "the file holds no certificate")
	}
	isAdviser := advisers[e.Type] != nil
	if e.ScoreFactor != nil && !isAdviser {
		wrong("score_factor", "only engines of type rspamd, spamd and milter have scores")
	}
	if e.AddScore && !isAdviser {
		wrong("add_score", "only engines of type rspamd, spamd and milter have scores")
	}
	if len(e.MalwareSymbols) > 0 && !isAdviser {
		wrong("malware_symbols", "only engines of type rspamd, spamd and milter have symbols")
	}
	for _, name := range e.MalwareSymbols {
		if name == "" || strings.ContainsAny(name, " ,;*?^$|/") {
			wrong("malware_symbols", "want the whole name of one symbol, such as CLAM_VIRUS, got %q", name)
		}
	}
	if isAdviser && e.Feed != FeedDefault && e.Feed != FeedRaw && e.Feed != FeedMessage {
		wrong("feed", "%s is given the message as it came, and nothing else", e.Type)
	}
}

func (e *EngineSettings) validateICAP(wrong func(key, format string, args ...any)) {
	if len(e.Addresses) > 0 {
		wrong("address", "an engine of type icap has a URL, not an address")
	}
	if _, ok := Profiles[e.profile()]; !ok {
		wrong("profile", "unknown profile %q", e.Profile)
	}
	u, err := url.Parse(e.URL)
	switch {
	case e.URL == "":
		wrong("url", "icap needs a URL: \"icap://host:port/service\"")
	case err != nil || u.Scheme != "icap" || u.Hostname() == "" || u.User != nil || u.Fragment != "" || strings.ContainsAny(e.URL, " \r\n"):
		wrong("url", "want \"icap://host:port/service\"")
	case strings.Trim(u.Path, "/") == "" && Profiles[e.profile()].Path == "":
		wrong("url", "profile %s needs the path of the service: \"icap://host:port/service\"", e.profile())
	}
}

func (e *EngineSettings) profile() string { return cmp.Or(e.Profile, "generic") }

// roots returns the certificate authorities to trust, or nil for those of the system.
func (e *EngineSettings) roots() *x509.CertPool {
	if e.CA == "" {
		return nil
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(e.CA))
	return roots
}

// scoreFactor returns ScoreFactor or its default.
func (e *EngineSettings) scoreFactor() float64 {
	if e.ScoreFactor == nil {
		return 1
	}
	return *e.ScoreFactor
}

// network splits an address into the network and address for package net.
func network(address string) (string, string, error) {
	if path, ok := strings.CutPrefix(address, "unix:"); ok {
		if !strings.HasPrefix(path, "/") {
			return "", "", fmt.Errorf("%q: the socket's path must be absolute", address)
		}
		return "unix", path, nil
	}
	if !isHostPort(address) {
		return "", "", fmt.Errorf("want \"host:port\" or \"unix:/path\", got %q%s", address, socketMeant(address))
	}
	return "tcp", address, nil
}

func isHostPort(address string) bool {
	host, port, err := net.SplitHostPort(address)
	n, notNumber := strconv.ParseUint(port, 10, 16)
	return err == nil && host != "" && !strings.ContainsAny(host, "@/") && notNumber == nil && n > 0
}

// socketMeant returns a hint how to write an address that is in the notation of Postfix or Sendmail
// ("inet:host:port", "inet:port@host", "local:/path", "/path"), or "".
func socketMeant(address string) string {
	kind, rest, _ := strings.Cut(address, ":")
	port, host, _ := strings.Cut(rest, "@")
	switch meant := host + ":" + port; {
	case strings.HasPrefix(address, "/"):
		return "; write \"unix:" + address + "\""
	case kind == "local" && strings.HasPrefix(rest, "/"):
		return "; write \"unix:" + rest + "\""
	case kind == "inet" && isHostPort(rest):
		return "; write \"" + rest + "\""
	case kind == "inet" && isHostPort(meant):
		return "; write \"" + meant + "\""
	}
	return ""
}
