package setup

import (
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"sluice/mail/wire"
	"sluice/test/smtptest"
)

func TestRefusalStandsUntilTheServerAnswersOtherwise(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	var isRepaired atomic.Bool
	s := &smtptest.Server{Hook: func(c smtptest.Command) (a smtptest.Answer) {
		switch {
		case strings.Contains(c.Line, "postmaster@y.test"): // uses up tries too
			a.Reply = "550 No such user"
		case strings.Contains(c.Line, "postmaster@z.test") && !isRepaired.Load():
			a.Reply = wrongConnector
		}
		return a
	}}
	(&fakeHost{t: t}).startServer(s)
	var got []RecipientProblem
	for run := range 5 {
		if got, _ = checkRecipients(t, s.Addr(), ""); len(got) != 1 || got[0].Works || !strings.Contains(got[0].Problem, wrongConnector) {
			t.Fatalf("run %d: %v", run, got)
		}
	}
	isRepaired.Store(true)
	_, mark, _ := strings.Cut(got[0].Problem, "remove ")
	if err := os.Remove(mark); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if got, _ = checkRecipients(t, s.Addr(), ""); len(got) > 0 && !got[0].Works {
			t.Errorf("after the repair: %v", got)
		}
	}
}

func TestRefusalOfAnotherUserDoesNotCount(t *testing.T) {
	folder, to := t.TempDir(), wire.PathOf("postmaster", "y.test")
	t.Setenv("TMPDIR", folder)
	noteReply(folder, "mail.y.test:25", to, wire.Reply{Code: 554, Text: "Access denied"})
	if findRefusal("mail.y.test:25", to) == "" {
		t.Fatal("one's own does not count")
	}
	if err := os.Chown(nameRefusal(folder, "mail.y.test:25", to), os.Geteuid()+1, -1); err != nil {
		t.Skip("only root can give a file away")
	}
	if got := findRefusal("mail.y.test:25", to); got != "" {
		t.Error(got)
	}
}
