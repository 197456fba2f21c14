package e2e

import (
	"fmt"
	"math"
	"path/filepath"
	"strings"
	"testing"
)

const cappedScam = `From: PayPal <info@office.top>
To: ann@example.org
Subject: Your attention

Dear friend,

I am the personal attorney of my late client, who died without a next of kin. He left
the sum of 12.5 million US dollars in a dormant account. I seek your consent to present
you as the next of kin and beneficiary. This transaction is 100% risk free and strictly
confidential. Send your full name and bank details so that the funds can be transferred.
`

func TestScanExplainsWhatCounts(t *testing.T) {
	brokenParts := "Content-Type: multipart/mixed; boundary=b\r\n\r\n" + strings.Repeat("--b\r\nContent-Type: text/plain\r\nContent-Type: text/html\r\n\r\nHello\r\n", 3) + "--b--\r\n"
	for _, c := range []struct{ message, rule, says string }{
		{"Message-ID: <1@office.top>\n" + cappedScam, "text.stock", "Counts 0.1 instead of 3.5. Weak signs count 13 at most"},
		{"In-Reply-To: <1@example.org>\n" + cappedScam + "-----Original Message-----\n", "text.scam", "Counts 0.0 instead of 3.8. Does not apply, as the message is a reply."},
		{"In-Reply-To: <1@example.org>\n" + cappedScam + "-----Original Message-----\n", "text.stock", "half the points, as it is a reply"},
		{scanned(brokenParts), "mime.duplicate", "The rule counts once in a message."},
	} {
		if _, out, _ := command(t, c.message, "scan", "--explain", "-"); !strings.Contains(out, c.says) {
			t.Errorf("%q is missing in\n%s", c.says, out)
		}
		scoreWith := func(setting string) (score, given float64) {
			dir := files(t, map[string]string{"c.yaml": fmt.Sprintf("%srules: {%s: {%s}}\n", baseConfig, c.rule, setting)})
			_, all, errs := results(t, c.message, "--config", filepath.Join(dir, "c.yaml"), "-")
			if len(all) != 1 {
				t.Fatal(errs)
			}
			for _, l := range all[0].Lines {
				if score += l.Counted; l.Rule == c.rule {
					given = l.Given
				}
			}
			if math.Abs(score-all[0].Score) > 1e-6 || given == 0 {
				t.Errorf("%s: score %v, but the lines are %v", c.rule, all[0].Score, all[0].Lines)
			}
			return all[0].Score, given
		}
		unset, given := scoreWith("off: false")
		same, _ := scoreWith(fmt.Sprint("score: ", given))
		if lower, _ := scoreWith(fmt.Sprint("score: ", given-0.5)); same != unset || lower > unset {
			t.Errorf("%s: %v unset, %v with its default, %v with less", c.rule, unset, same, lower)
		}
	}
}
