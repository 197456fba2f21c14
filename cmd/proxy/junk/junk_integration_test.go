//go:build integration

package junk

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/cmd/proxy/copies"
	"sluice/test/smtptest"
)

const session = "4F4HGT0NQ0Y68"

// formatReceived returns our field. after is what follows the id.
func formatReceived(serial int, after string) string {
	return fmt.Sprintf("Received: from a.test (a.test [192.0.2.1]) by mx.y.test (Sluice) with ESMTP\r\n\tid %s.%d%s Mon, 3 Aug 2026 09:00:00 +0000\r\n", session, serial, after)
}

// A site is a real Dovecot, and a job whose list of copies the test makes.
type site struct {
	*Job
	t     testing.TB
	store *smtptest.Dovecot
	list  copies.List
	out   strings.Builder
	calls int
}

func newSite(t testing.TB, store *smtptest.Dovecot) *site {
	s := &site{t: t, store: store}
	s.list.Comparable, s.list.Stored = true, true
	s.Job = &Job{
		ID: session + ".1", Out: &s.out, Confirm: func(string) error { return nil },
		Search: func() (*copies.List, error) {
			list := s.list
			list.Mail = slices.Clone(list.Mail)
			return &list, nil
		},
		Run: func(ctx context.Context, stdin, program string, args ...string) (string, string, error) {
			s.calls++
			return RunWith(store.Environ)(ctx, stdin, program, args...)
		},
	}
	return s
}

func (s *site) addCopy(serial int, verdict, to string, isTicked bool) *copies.Message {
	m := copies.Message{ID: fmt.Sprint(session, ".", serial), Time: time.Now(), Verdict: verdict, To: []copies.Recipient{{Address: to}}}
	m.Copy.Ticked = isTicked
	s.list.Mail = append(s.list.Mail, m)
	return &s.list.Mail[len(s.list.Mail)-1]
}

func (s *site) save(login, folder, subject, header, body string) {
	s.store.Admin("Received: from mx.y.test by server.test (Postfix) id 5;\r\n\tdate\r\n"+header+"Subject: "+subject+"\r\n\r\n"+body, "save", "-u", login, "-m", folder)
}

// want checks which messages are in a folder, of all these users.
func (s *site) want(folder, subjects string, logins ...string) {
	s.t.Helper()
	got := strings.Fields(s.store.Admin(strings.Join(logins, "\n")+"\n", "-f", "flow", "fetch", "-F", "-", "hdr.subject", "mailbox", folder))
	got = slices.DeleteFunc(got, func(word string) bool { return !strings.HasPrefix(word, "hdr.subject=") })
	if slices.Sort(got); strings.ReplaceAll(strings.Join(got, " "), "hdr.subject=", "") != subjects {
		s.t.Errorf("%s has %q, want %s", folder, got, subjects)
	}
}

// do runs Move or Undo. Output and error together must have all these texts, and "error: <nil>" stands for success.
func (s *site) do(work func(context.Context) error, texts ...string) {
	s.t.Helper()
	s.out.Reset()
	err := work(s.t.Context())
	got := fmt.Sprint(s.out.String(), "error: ", err)
	for _, text := range texts {
		if !strings.Contains(got, text) {
			s.t.Errorf("it does not say %q:\n%s", text, got)
		}
	}
}

// paste runs the printed commands in a shell that ends at the first error.
func (s *site) paste(print func(context.Context, io.Writer) error) {
	s.t.Helper()
	var script strings.Builder
	err := print(s.t.Context(), &script)
	shell := exec.Command("sh", "-e")
	shell.Env, shell.Stdin = s.store.Environ, strings.NewReader(script.String())
	if out, failed := shell.CombinedOutput(); err != nil || failed != nil || len(out) > 0 {
		s.t.Errorf("%v, %v\n%s\n%s", err, failed, out, &script)
	}
}

const success = "error: <nil>"

