package setup

import (
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/mail/wire"
	"sluice/test/released"
)

func TestReleasedAnswersAreRecalled(t *testing.T) {
	a := readAnswers(released.Third.Path(t, "setup.yaml"))
	if a == nil || a.Check() != nil || !slices.Equal(a.Domains, []string{"y.test"}) || a.Operator != "it@y.test" || a.Store != storeMail || a.LinkLists != yes || a.ACME != no {
		t.Errorf("got %+v", a)
	}
}

// Only the answers of a plan that is not applied yet have the one about Dovecot.
func TestReleasedAnswersOnListsAndDovecotAreRecalled(t *testing.T) {
	for sample, dovecot := range map[string]string{"setup.yaml": "", "setup-proposed": yes} {
		if a := readAnswers(released.Fifth.Path(t, sample)); a == nil || a.Check() != nil || a.MoreLists != yes || a.Subjects != yes || a.Dovecot != dovecot {
			t.Errorf("%s: got %+v", sample, a)
		}
	}
}

func TestReleasedIdentityAndRelayTriesAreRecalled(t *testing.T) {
	if a := readAnswers(released.Sixth.Path(t, "setup.yaml")); a == nil || a.Check() != nil || a.Identity != xclient {
		t.Errorf("got %+v", a)
	}
	folder := t.TempDir()
	if err := os.CopyFS(folder, os.DirFS(released.Sixth.Path(t, "tries"))); err != nil {
		t.Fatal(err)
	}
	if mark, err := markTry("mail.y.test:25", relayTries, time.Date(2026, 12, 31, 12, 0, 0, 0, time.UTC), folder); err == nil {
		t.Errorf("the week has a third try: %s", mark)
	}
}

// The plans for a host that is set up have no domains.
func TestReleasedPlansOfChangesAreRecalled(t *testing.T) {
	for sample, want := range map[string]*Answers{
		"setup-model":    {LLMURL: "http://127.0.0.1:9/v1", LLMModel: "small:4b", LLMSend: "header", LLMRead: "regulars"},
		"setup-addition": {MoreLists: yes},
	} {
		if a := readAnswers(released.Seventh.Path(t, sample)); !reflect.DeepEqual(a, want) || a.Check() != nil {
			t.Errorf("%s: got %+v, want %+v", sample, a, want)
		}
	}
}

func TestReleasedAnswersOnAStoreAreRecalled(t *testing.T) {
	if a := readAnswers(released.Eighth.Path(t, "setup.yaml")); a == nil || a.Check() != nil || a.Store != storeMail || a.Operator != "it@y.test" {
		t.Errorf("the configuration has %+v", a)
	}
	if a := readAnswers(released.Eighth.Path(t, "setup-store")); !reflect.DeepEqual(a, &Answers{Store: storeMail}) {
		t.Errorf("the plan has %+v", a)
	}
}

// The first setup only supplies the keys that the release's file names.
func TestReleasedConfigurationLoadsAndStays(t *testing.T) {
	h := newHost(t)
	a := h.answers()
	a.Store = storeMail
	h.mustSetup(a, true, "")
	h.write(ConfigFile, strings.NewReplacer("/etc/", h.Root+"/etc/", "/var/", h.Root+"/var/").Replace(released.Eighth.Read(t, "setup.yaml")))
	if l := h.load(); l.Quarantine != "vault" || len(l.Stores) != 1 {
		t.Errorf("got the quarantine %q and %d stores", l.Quarantine, len(l.Stores))
	}
	before := h.snapshot()
	wantWords(t, h.mustSetup(Answers{}, false, ""), "This host is set up")
	h.wantUnchanged(before)
}

func TestReleasedRefusalIsFound(t *testing.T) {
	folder := t.TempDir() // only the user's own files count, so the sample is copied
	if err := os.CopyFS(folder, os.DirFS(released.Ninth.Path(t, "tries"))); err != nil {
		t.Fatal(err)
	}
	t.Setenv("TMPDIR", folder)
	to, err := wire.ParsePath("postmaster@school.test")
	if got := findRefusal("127.0.0.1:25902", to); err != nil || got != "554 5.7.1 Client host rejected" {
		t.Errorf("got %q, %v", got, err)
	}
}
