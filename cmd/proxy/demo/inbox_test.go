package demo

import (
	"html"
	"net/http/httptest"
	"strings"
	"testing"
)

const (
	digestField = "List-Id: <digest.sluice.test>\r\n"
	bothParts   = "Subject: Hello\r\nContent-Type: multipart/alternative; boundary=b\r\n\r\n" +
		"--b\r\nContent-Type: text/plain\r\n\r\nAs <text>\r\n" +
		"--b\r\nContent-Type: text/html\r\n\r\n<html><head></head><p class=\"x\">As a page</p></html>\r\n--b--\r\n"
)

func showInbox(messages ...string) *httptest.ResponseRecorder {
	s, page := &Server{}, httptest.NewRecorder()
	for _, m := range messages {
		s.forAnn = append(s.forAnn, readDemoLetter(m))
	}
	s.ServeInbox(page, nil)
	return page
}

func TestOnlyAWholeDigestIsShownAsAPage(t *testing.T) {
	const frame = `sandbox="allow-top-navigation-by-user-activation" srcdoc="<html><head><base target="_top"></head><p class="x">As a page`
	for name, c := range map[string]struct {
		message string
		isPage  bool
	}{
		"a digest":           {digestField + bothParts, true},
		"other mail":         {bothParts, false},
		"a digest that ends": {digestField + strings.TrimSuffix(bothParts, "</html>\r\n--b--\r\n"), false},
	} {
		page := showInbox(c.message).Body.String()
		if strings.Contains(html.UnescapeString(page), frame) != c.isPage || strings.Contains(page, "As &lt;text&gt;") == c.isPage {
			t.Errorf("%s:\n%s", name, page)
		}
		if strings.Contains(page, `<p class="x">`) {
			t.Errorf("%s: its HTML is part of the inbox itself", name)
		}
	}
}
