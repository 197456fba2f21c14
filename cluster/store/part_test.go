package store

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// TestPartsFromOddServers has a server that ignores ranges, start-after and max-keys, and lists the words of the prefix.
func TestPartsFromOddServers(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Last-Modified", "Mon, 02 Jan 2006 15:04:05 GMT")
		prefix := r.URL.Query().Get("prefix")
		if prefix == "" {
			io.WriteString(w, "all of it")
			return
		}
		io.WriteString(w, "<ListBucketResult>")
		for word := range strings.SplitSeq(prefix, "-") {
			fmt.Fprintf(w, "<Contents><Key>%s.%s</Key></Contents>", prefix, word)
		}
		io.WriteString(w, "</ListBucketResult>")
	}))
	defer server.Close()
	opened, err := Open(Config{URL: server.URL, Bucket: "mail", Region: "eu-1", AccessKey: "key", SecretKey: "secret"})
	if err != nil {
		t.Fatal(err)
	}
	defer opened.(*bucket).transport.CloseIdleConnections()
	// The second has no optional method.
	for _, s := range []Store{opened, struct{ Store }{opened}} {
		if got, err := GetFirst(t.Context(), s, "x", 3); string(got) != "all" || err != nil {
			t.Errorf("the object begins with %q, %v", got, err)
		}
		if got, err := ListPage(t.Context(), s, "a-b-c-d", "a-b-c-d.a", 2); fmt.Sprint(got, err) != "[a-b-c-d.b a-b-c-d.c] <nil>" {
			t.Errorf("the page is %v, %v", got, err)
		}
	}
	for prefix, want := range map[string]error{"b-a-c": errUnordered, "a-a-b": errNoS3} {
		if got, err := ListPage(t.Context(), opened, prefix, "", 2); err != want {
			t.Errorf("%s: the page is %v, %v; want %v", prefix, got, err, want)
		}
	}
}
