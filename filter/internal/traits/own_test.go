package traits_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

// listRules returns the rules that a page with these anchors breaks, besides being HTML alone.
func listRules(t *testing.T, header string, urls ...string) string {
	message := header + "To: bob@y.test\nSubject: Notice\nContent-Type: text/html\n\n<p>" + strings.Repeat("Something has happened. ", 6)
	for _, url := range urls {
		message += fmt.Sprintf(`<a href="%s">View</a>`, url)
	}
	points := score(t, message+"\n", []string{})
	maps.DeleteFunc(points, func(rule string, p float64) bool { return p == 0 || rule == "headers.html_only" })
	return strings.Join(slices.Sorted(maps.Keys(points)), " ")
}

func TestLinksToTheReadersOwnHosts(t *testing.T) {
	const from = "From: alerts@x.test\n"
	for _, url := range []string{
		"http://mon1:9093/", "http://10.0.0.5:9093/", "http://192.168.1.9/", "http://100.100.1.2/", "http://[fd00::5]:3000/", "http://localhost:8080/",
		"http://nas.local/", "http://grafana.monitoring.svc.cluster.local/", "http://ups.home.arpa/", "http://wiki.corp.internal/", "http://printer.lan/",
		"http://www.y.test/contact?to=bob@y.test", `\\files\scans\a.pdf`,
	} {
		if got := listRules(t, from, url); got != "" {
			t.Errorf("%s: %s", url, got)
		}
		if got := listRules(t, from, url, "http://elsewhere.test/"); got != "links.lone links.plain" {
			t.Errorf("%s beside a stranger's link: %q", url, got)
		}
	}
	for _, url := range []string{"http://203.0.113.9/", "http://172.32.0.1/", "http://y.test.elsewhere.test/", "http://local.test/", "http://[2001:db8::1]/"} {
		if got := listRules(t, from, url); !strings.Contains(got, "links.lone") {
			t.Errorf("%s: %q", url, got)
		}
	}
}

func TestForwarderNamesTheAuthor(t *testing.T) {
	const forwarded = "From: \"PayPal at service@paypal.com\" <me@forwarder.test>\n"
	const replies, home = "Reply-To: service@paypal.com\n", "https://www.paypal.com/activity"
	for name, c := range map[string]struct {
		header string
		urls   []string
		want   string
	}{
		"all leads to the author": {forwarded + replies, []string{home, "https://paypal.com/help"}, ""},
		"a firm that is no brand": {"From: \"Shop (shop@firm.test)\" <me@forwarder.test>\nReply-To: shop@firm.test\n", []string{"https://firm.test/"}, ""},
		"one link leads away":     {forwarded + replies, []string{home, "https://elsewhere.test/"}, "headers.from_address headers.from_brand links.borrowed_name links.elsewhere"},
		"or to the forwarder":     {forwarded + replies, []string{home, "https://forwarder.test/"}, "headers.from_address headers.from_brand"},
		"no link":                 {forwarded + replies, nil, "headers.from_address headers.from_brand"},
		"replies go elsewhere":    {forwarded + "Reply-To: a@elsewhere.test\n", []string{home}, "headers.from_address headers.from_brand links.lone"},
		"the domain is no brand's": {"From: \"PayPal at a@elsewhere.test\" <me@forwarder.test>\nReply-To: a@elsewhere.test\n", []string{"https://elsewhere.test/"},
			"headers.from_address headers.from_brand links.borrowed_name links.lone"},
	} {
		if got := strings.TrimSpace(strings.ReplaceAll(listRules(t, c.header, c.urls...), "headers.reply_only", "")); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
