package pastedlink

import (
	"strings"
	"testing"

	"sluice/policy/banlist"
)

// Each link may ban the lure, or itself, but neither the bank nor the service that it passes through.
func TestDecoysAreNotBanned(t *testing.T) {
	for link := range strings.FieldsSeq(`
		lure.com/L0/https://bank.com/login
		lure.com/CL0/https:%2F%2Fbank.com/1/a
		lure.com/v3/__https://bank.com__;!!a$
		bank.com@lure.com/ bank.com%2F@lure.com/ bank.com／@lure.com/ www.google.com@lure.com/url?q=https://bank.com
		google.com.lure.com/url?q=https://bank.com google.de.lure.com/amp/s/bank.com luregoogle.de/amp/s/bank.com
		google.lure.com/url?q=bank.com lure.s3.amazonaws.com/L0/https://bank.com
		www.google.com/url?u=bank.com&q=https://lure.com
		www.google.de/url?url=bank.com&q=https://lure.com
		www.google.com/url?x=https://bank.com&q=%68ttps://lure.com
		www.google.com/url?q=https://bank.com&%71=lure.com
		www.google.com/url?q=%68ttps://lure.com&q=%68ttps://lure.com
		www.google.com/url?a#&q=https://bank.com
		www.google.com/url?q=ann@school.test
		www.google.com/amp/s/bank.com/../lure.com
		sites.google.com/amp/s/bank.com/%2e%2E/.%2e/%2e./view/lure
		eur01.safelinks.protection.outlook.com/?q=bank.com&url=https%3A%2F%2Flure.com
		protect-eu.mimecast.com/s/abc?domain=bank.com
		www.trendmicro.com/search?url=https://bank.com
		urldefense.com/v3/__https://lure.com__;!!a$@bank.com/__;
		protect.checkpoint.com/v2/___https://lure.com___.a@bank.com/___.a
		x.r.awstrack.me/L0/https:%2F%2Flure.com/1/a?https://bank.com
		bank-com.translate.goog/?_x_tr_hp=lure`) {
		for _, line := range []string{"https://" + link, safeLink("https://" + link)} {
			got, _, err := ReadEntry(banlist.Link, line)
			host, isPage := banlist.HostOfPage(got)
			if err != nil || host == "bank.com" || strings.HasSuffix(got, "/url") || !isPage && !strings.Contains(host, "lure") && !strings.HasSuffix(host, ".goog") {
				t.Errorf("%s: %q, %v", line, got, err)
			}
		}
	}
}

func TestPastedLinksAndThoseOfFiles(t *testing.T) {
	const bucket = "storage.googleapis.com/pay/index.html"
	for _, c := range []struct{ line, pasted, inFile string }{
		{"https://lure.test/L0/https://bank.test/", "lure.test", "bank.test"},
		{"https://www.google.co.uk/amp/s/lure.test/a", "lure.test", "www.google.co.uk"},
		{"https://google.de/url?q=&url=https://lure.test/a", "lure.test", "google.de"},
		{"https://url.avanan.click/v2/r01/___https:/lure.test/a___.b", "lure.test", "page:url.avanan.click/v2/r01/___https:/lure.test/a___.b"},
		{"https://linkprotect.cudasvc.com/url?a=https%3a%2f%2flure.test%2f&c=E,1", "lure.test", "lure.test"},
		{"https://secure-web.cisco.com/1abc/https%3A%2F%2Flure.test%2Fa", "lure.test", "lure.test"},
		{safeLink("https://" + bucket + "?n=1&to=ann@y.test"), "page:" + bucket, "page:" + bucket + "?n=1&to=ann@y.test"},
		{"page:https://bit.ly/a?to=ann%40y.test", "page:bit.ly/a", "page:bit.ly/a?to=ann@y.test"},
		// A stored entry that a program sends back.
		{"page:bit.ly/a?to=ann@y.test", "page:bit.ly/a?to=ann@y.test", "page:bit.ly/a?to=ann@y.test"},
		{"page:https://youtube.com/watch?v=1&a@b", "page:youtube.com/watch?v=1&a@b", "page:youtube.com/watch?v=1&a@b"},
	} {
		pasted, _, _ := ReadEntry(banlist.Link, c.line)
		if inFile, _, _ := ReadFileEntry(banlist.Link, c.line); pasted != c.pasted || inFile != c.inFile {
			t.Errorf("%+v: pasted %q, in a file %q", c, pasted, inFile)
		}
	}
}
