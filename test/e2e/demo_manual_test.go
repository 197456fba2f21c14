package e2e

import (
	"io"
	"net/http"
	"net/http/cookiejar"
	"regexp"
	"strings"
	"testing"
	"time"

	"sluice/test/smtptest"
)

func TestDemoCarriesTheManual(t *testing.T) {
	smtptest.Long(t)
	p := start(t, nil, "demo", "--listen", "127.0.0.1:0")
	link := ""
	for link == "" {
		select {
		case line := <-p.other:
			link = regexp.MustCompile(`http://\S+/login/\S+`).FindString(line)
		case <-time.After(patience):
			t.Fatal("the demo prints no link")
		}
	}
	jar, _ := cookiejar.New(nil) // it cannot fail
	browser := http.Client{Jar: jar}
	console, _, _ := strings.Cut(link, "/login/")
	urls := []string{link}
	for path := range strings.FieldsSeq("tutorial pictures/status.png README UPGRADING CHANGELOG SECURITY bench/README") {
		urls = append(urls, console+"/manual/"+path)
	}
	for _, url := range urls {
		answer, err := browser.Get(url)
		if err != nil {
			t.Fatal(err)
		}
		_, err = io.Copy(io.Discard, answer.Body)
		answer.Body.Close()
		if err != nil || answer.StatusCode != http.StatusOK || answer.Request.URL.Path == "/login" {
			t.Errorf("%s: %s at %s, %v", url, answer.Status, answer.Request.URL, err)
		}
	}
}