func TestMoveAndUndo(t *testing.T) {
	t.Parallel()
	all := []string{"ann@y.test", "bob@y.test", "cy@y.test"}
	s := newSite(t, smtptest.StartDovecotWithUsers(t, all, "namespace inbox {\ninbox = yes\nmailbox \"Spam Mail\" {\nspecial_use = \\Junk\n}\n}\n"))
	ann, bob, cy := all[0], all[1], all[2]
	s.store.Admin("", "mailbox", "create", "-u", ann, "Archive", "Spam Mail")
	s.addCopy(1, "delivered", "list@y.test", true)
	s.save(ann, inbox, "first", formatReceived(1, ";"), "")
	s.save(bob, inbox, "first", formatReceived(1, ";"), "")
	s.store.Admin("", "flags", "add", "-u", bob, `\Seen`, "mailbox", inbox)
	s.addCopy(21, "delivered", ann, true).Copy.Earlier = []string{session + ".2"}
	s.save(ann, inbox, "folded", formatReceived(2, "\r\n\t(TLS 1.3);"), "")
	s.addCopy(30, "delivered", cy, true).Copy.Arrival = session + ".3"
	s.addCopy(31, "delivered", cy, true).Copy.Arrival = session + ".3"
	s.save(cy, inbox, "released", formatReceived(3, " (TLS 1.3);"), "")
	s.addCopy(4, "delivered", ann, true)
	s.save(ann, "Spam Mail", "tagged", formatReceived(4, ";"), "")
	s.addCopy(5, "delivered", ann, true)
	s.save(ann, "Archive", "filed", formatReceived(5, ";"), "")
	s.addCopy(6, "delivered", cy, false)
	s.save(cy, inbox, "unticked", formatReceived(6, ";"), "")
	s.addCopy(7, "spooled", cy, true)
	s.save(ann, inbox, "tenth", formatReceived(10, ";"), "")
	s.save(cy, inbox, "bounce", "", formatReceived(1, ";"))
	s.save(cy, inbox, "forged", formatReceived(20, ";")+formatReceived(1, ";"), "")
	const before = "bounce first first folded forged released tenth unticked"

	s.Confirm = func(question string) error { return errors.New(question) }
	s.do(s.Move, "Move 4 messages of 3 users to Spam Mail?")
	s.want(inbox, before, all...)
	s.Confirm, s.calls = func(string) error { return nil }, 0
	s.do(s.Move, "Moved 4 messages", "already: 1\n", "read: 1, by bob@y.test\n", "Not found: 1, ", session+".5\n", success)
	if s.calls > 9 {
		t.Errorf("%d programs were run", s.calls)
	}
	s.do(s.Move, "Nothing was moved", "already: 5\n", "Not found: 1, ", success)
	s.want(inbox, "bounce forged tenth unticked", all...)
	s.want("Spam Mail", "first first folded released tagged", all...)

	s.ID, s.Unticked = session+".6", true // a second wave, which the first one's undo leaves alone
	s.do(s.Move, "Moved 1 message ", success)
	search := s.Search
	s.ID, s.Search = session+".1", func() (*copies.List, error) { return nil, errors.New("it is down") }
	s.do(s.Undo, "Moved 4 messages back", success)
	s.do(s.Undo, "Nothing was moved", success)
	s.want("Spam Mail", "tagged unticked", all...)
	if got := s.store.Admin("", "-f", "flow", "fetch", "-A", "flags", "mailbox", inbox); strings.Count(got, `\Seen`) != 1 || strings.Contains(got, "Sluice") {
		t.Errorf("the flags are not as before:\n%s", got)
	}
	s.ID = session + ".6"
	s.paste(s.PrintUndo)
	s.want(inbox, before, all...)

	s.Search, s.Unticked = search, false
	s.paste(s.PrintMove)
	s.want(inbox, "bounce tenth unticked", all...) // a script cannot tell the forged field from ours
	s.do(s.Undo, "Moved 5 messages back", success)

	s.list.Silent = []string{"pod-2"}
	s.do(s.Move, "Moved 4 messages", "pod-2 did not answer")
}

func TestUsersThatCannotBeListed(t *testing.T) {
	t.Parallel()
	all := []string{"ann@y.test", "bob@y.test"}
	s := newSite(t, smtptest.StartDovecot(t))
	s.addCopy(1, "delivered", "Ann+shop@y.test", true)
	s.save(all[0], inbox, "direct", formatReceived(1, ";"), "")
	s.addCopy(2, "delivered", "list@y.test", true)
	s.save(all[1], inbox, "member", formatReceived(2, ";"), "")
	s.do(s.Move, "Moved 1 message ", "cannot list the users")
	s.want("Junk", "direct", all...)
	s.do(s.Undo, "Moved 1 message back", "cannot list the users")

	s.Logins = append(all, "ann") // two logins of one mailbox
	s.do(s.Move, "Moved 2 messages", success)
	s.paste(s.PrintUndo)
	s.want(inbox, "direct member", all...)
}

// Maildir has letters for only 26 keywords, and one command names only batchSize ids.
func TestLargeWaveInAFullMaildir(t *testing.T) {
	t.Parallel()
	s := newSite(t, smtptest.StartDovecotWithUsers(t, []string{"ann", "broken::1:1", "nobody:::::/nonexistent"}, "mail_location = maildir:~/Maildir\n"))
	for serial := range batchSize + 1 {
		s.addCopy(serial+1, "delivered", "ann@y.test", true)
	}
	s.save("ann", inbox, "first", formatReceived(1, ";"), "")
	s.save("ann", inbox, "last", formatReceived(batchSize+1, ";"), "")
	s.store.Admin("", "flags", "add", "-u", "ann", "a b c d e f g h i j k l m n o p q r s t u v w x y z", "mailbox", inbox)
	s.do(s.Move, "Moved 2 messages", "Not found: 499", "Without an inbox: nobody.", "doveadm(broken)")
	if err := s.Move(t.Context()); err == nil || strings.Contains(err.Error(), "nobody") {
		t.Errorf("only one user has a fault: %v", err)
	}
	s.want("Junk", "first last", "ann")
	s.do(s.Undo, "Moved 2 messages back", "doveadm(broken)")
	s.want(inbox, "first last", "ann")
}
