package wire

import "testing"

func TestWithoutAddresses(t *testing.T) {
	for text, want := range map[string]string{
		"user unknown":                         "user unknown",
		"<joe@y.test>: no such user":           "<[address]>: no such user",
		`"joe public"@y.test unknown`:          "[address] unknown",
		"see http://y.test/?to=joe%40y.test":   "see [address]",
		"joe@y.test, ann@y.test; a=b@c":        "[address], [address]; [address]",
		"VERP: bounce+joe=40y.test is refused": "VERP: [address] is refused",
	} {
		if got := WithoutAddresses(text); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}
