package daemon

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"sluice/config/tenant/audit"
	"sluice/filter/learning"
)

// A LessonFrame is a line of JSON in the body of
//
//	POST /-/learn?tenant=NAME&since=RFC3339&undo=true
//
// on the admin address, which takes it from this host only. All parameters are optional: see LessonOptions. Size
// octets of a message follow each line. The last line is {"end":true}: a body that stops before it teaches nothing.
// An empty line says that the client is still looking for mail.
// The answer is a LessonSummary as JSON, or a sentence with the status 400, or 409 for an error of BeginLesson.
type LessonFrame struct {
	Kind learning.Kind `json:"kind,omitempty"`
	Name string        `json:"name,omitempty"`
	Size int64         `json:"size,omitempty"`
	End  bool          `json:"end,omitempty"`
}

const (
	// lessonIdle is how long a client may take for each message: 5 minutes. A lesson as a whole has no limit.
	lessonIdle = 5 * time.Minute
	// longestFrame is the longest line of a LessonFrame: 64 KiB, for any path with all its octets escaped.
	longestFrame = 64 << 10
)

// serveLesson passes the messages of a request to a Lesson.
func (t *teacher) serveLesson(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	o := LessonOptions{Tenant: q.Get("tenant"), Undo: q.Get("undo") == "true"}
	if q.Has("since") && o.Since.UnmarshalText([]byte(q.Get("since"))) != nil {
		answer(w, http.StatusBadRequest, "since: want a time such as 2026-01-31T00:00:00Z")
		return
	}
	lesson, err := t.BeginLesson(o)
	if err != nil {
		answer(w, http.StatusConflict, err.Error())
		return
	}
	defer lesson.Close()
	c := http.NewResponseController(w)
	extend := func() {
		_ = c.SetReadDeadline(time.Now().Add(lessonIdle)) // a test's recorder has none
		_ = c.SetWriteDeadline(time.Now().Add(lessonIdle + WebWriteWait))
	}
	if err := lesson.addFrames(r.Context(), r.Body, extend); err != nil {
		answer(w, http.StatusBadRequest, "nothing was learned: "+err.Error())
		return
	}
	extend()
	summary, err := lesson.Finish(r.Context())
	if err != nil {
		answer(w, http.StatusConflict, "nothing was learned: "+err.Error())
		return
	}
	logCommand(t.site, r, audit.Change{Tenant: o.Tenant, Kind: "learn", Name: fmt.Sprintf("%d good, %d spam", summary.Taken.Good, summary.Taken.Spam), After: describeDoing("yes", o.Undo)})
	answerJSON(w, summary)
}

// addFrames adds the messages up to the last frame. It calls next before each.
func (l *Lesson) addFrames(ctx context.Context, body io.Reader, next func()) error {
	in := bufio.NewReaderSize(body, longestFrame)
	var message []byte
	for n := 1; ; n++ {
		next()
		var f LessonFrame
		line, err := in.ReadSlice('\n')
		switch {
		case string(line) == "\n":
			n--
		case json.Unmarshal(line, &f) == nil && f.End:
			return nil
		case err == io.EOF:
			return fmt.Errorf(`the request stops before message %d, without the line {"end":true}`, n)
		case err != nil:
		case !isKind(f.Kind) || f.Size < 0:
			err = errors.New("want a line of JSON with its size, and the kind good, spam or sent")
		case f.Size > int64(l.lesson.MostOctets):
			l.lesson.AddTooLarge(f.Kind)
			_, err = io.CopyN(io.Discard, in, f.Size)
		default:
			message = slices.Grow(message[:0], int(f.Size))[:f.Size]
			if _, err = io.ReadFull(in, message); err == nil {
				err = l.Add(ctx, f.Kind, f.Name, message)
			}
		}
		if err != nil {
			return fmt.Errorf("message %d: %w", n, err)
		}
	}
}

