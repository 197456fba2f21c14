package llmtest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
)

// A Request is what a Scripted server has got.
type Request struct {
	*http.Request
	Fields  map[string]json.RawMessage
	Excerpt string // the content of the last turn
}

// A Script answers one request.
type Script func(w http.ResponseWriter, r Request)

// Say returns the script of a model that always answers with content.
func Say(content string) Script {
	return func(w http.ResponseWriter, _ Request) {
		text, _ := json.Marshal(content)
		fmt.Fprintf(w, `{"choices":[{"finish_reason":"stop","message":{"role":"assistant","content":%s}}],`+
			`"usage":{"prompt_tokens":400,"completion_tokens":5}}`, text)
	}
}

// Fail returns the script of a server that always answers with a status and a body.
func Fail(status int, body string) Script {
	return func(w http.ResponseWriter, _ Request) {
		w.WriteHeader(status)
		fmt.Fprint(w, body)
	}
}

// A Scripted is a server of chat completions that does what a test says. It is an http.Handler.
type Scripted struct {
	URL string // for llm.url; set by Start

	mu       sync.Mutex // guards the rest
	script   Script
	excerpts []string
}

// Start starts a server on loopback, which ends with the test.
func Start(t testing.TB, script Script) *Scripted {
	s := &Scripted{script: script}
	server := httptest.NewServer(s)
	t.Cleanup(func() {
		server.CloseClientConnections() // a script may wait for that
		server.Close()
	})
	s.URL = server.URL + "/v1"
	return s
}

// Follow replaces the script.
func (s *Scripted) Follow(script Script) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.script = script
}

// Excerpts returns those of all requests so far.
func (s *Scripted) Excerpts() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.excerpts)
}

func (s *Scripted) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	got := Request{Request: r}
	var turns []struct{ Content string }
	if r.URL.Path != "/v1/chat/completions" || json.NewDecoder(r.Body).Decode(&got.Fields) != nil ||
		json.Unmarshal(got.Fields["messages"], &turns) != nil || len(turns) == 0 {
		http.NotFound(w, r)
		return
	}
	got.Excerpt = turns[len(turns)-1].Content
	s.mu.Lock()
	script := s.script
	s.excerpts = append(s.excerpts, got.Excerpt)
	s.mu.Unlock()
	script(w, got)
}
