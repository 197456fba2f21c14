package testmail

import (
	"bytes"
	"io"
	"mime/multipart"
	"testing"
)

func TestBulkMailIsBuiltLikeRealMail(t *testing.T) {
	for _, kind := range []string{"newsletter", "receipt"} {
		for _, size := range []int{2e3, 50e3, 1e6} {
			if got := len(BulkMessage(kind, size, 1)); got < size*85/100 || got > size*115/100 {
				t.Errorf("%s of %d octets has %d", kind, size, got)
			}
		}
		message := BulkMessage(kind, 50e3, 1)
		if !bytes.Equal(message, BulkMessage(kind, 50e3, 1)) || bytes.Equal(message, BulkMessage(kind, 50e3, 2)) {
			t.Errorf("%s: the number alone must decide", kind)
		}
		_, body := SplitMessage(message)
		parts := multipart.NewReader(bytes.NewReader(body), "alt-1")
		var html []byte
		for range 2 {
			part, err := parts.NextPart()
			if err != nil {
				t.Fatal(err)
			}
			if html, err = io.ReadAll(part); err != nil {
				t.Fatal(err)
			}
		}
		for what, least := range map[string]int{"<": 400, "<table": 20, "style=\"": 70, "@media": 5, "href=\"https://click.": 8} {
			if n := bytes.Count(html, []byte(what)); n < least {
				t.Errorf("%s has %d times %s, want at least %d", kind, n, what, least)
			}
		}
	}
}
