package stream

import "testing"

// Outgoing mail is signed only if all mail programs show one domain in From.
func TestReadAuthor(t *testing.T) {
	for from, want := range map[string]bool{
		"Ann <ann@y.test>": true, `"bo@x.test" <ann@y.test>`: true, "ann@Y.test <ann@y.test>": true, "Dinner @ St. Mary <ann@y.test>": true,
		"bo@x.test <ann@y.test>": false, "<bo@x.test> <ann@y.test>": false, "<bo@x.test@y.test>": false, "bo@ x . test: ann@y.test;": false,
		"Ann@home <ann@y.test>": true, "Meet @ 5! <ann@y.test>": true, "bo@x.test! <ann@y.test>": false, "<bo@[x.test]> <ann@y.test>": false,
	} {
		if author, plain := readAuthor([]byte("From: " + from + "\r\n\r\n")); author.Domain != "y.test" || plain != want {
			t.Errorf("%q: domain %q, plain: %t", from, author.Domain, plain)
		}
	}
}
