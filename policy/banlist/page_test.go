package banlist

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sluice/internal/escaping"
)

// Stored entries ban what they did only while NamePage agrees with that of 0.8.0, which is below.
func TestPagesAreNamedAsReleased(t *testing.T) {
	pieces := strings.Fields(`/ / ? ? & & & . . &. &usp. # = id= ID %69d= utm_ utm_a origin gclid % %2 %25 %2e %2F %26 %3f 41 a Z Ü - _ @ /forms /d/ e/ /u/0 /a/x`)
	pieces = append(pieces, "\xff", "/forms/d/", strings.Repeat("x1", 12), strings.Repeat("a", 135), strings.Repeat(".", 140), strings.Repeat("ü", 47))
	random := rand.New(rand.NewPCG(1, 2))
	for range 30_000 {
		rest := []string{"", "/", "/a?", "/forms", "/forms/d/"}[random.IntN(5)]
		for range random.IntN(25) {
			rest += pieces[random.IntN(len(pieces))]
		}
		if got, want := NamePage("docs.google.com", rest), nameReleased("docs.google.com", rest); got != want {
			t.Fatalf("%q: %q, want %q", rest, got, want)
		}
	}
}

var (
	serial = regexp.MustCompile(`/[\w-]{25,}`)

	wholeDocument = regexp.MustCompile(`^(/[a-z]+)(?:/u/\d+|/a/[^/]+)?(/d/(?:e/)?[\w-]{25,}).*`)

	tracking = regexp.MustCompile(`^(utm_\w+|usp|origin|fbclid|gclid)(=|$)|^$`)
)

func nameReleased(host, rest string) string {
	if rest = reduceReleased(rest); host == "docs.google.com" {
		rest = wholeDocument.ReplaceAllString(rest, "$1$2")
	}
	for less := reduceReleased(rest); less != rest; less = reduceReleased(rest) { // cutting it can leave more to remove
		rest = less
	}
	if rest == "/" || !strings.ContainsAny(host, ".:") {
		return ""
	}
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	return PagePrefix + host + rest
}

func reduceReleased(rest string) string {
	rest, _, _ = strings.Cut(rest, "#")
	path, query, _ := strings.Cut(rest, "?")
	path = "/" + strings.TrimLeft(strings.TrimRight(escapePlainly(path), "/."), "/")
	fields := strings.Split(query, "&")
	for i, field := range fields {
		fields[i] = escapePlainly(field)
	}
	fields = slices.DeleteFunc(fields, tracking.MatchString)
	if i := slices.IndexFunc(fields, func(f string) bool { return strings.HasPrefix(f, "id=") }); i >= 0 {
		fields = fields[i : i+1]
	} else if slices.ContainsFunc(serial.FindAllString(path, -1), isSerial) {
		fields = nil
	}
	if rest = path; len(fields) > 0 {
		rest += "?" + strings.TrimRight(strings.Join(fields, "&"), ".")
	}
	if len(rest) > pageSize {
		rest = rest[:pageSize]
		if at := strings.LastIndexByte(rest, '%'); at > pageSize-len("%00") {
			rest = rest[:at]
		}
	}
	return rest
}

func isSerial(segment string) bool {
	return strings.ContainsAny(segment, "0123456789") && strings.ContainsAny(segment, "ghijklmnopqrstuvwxyz")
}

func escapePlainly(part string) string {
	var out []byte
	for _, c := range []byte(escaping.UnescapeAll(part)) {
		switch {
		case 'A' <= c && c <= 'Z':
			out = append(out, c|0x20)
		case 'a' <= c && c <= 'z', '0' <= c && c <= '9', strings.IndexByte("-._~/=:@+", c) >= 0:
			out = append(out, c)
		default:
			out = fmt.Appendf(out, "%%%02x", c)
		}
	}
	return string(out)
}
