package setup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

var recordLines = regexp.MustCompile(`\nPublish these.*\n(    .*\n)+`)

func TestApplyFitsAScreenAndEndsWithTheLink(t *testing.T) {
	link := "https://mx.y.test:8443/login/" + strings.Repeat("k", 120)
	for name, prepare := range map[string]func(*fakeHost, *Answers){
		"nothing stored": func(*fakeHost, *Answers) {},
		"recommended":    func(_ *fakeHost, a *Answers) { a.Store, a.DNSLists, a.MoreLists, a.ACME = storeMail, yes, yes, yes },
		"pinned": func(h *fakeHost, a *Answers) {
			a.Server = h.startFar(&smtptest.Server{TLS: smtptest.TheCA().ServerConfig("far.y.test")})
		},
		"Postfix": func(h *fakeHost, a *Answers) {
			if _, err := fmt.Sscanf(h.server, "127.0.0.1:%d", &h.PostfixPort); err != nil {
				h.t.Fatal(err)
			}
			h.installPostfix(h.server + " inet n - y - - smtpd -o " + trustSluice + "\n")
			h.taken, a.Server, a.Store = nil, "", storeMail
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHost(t)
			a := h.answers()
			h.outputs[thisProgram+" console"] = link
			prepare(h, &a)
			plan := h.mustSetup(a, false, "")
			if name == "nothing stored" && os.Remove(h.path(answersFile)) != nil { // as in a script, which is asked
				t.Fatal("no answers")
			}
			out := h.mustSetup(a, true, "")
			t.Log(out)
			rows := 0
			for line := range strings.Lines(recordLines.ReplaceAllString(out, "")) {
				rows += max((len(line)-1+79)/80, 1)
			}
			if _, steps, _ := strings.Cut(out, "Three things to do next:"); rows > 23 || !regexp.MustCompile(`(?s)^\n1\. .*\n2\. .*\n3\. .*`+link+`\n$`).MatchString(steps) {
				t.Errorf("%d lines", rows)
			}
			notes := regexp.MustCompile(`(?m)^(Note:|-) .*`).FindAllString(plan, -1)
			wantWords(t, h.readReport(), notes...)
			if left := len(notes) - 1 - strings.Count(out, "Note: "); left > 0 { // the first line tells of shadow mode
				wantWords(t, out, fmt.Sprintf("further notes (%d)", left))
			}
		})
	}
}

func TestReportIsPrintedIfItCannotBeWritten(t *testing.T) {
	h := newHost(t)
	h.write(reportFile+"/in-the-way", "")
	wantWords(t, h.mustSetup(h.answers(), true, ""), "cannot be written", "The way back", "time zone", "Three things")
}

func TestStepsFollowAnInterruptedLearning(t *testing.T) {
	h := newHost(t)
	a := h.answers()
	if a.Learn = h.path("/mail"); os.Mkdir(a.Learn, 0o755) != nil {
		t.Fatal("mkdir")
	}
	p, err := NewPlan(t.Context(), &h.Host, a, true, strings.NewReader(""), io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	ctx, interrupt := context.WithCancel(t.Context())
	p.Learn = func(ctx context.Context, folders []string, out io.Writer) error {
		fmt.Fprintln(out, "half of", folders[0])
		interrupt()
		return ctx.Err()
	}
	err = p.Apply(ctx, &out)
	wantWords(t, h.readReport(), "half of "+a.Learn)
	_, after, _ := strings.Cut(out.String(), "Learning from "+a.Learn)
	if wantWords(t, after, "Three things"); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

func TestChangesStandAboveEveryMove(t *testing.T) {
	h := newHost(t)
	a := Answers{Domains: []string{"y.test"}, Store: storeNothing}
	check := func(apply, isNew bool) {
		t.Helper()
		h.installPostfix("")
		above, _, hasMove := strings.Cut(fmt.Sprint(h.setup(a, apply, "")), "postconf -Me")
		if wantWords(t, above, "What will change for mail:", "- Programs"); !hasMove || strings.Contains(above, "starts in shadow mode") != isNew {
			t.Error(above)
		}
	}
	check(true, true)
	h.movePostfix(h.server)
	h.mustSetup(a, true, "")
	check(true, false) // a mail stack has restored its files
	check(false, false)
}
