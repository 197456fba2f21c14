//go:build integration

package correspondents

import (
	"strings"
	"testing"

	"sluice/test/smtptest"
)

func TestBouncesOfRealServers(t *testing.T) {
	smtptest.Long(t)
	for name, start := range map[string]func(t *testing.T, next string) (addr string, bounces func() []string){
		"Postfix": startPostfix,
		"Exim": func(t *testing.T, next string) (string, func() []string) {
			e := smtptest.StartExim(t, smtptest.EximOptions{Relay: next})
			return e.Addr, func() (all []string) {
				for _, stored := range e.Delivered() {
					all = append(all, strings.ReplaceAll(string(stored), "\n", "\r\n"))
				}
				return all
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			next := &smtptest.Server{Hook: func(c smtptest.Command) (a smtptest.Answer) {
				if strings.Contains(c.Line, "TO:<"+pat) {
					a.Reply = "550 5.1.1 no such user"
				}
				return a
			}}
			if err := next.Start(); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(next.Close)
			addr, bounces := start(t, next.Addr())
			c := smtptest.Dial(t, addr)
			c.Hello()
			for _, fields := range []string{string(w.Stamp(pathOf(ann))) + "Subject: genuine\r\n", "Subject: forged\r\n"} {
				for _, lines := range []int{1, 5000} { // of a large message, only a part comes back
					c.Envelope(ann, pat)
					c.Data(fields + "From: " + ann + "\r\n\r\n" + strings.Repeat("The committee met again, and agreed.\r\n", lines))
				}
			}
			c.Quit()
			var all []string
			smtptest.Await(t, smtptest.Patience, "four bounces", func() bool {
				all = bounces()
				for _, m := range next.Messages() {
					all = append(all, string(m.Content))
				}
				return len(all) == 4
			})
			for _, bounce := range all {
				if forged := strings.Contains(bounce, "Subject: forged"); w.marks(ann, bounce) != forged {
					t.Errorf("marked %t:\n%.3000s", !forged, bounce)
				}
			}
		})
	}
}

// startPostfix starts one that sends its bounces on to next.
func startPostfix(t *testing.T, next string) (string, func() []string) {
	return smtptest.StartPostfix(t, smtptest.PostfixOptions{Relay: next}).Addr, func() []string { return nil }
}
