package fuzzy

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"sluice/fingerprint"
	"sluice/policy"
)

const (
	apology = "Leider konnte Ihre Nachricht einem oder mehreren Empfaengern nicht zugestellt werden. Dieser Fehler ist dauerhaft, und der Server " +
		"versucht es nicht noch einmal. Bitte pruefen Sie die Adresse und wenden Sie sich sonst an Ihren Administrator.\r\n"
	help      = "Hilfe: https://help.provider.test/bounces\r\n"
	signature = "Ann Lee, School of Arts and Crafts. This message is meant only for those to whom it is addressed. If it has reached you by mistake, " +
		"please tell us so, and remove it with all its attachments without reading it or passing it on to anybody else.\r\n"
)

// bounceForms return the nth bounce of a message, as different servers write it.
var bounceForms = map[string]func(n int, returned string) string{
	"a report": func(n int, returned string) string {
		return reportOf(n, "no-reply@x.test", apology+help, "message/rfc822", returned)
	},
	"a report with the header alone": func(n int, returned string) string {
		header, _, _ := strings.Cut(returned, "\r\n\r\n")
		return reportOf(n, "MAILER-DAEMON", apology+help, "text/rfc822-headers", header)
	},
	"an attached message": func(n int, returned string) string {
		return strings.Replace(reportOf(n, "postmaster@x.test", apology+help, "message/rfc822", returned), "multipart/report", "multipart/mixed", 1)
	},
	"the message in its text": func(n int, returned string) string {
		return fmt.Sprintf("From: Server <mail@x.test>\r\nX-Failed-Recipients: a@x.test\r\nMessage-ID: <%d@x.test>\r\n\r\n%s%s\r\n%s", n, apology, help, returned)
	},
	"words alone": func(n int, _ string) string {
		return fmt.Sprintf("From: MAILER-DAEMON (Mail System)\r\nMessage-ID: <%d@x.test>\r\n\r\n%s", n, apology)
	},
}

func reportOf(n int, from, words, kind, returned string) string {
	return fmt.Sprintf("From: %s\r\nMessage-ID: <%d@x.test>\r\nContent-Type: multipart/report; boundary=b\r\n\r\n--b\r\n\r\n%s\r\n--b\r\n"+
		"Content-Type: %s\r\n\r\n%s\r\n--b--\r\n", from, n, words, kind, returned)
}

func original(text string) string {
	return "Received: by y.test\r\nFrom: ann@y.test\r\nSubject: Our order\r\n\r\n" + text + "\r\n"
}

func TestBouncesOfDifferentMessagesAreNoCopies(t *testing.T) {
	for name, form := range bounceForms {
		for _, texts := range [][2]string{{"Forty chairs, please. " + signature, "Two tables, please. " + signature}, {"See the file.", "See the file."}} {
			c := newChain(t)
			first := form(1, original(texts[0]))
			c.report(first, fingerprint.Refuse, fingerprint.Facts{Operator: true})
			for other, form := range bounceForms {
				if got := c.send("", form(2, original(texts[1])), 7); got != nil {
					t.Errorf("%s, and then %s: %v", name, other, got)
				}
			}
			if got := c.send("", original(texts[0]), 7); got != nil {
				t.Errorf("%s, and then the returned message itself: %v", name, got)
			}
			// A reported file has other line ends, and comes in one piece.
			if got := c.send("", strings.ReplaceAll(first, "\r\n", "\n"), 7); !slices.Equal(got, []string{"campaign"}) {
				t.Errorf("%s, and then the same: %v", name, got)
			}
		}
	}
}

func TestSpamInBouncesIsACopy(t *testing.T) {
	phishing := func(n int) string {
		return fmt.Sprintf("From: postmaster@x.test\r\nMessage-ID: <%d@x.test>\r\n\r\n%s http://www.bad.test/%d\r\n", n, text, n)
	}
	for name, pair := range map[string][2]string{
		"backscatter of one spam":  {bounceForms["a report"](1, original(text)), reportOf(2, "MAILER-DAEMON@z.test", "No such user.", "message/rfc822", original(text))},
		"spam that poses as one":   {plain(text), reportOf(2, "MAILER-DAEMON@z.test", text, "message/rfc822", original(signature))},
		"phishing that claims one": {phishing(1), phishing(2)},
		"with a word of a header":  {phishing(1) + "Received: 3 messages\r\n", phishing(2) + "Received: 3 messages\r\n"},
		"a file with a sender":     {"Return-Path: <a@x.test>\r\n" + bounceForms["words alone"](1, ""), bounceForms["words alone"](2, "")},
	} {
		c := newChain(t)
		c.report(pair[0], fingerprint.Refuse, fingerprint.Facts{Operator: true})
		if got := c.send("", pair[1], 7); !slices.Equal(got, []string{"campaign"}) {
			t.Errorf("%s: %v", name, got)
		}
	}
}

// One user's report of a text must not turn the points of a campaign that counts for all into leeway.
func TestLocalCampaignHidesNoOther(t *testing.T) {
	const local, common = 1, 2
	s := &scanner{module: &Module{IsLocal: func(id fingerprint.ID) bool { return id == local }}}
	for want, others := range map[float64][]fingerprint.Match{
		5:   nil,
		0:   {{ID: common, State: fingerprint.Score, Kind: fingerprint.Campaign}},
		2.5: {{ID: common, State: fingerprint.Score, Kind: fingerprint.Campaign, Passage: true}},
	} {
		s.matches = append([]fingerprint.Match{{ID: local, State: fingerprint.Score, Kind: fingerprint.Campaign}}, others...)
		got := 0.0
		s.publishMatches("", "", func(f policy.Finding) { got += f.Leeway })
		if got != want {
			t.Errorf("beside %+v: the leeway is %v, want %v", others, got, want)
		}
	}
}
