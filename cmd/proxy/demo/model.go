package demo

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"
)

// ModelName is that of the demo's language model, which is none.
const ModelName = "scripted-for-the-demo"

// demoScam has nothing that a rule could find. The script knows it by demoScamWords.
const (
	demoScamWords = "the account that you have on file is closed"
	demoScam      = "Hello Carla,\r\n\r\nwe have moved to another bank, and " + demoScamWords + ".\r\n" +
		"Could you hold this week's run until I have sent you the new one? No need to ring the office, they are all at a course.\r\n\r\nHelen\r\n"
)

// A Model answers like a server of chat completions, by a script: fraud for one text, and unsure for all others.
type Model struct {
	URL    string
	server http.Server
}

// StartModel starts a Model on a free port of loopback.
func StartModel() (*Model, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	m := &Model{URL: "http://" + l.Addr().String() + "/v1"}
	m.server.Handler = http.HandlerFunc(answerByScript)
	go func() { _ = m.server.Serve(l) }()
	return m, nil
}

func (m *Model) Close() { _ = m.server.Close() }

// mostModelRequest is how much of a request is read: 64 KiB, many times an excerpt with its instruction.
const mostModelRequest = 64 << 10

func answerByScript(w http.ResponseWriter, r *http.Request) {
	word := "unsure"
	if request, _ := io.ReadAll(io.LimitReader(r.Body, mostModelRequest)); strings.Contains(string(request), demoScamWords) {
		word = "fraud"
	}
	w.Header().Set("Content-Type", "application/json")
	fmt.Fprintf(w, `{"choices": [{"finish_reason": "stop", "message": {"role": "assistant", "content": %q}}]}`, word)
}

// sendScam sends a stranger's message that only the model objects to.
func (s *Stage) sendScam() string {
	const from = "helen.marsh@marsh-accounts.test"
	m := demoMail{name: "Our bank", from: from, path: from, by: demoStranger, to: "carla@example.test", body: "\r\n" + demoScam}
	m.body = "Date: " + time.Now().Format(time.RFC1123Z) + "\r\n" + m.body
	if got := m.send(s.Near, s.Far); !strings.HasPrefix(got, "250") {
		return got
	}
	if last := s.Good.lastMessage(); !strings.Contains(last, "X-Spam-Flag: YES") || !strings.Contains(last, "llm.fraud") {
		return "250, no tag by the model"
	}
	return "250, tagged [llm.fraud]"
}