// A LessonWriter is a Lesson in another process of this host, and is used like one: SendLesson, Add, Finish and Close.
// Add waits while that process is behind, so a count of its calls shows the progress. No more than 5 minutes may pass
// between two calls of it or KeepAlive. It is for one goroutine.
type LessonWriter struct {
	pipe    *io.PipeWriter
	out     *bufio.Writer
	cancel  context.CancelFunc
	flushed time.Time

	done    chan struct{} // closed when the request has ended, and the rest is set
	summary LessonSummary
	err     error
}

// SendLesson begins a Lesson in the process with this admin address, HOST:PORT. It is given up when ctx ends. If the
// process refuses or does not answer, Add or Finish returns that, in words for people. The error of a process that
// does not answer wraps a *url.Error.
func SendLesson(ctx context.Context, address string, o LessonOptions) *LessonWriter {
	values := url.Values{"tenant": {o.Tenant}, "undo": {fmt.Sprint(o.Undo)}}
	if !o.Since.IsZero() {
		values.Set("since", o.Since.UTC().Format(time.RFC3339))
	}
	body, pipe := io.Pipe()
	w := &LessonWriter{pipe: pipe, out: bufio.NewWriterSize(pipe, longestFrame), done: make(chan struct{})}
	ctx, w.cancel = context.WithCancel(ctx)
	context.AfterFunc(ctx, func() { body.CloseWithError(ctx.Err()) }) // the transport waits for its read of the body
	go w.post(ctx, "http://"+address+"/-/learn?"+values.Encode(), body)
	return w
}

func (w *LessonWriter) post(ctx context.Context, to string, body *io.PipeReader) {
	defer close(w.done)
	defer body.Close()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, to, body)
	w.err = err
	if err != nil {
		return
	}
	// A refusal must not be lost in a connection that is reset for its unread body.
	request.Header.Set("Expect", "100-continue")
	// No proxy from the environment: only the process itself can answer.
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true, ExpectContinueTimeout: webReadWait}}
	response, err := client.Do(request)
	if err != nil {
		w.err = fmt.Errorf("the running process does not answer: %w", err)
		return
	}
	defer response.Body.Close()
	switch text, err := io.ReadAll(io.LimitReader(response.Body, webHeader)); {
	case response.StatusCode == http.StatusNotFound:
		w.err = errors.New("the running process is of a version that cannot learn from folders")
	case response.StatusCode != http.StatusOK:
		w.err = errors.New(strings.TrimSpace(string(text)))
	case err != nil || json.Unmarshal(text, &w.summary) != nil:
		w.err = errors.New("the answer of the running process cannot be read")
	}
}

// Add sends a message: see Lesson.Add. After an error the Lesson has ended, and nothing was learned.
func (w *LessonWriter) Add(kind learning.Kind, name string, message []byte) error {
	const longestName = 4096 // as a path
	f := LessonFrame{Kind: kind, Name: name[max(0, len(name)-longestName):], Size: int64(len(message))}
	_ = json.NewEncoder(w.out).Encode(f) // Flush has the error
	_, _ = w.out.Write(message)
	return w.flush()
}

// KeepAlive stands for Add while there is nothing to send. It is cheap, and returns what Add would.
func (w *LessonWriter) KeepAlive() error {
	if time.Since(w.flushed) < lessonIdle/10 {
		return nil
	}
	_ = w.out.WriteByte('\n') // Flush has the error
	return w.flush()
}

func (w *LessonWriter) flush() error {
	w.flushed = time.Now()
	if err := w.out.Flush(); err != nil {
		<-w.done
		if w.err == nil {
			return err
		}
		return w.err
	}
	return nil
}

// Finish ends the Lesson and waits for its summary: see Lesson.Finish.
func (w *LessonWriter) Finish() (LessonSummary, error) {
	_ = json.NewEncoder(w.pipe).Encode(LessonFrame{End: true}) // w.err says why that fails
	w.pipe.Close()
	<-w.done
	return w.summary, w.err
}

// Close gives the Lesson up, unless Finish has returned. It may be called twice.
func (w *LessonWriter) Close() {
	w.cancel()
	<-w.done
}
