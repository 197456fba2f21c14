package mboxline

import (
	"strings"
	"testing"
)

func TestBegins(t *testing.T) {
	const date = "Mon Jan  4 10:00:00 2027"
	for line, want := range map[string]bool{
		"From ann@x.test  " + date + "\r\n":                    true,
		"From nobody " + date + "\n":                           true,
		">From - Mon Jan 04 10:00:00 +0000 2027\r\n":           true,
		"From  " + date + "\r\n":                               true,
		"From \"jürgen l\"@[IPv6:::1] " + date + "\r\n":        true,
		"From: ann@x.test (" + date + ")\r\n":                  false,
		"From : ann@x.test " + date + "\r\n":                   false,
		"From the Sunday team\r\n":                             false,
		"From the backup at 10:00: disk full\r\n":              false,
		"Subject: x\r\nFrom ann " + date + "\r\n":              false,
		"From ann " + date + "\rContent-Type: text/html\r\n":   false,
		"From ann " + date + strings.Repeat("x", 400) + "\r\n": false,
	} {
		if Begins([]byte(line+"Subject: x\r\n\r\n")) != want {
			t.Errorf("%q: got %t", line, !want)
		}
	}
}
