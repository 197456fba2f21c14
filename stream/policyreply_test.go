package stream

import (
	"strings"
	"testing"

	"sluice/mail/wire"
	"sluice/policy"
)

// A refusal names the rule, the page about it and the contact, whatever text the operator has set.
func TestPolicyReply(t *testing.T) {
	for _, c := range []struct {
		d    policy.Disposition
		want wire.Reply
	}{
		{policy.Disposition{Action: policy.Reject, Rule: "a.x"},
			wire.Reply{Code: 550, Enhanced: "5.7.1", Text: "[a.x] Refused; see https://mx.test/e/ID.1"}},
		{policy.Disposition{Action: policy.Reject, Rule: "a.x", Text: "No programs", Contact: "help@y.test"},
			wire.Reply{Code: 550, Enhanced: "5.7.1", Text: "[a.x] No programs; see https://mx.test/e/ID.1; contact help@y.test"}},
		{policy.Disposition{Action: policy.Reject, Rule: "a.x", Class: policy.Ambiguous},
			wire.Reply{Code: 550, Enhanced: "5.6.0", Text: "[a.x] Refused; see https://mx.test/e/ID.1"}},
		{policy.Disposition{Action: policy.Defer, Rule: "a.x", Text: "No programs", Soft: true},
			wire.Reply{Code: 450, Enhanced: "4.7.1", Text: "[a.x] No programs; see https://mx.test/e/ID.1"}},
		{policy.Disposition{Action: policy.Reject, Rule: "a.x", File: "docs.zip/invoice.exe", Found: "extension exe"},
			wire.Reply{Code: 550, Enhanced: "5.7.1", Text: "[a.x] docs.zip/invoice.exe (extension exe): Refused; see https://mx.test/e/ID.1"}},
		{policy.Disposition{Action: policy.Reject, Rule: "a.x", Found: "Win.Test", Text: "No viruses", Contact: "help@y.test"},
			wire.Reply{Code: 550, Enhanced: "5.7.1", Text: "[a.x] Win.Test: No viruses; see https://mx.test/e/ID.1; contact help@y.test"}},
		{policy.Disposition{Action: policy.Defer, Rule: "a.x", File: "invoice.exe"},
			wire.Reply{Code: 451, Enhanced: "4.7.1", Text: "[a.x] invoice.exe: Try again later"}},
		// A deferral does not name the page, as the sender need not do anything.
		{policy.Disposition{Action: policy.Defer, Rule: "a.x"},
			wire.Reply{Code: 451, Enhanced: "4.7.1", Text: "[a.x] Try again later"}},
		{policy.Disposition{Action: policy.Defer, Rule: "a.x", Text: "Come back at noon"},
			wire.Reply{Code: 451, Enhanced: "4.7.1", Text: "[a.x] Come back at noon"}},
		{policy.Disposition{Action: policy.Defer, Rule: "a.failed"},
			wire.Reply{Code: 451, Enhanced: "4.7.1", Text: "Could not be checked, try again later"}},
		{policy.Disposition{Action: policy.Defer, Rule: "a.failed", Text: "Our scanner rests"},
			wire.Reply{Code: 451, Enhanced: "4.7.1", Text: "[a.failed] Our scanner rests"}},
	} {
		tx := &transaction{id: "ID.1", setup: &Setup{RefusalURL: "https://mx.test/e/", Policy: &policy.Snapshot{}}}
		if got, _ := tx.refusalOf(c.d); got != c.want {
			t.Errorf("%+v:\n got %+v\nwant %+v", c.d, got, c.want)
		}
	}
}

// A file name in a reply cannot be mistaken for anything else.
func TestFileWords(t *testing.T) {
	for name, want := range map[string]string{
		"":                                   "",
		"Offer no. 3, v2.xlsm":               "Offer no. 3, v2.xlsm",
		"Kündigung.exe":                      "K?ndigung.exe",
		"\u202efdp.exe":                      "?fdp.exe",
		"a.pdf        .exe":                  "a.pdf .exe",
		"a\r\n250 2.0.0 Ok.exe":              "a??250 2.0.0 Ok.exe",
		"x\x00\xff\x1b[31m.exe":              "x????31m.exe",
		"x; contact a@evil.test":             "x? contact a?evil.test",
		"x (id=4F4HGT0NQ0Y68.1)":             "x ?id?4F4HGT0NQ0Y68.1?",
		"http://evil.test/a.exe":             "http?//evil.test/a.exe",
		strings.Repeat("a", 300) + "bcd.exe": strings.Repeat("a", 26) + "..." + strings.Repeat("a", 44) + "bcd.exe",
	} {
		if got := fileWords(name); got != want || len(got) > mostFileWords {
			t.Errorf("%q: got %q, want %q", name, got, want)
		}
	}
}

// Every file name stays between its delimiters, on one line of a reply.
func FuzzFileWords(f *testing.F) {
	f.Add("invoice.exe")
	f.Add("a\r\n250 2.0.0 Ok; see http://evil.test/ (id=1)")
	f.Fuzz(func(t *testing.T, name string) {
		got := fileWords(name)
		if len(got) > mostFileWords || strings.ContainsFunc(got, func(r rune) bool { return r < ' ' || r > '~' || strings.ContainsRune(`:;@<>()[]{}=%"\`, r) }) {
			t.Errorf("%q became %q", name, got)
		}
	})
}
