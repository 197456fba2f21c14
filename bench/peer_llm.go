package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
)

// peerModel is Sluice with a language model that answers at once.
const peerModel = "llm"

func modelPeer() *peer {
	return &peer{name: peerModel, label: "Sluice with llm", missing: func() string { return "" }, version: sluiceVersion, start: startWithModel}
}

// startWithModel starts Sluice, and a server that calls all mail good. The server runs in this program, so its CPU time is not the peer's.
func startWithModel(ctx context.Context, e *env, to string) (*running, error) {
	requests := new(atomic.Int64)
	base, err := serveChat(ctx, func(w http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body) //nolint:errcheck // only so that the connection is kept
		requests.Add(1)
		writeWord(w, "good")
	})
	if err != nil {
		return nil, err
	}
	run, err := e.startSluiceWith(ctx, peerModel, e.configurePeer(to), func(c sluiceConfig) (string, error) {
		return c.yaml() + configureModel(base, "instant", ""), nil
	})
	if err != nil {
		return nil, err
	}
	run.requests = requests
	return run, nil
}

// countRequests returns the number of requests that the peer's language model has got so far.
func (r *running) countRequests() int {
	if r.requests == nil {
		return 0
	}
	return int(r.requests.Load())
}

// removeReplyTo returns a stored message without Reply-To, so that addReplyTo makes no second one.
func removeReplyTo(content []byte) []byte {
	h, body := splitMessage(content)
	var b bytes.Buffer
	for _, f := range h.without("reply-to") {
		b.WriteString(string(f) + "\r\n")
	}
	return slices.Concat(b.Bytes(), []byte("\r\n"), body)
}

// addReplyTo returns the data of a message with the n-th of many addresses in Reply-To, since Sluice asks about the same excerpt only
// once. The signature does not cover that field. The number is written in letters, as digits may be masked.
func (m sideMail) addReplyTo(n int) []byte {
	letters := strings.Map(func(digit rune) rune { return digit - '0' + 'a' }, strconv.Itoa(n))
	return append(fmt.Appendf(nil, "Reply-To: <desk.%s@%s>\r\n", letters, m.domain), m.data...)
}
