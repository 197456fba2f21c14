package correspondents

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sluice/filter"
	"sluice/policy"
	"sluice/test/released"
)

const refers = "In-Reply-To: <1@x.test>\r\n"

func TestAnswers(t *testing.T) {
	w := newWorld(t)
	w.write("Office@x.test", "", filter.Outcome{}, "Pat+shop@partner.test", "gone@partner.test", "jo@gmail.com", "li@bücher.test")
	for _, c := range []struct{ author, proven, to, fields, want string }{
		{pat, "partner.test", ann, "", "known"},
		{pat, "partner.test", "ann+news@x.test", refers, "known answer"},
		{"bob@sales.partner.test", "partner.test", ann, refers, "answer"},
		{"bob@partner.test", "partner.test", ann, "References: <a@b> <c@d> <e@f> <g@h> <i@j>\r\n <1@x\r\n .test> <k@l>\r\n", "answer"},
		{"bob@partner.test", "partner.test", ann, "References: <1@x.test>" + strings.Repeat(" <a@b>", 50) + "\r\n", "answer"},
		{"bob@partner.test", "partner.test", ann, "In-Reply-To: <2@x.test>\r\nReferences: <> > <1@x.test\r\n", ""},
		{"gone@partner.test", "partner.test", ann, "", ""},
		{"li@xn--bcher-kva.test", "xn--bcher-kva.test", ann, "", "known"},
		// Forgers, and others who have seen the Message-ID.
		{pat, "", ann, refers, ""},
		{pat, "other.test", ann, refers, ""},
		{"x@other.test", "other.test", ann, refers, ""},
		// At a shared provider the neighbours are strangers.
		{"jo@gmail.com", "gmail.com", ann, refers, "known answer"},
		{"joe@gmail.com", "gmail.com", ann, refers, ""},
		{pat, "partner.test", bea, refers, ""},
		{pat, "partner.test", fred, refers, ""},
	} {
		got, early, late := w.receive(c.author, c.proven, c.to, "From: "+c.author+"\r\n"+c.fields+"\r\nYes.\r\n")
		if got != c.want || early != strings.Contains(c.want, "known") || late != (c.want != "") {
			t.Errorf("%+v: %q, not greylisted at RCPT %t, at the end %t", c, got, early, late)
		}
	}
	// A correspondent's reverse-path does not speak for another From.
	if got, _, late := w.receive(pat, "partner.test", ann, "From: boss@bank.test\r\n\r\n"); got != "" || late {
		t.Errorf("another From: %q, %t", got, late)
	}
	for name, want := range map[string]bool{"partner.test": true, "jo@gmail.com": true, "gmail.com": false, "joe@gmail.com": false} {
		if w.Known.Is("school", name) != want || w.Known.Is("firm", name) || w.Known.Is("", name) {
			t.Errorf("%s is not known to the school alone, or should not be", name)
		}
	}
	w.Known.Stopped("jo@gmail.com")
	released.DoubtSender(w.Known.Memory, "school", "partner.test")
	w.write(ann, "", filter.Outcome{}, pat, "jo@gmail.com")
	got, early, late := w.receive(pat, "partner.test", ann, "From: "+pat+"\r\n"+refers+"\r\n")
	if got != "" || early || late || w.Known.Is("school", "partner.test") || w.Known.Is("school", "jo@gmail.com") {
		t.Errorf("an answer outweighs a report or stopped mail: %q, %t, %t", got, early, late)
	}
}

func TestWhatTeaches(t *testing.T) {
	circular := []string{pat}
	for i := range mostPersonal {
		circular = append(circular, fmt.Sprint(i, "@parents.test"))
	}
	for _, c := range []struct {
		from, fields    string
		o               filter.Outcome
		to              []string
		mailbox, tenant bool
	}{
		{from: ann, fields: "Auto-Submitted: No (a person)\r\n", mailbox: true, tenant: true},
		{from: "prvs=1234abcd=ann@x.test", fields: "From: Ann <ann@x.test>\r\n", mailbox: true, tenant: true},
		{from: ann, to: circular, mailbox: true},
		{from: ann, o: filter.Outcome{Score: doubtful}, mailbox: true},
		{from: ann, o: filter.Outcome{Shadow: policy.Reject}},
		{from: ""},
		{from: "ann@foreign.test", fields: "From: ann@x.test\r\n"},
		{from: ann, fields: "From: spammer@partner.test\r\n"}, // forwarded
		{from: ann, fields: "Auto-Submitted: auto-replied\r\n"},
		{from: ann, fields: "Precedence: bulk\r\n"},
		{from: ann, fields: "Content-Type: multipart/report; report-type=disposition-notification; boundary=x\r\n"},
	} {
		w := newWorld(t)
		if c.to == nil {
			c.to = []string{pat}
		}
		w.write(c.from, c.fields, c.o, c.to...)
		got, _, _ := w.receive(pat, "partner.test", ann, "From: "+pat+"\r\n\r\n")
		if known := w.Known.Is("school", "partner.test"); (got == "known") != c.mailbox || known != c.tenant {
			t.Errorf("%+v: %q, known to the tenant %t", c, got, known)
		}
	}
}

func TestStolenAccountMakesFewKnown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		count := func(from string, first, n int) (known int) {
			for i := first; i < first+n; i++ {
				w.write(strings.ReplaceAll(from, "N", fmt.Sprint(i)), "", filter.Outcome{}, fmt.Sprintf("a@d%d.test", i), fmt.Sprintf("b@d%d.test", i))
				if w.Known.Is("school", fmt.Sprintf("d%d.test", i)) {
					known++
				}
			}
			return known
		}
		if a, b := count(ann, 0, 200), count(bea, 200, 1); a != mostOfMailbox || b != 1 {
			t.Errorf("%d by the stolen account, %d by a colleague", a, b)
		}
		time.Sleep(24 * time.Hour)
		if n := count(ann, 300, 1) + count("userN@x.test", 400, mostOfTenant+10); n != mostOfTenant {
			t.Errorf("%d on the next day, by made-up senders", n)
		}
	})
}
