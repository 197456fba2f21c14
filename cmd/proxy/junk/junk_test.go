package junk

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sluice/cmd/proxy/copies"
)

func TestReadID(t *testing.T) {
	const ours = "from a (a [192.0.2.1]) by mx (Sluice) with ESMTP"
	for received, want := range map[string]string{
		"from mx by server (Postfix) id 5;\n\tdate\n" + ours + "\n\tid A.1\n\t(TLS);\n\tdate": "A.1",
		ours + " id A.10; date\n" + ours + " id A.1; date":                                    "A.10", // the second is the sender's
		"from a by server (Postfix) with ESMTP id A.1; date":                                  "",
	} {
		if got := (stored{Received: received}).readID(); got != want {
			t.Errorf("%q: %q, want %q", received, got, want)
		}
	}
}

func TestWhoMayHaveAMessage(t *testing.T) {
	for _, c := range []struct {
		verdict, second       string // of the message, and of its second recipient
		isStopped, isExpected bool
	}{
		{"delivered", "", false, true}, {"diverted", "", false, true}, {"rejected", "delivered", false, true},
		{"quarantined", "", true, false}, {"spooled", "", false, false}, {"of a later version", "", false, false},
		{"rejected", "", true, false}, {"held", "greylisted", true, false},
	} {
		m := copies.Message{Verdict: c.verdict, To: []copies.Recipient{{}, {Verdict: c.second}}}
		if isStopped(m) != c.isStopped || isExpected(m) != c.isExpected {
			t.Errorf("%+v: stopped %t, expected %t", c, isStopped(m), isExpected(m))
		}
	}
}

func TestRecipientsAsLogins(t *testing.T) {
	var asked []string
	d := &doveadm{run: func(_ context.Context, stdin, _ string, _ ...string) (string, string, error) {
		if asked = append(asked, stdin); len(asked) == 1 {
			return `[{"username":"bob@y.test"}]`, "", nil
		}
		return `[{"username":"cy"}]`, "doveadm(root): Error: Invalid settings in userdb", nil
	}}
	var m copies.Message
	for address := range strings.FieldsSeq("ann@y.test Bob+x@y.test bob@y.test cy@y.test root@y.test ../x@y.test *@y.test") {
		m.To = append(m.To, copies.Recipient{Address: address})
	}
	got := d.findRecipients([]copies.Message{m}, []string{"Ann"})
	if !slices.Equal(got, []string{"bob@y.test", "cy"}) || !slices.Equal(asked, []string{"bob@y.test\ncy@y.test\nroot@y.test\n", "cy\nroot\n"}) || d.err() != nil {
		t.Errorf("found %q by asking for %q: %v", got, asked, d.err())
	}
}

func TestFailedMoveIsNotCounted(t *testing.T) {
	var out strings.Builder
	j := &Job{ID: "A.1", Out: &out, Confirm: func(string) error { return nil }}
	d := &doveadm{run: func(_ context.Context, _, _ string, args ...string) (string, string, error) {
		if args[0] == "move" {
			return "", "doveadm(ann): Error: Quota exceeded\x1b[2J\n", errors.New("exit status 75")
		}
		return `[{"username":"ann","uid":"1"}]`, "", nil
	}}
	left := j.moveToJunk(d, []stored{{Login: "ann", UID: "1"}, {Login: "bob", UID: "2"}}, "Junk")
	got := out.String() + errors.Join(left, d.err()).Error()
	if !strings.Contains(got, "Moved 1 message ") || !strings.Contains(got, "1 message could not be moved") || !strings.Contains(got, "Quota exceeded [2J") {
		t.Error(got)
	}
}

func TestExcept(t *testing.T) {
	list := &copies.List{Mail: []copies.Message{{ID: "A.1", From: "a@x.test"}, {ID: "A.10", From: "a@x.test"}, {ID: "B.1", From: "b@x.test"}}}
	for i := range list.Mail {
		list.Mail[i].Copy.Ticked, list.Mail[i].To = true, []copies.Recipient{{Verdict: "delivered"}}
	}
	j := &Job{Except: []string{"a.1", "B@x.test"}, Out: io.Discard, Search: func() (*copies.List, error) { return list, nil }}
	if _, w, err := j.findWave(); err != nil || len(w.sought) != 1 || w.sought[0].ID != "A.10" {
		t.Errorf("got %+v, %v", w, err)
	}
	j.Except = []string{"b@y.test"}
	if _, w, err := j.findWave(); err == nil || w.sought != nil {
		t.Errorf("after a typing error: %+v, %v", w, err)
	}
}

func TestLoginsAsEditorsSaveThem(t *testing.T) {
	file := filepath.Join(t.TempDir(), "users")
	for _, content := range []string{"ann\n\n bo \n", "\ufeffann\r\nbo\r\n", "\xff\xfea\x00n\x00n\x00\r\x00\n\x00b\x00o\x00"} {
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := ReadLogins(file); err != nil || !slices.Equal(got, []string{"ann", "bo"}) {
			t.Errorf("%q: %q, %v", content, got, err)
		}
	}
}
