package web

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// MaxBody is the largest request: 1 MiB, enough for a pasted bounce with the message in it, or
// 20,000 list entries.
const MaxBody = 1 << 20

// MaxURL is the longest query of a URL: 256 KiB. Load balancers often allow much less.
const MaxURL = 256 << 10

const (
	// LargeBody is the size from which a request waits for its turn: 64 KiB. With 1 MiB of short entries it takes up to
	// 150 MB, and a whole list of mailboxes twice as much.
	LargeBody = 64 << 10
	// maxLong is the number of other large requests, such as searches, that run at once: 4, with up to 50 MB each.
	maxLong = 4
	// TurnWait is how long a request waits for that, and turnTime how long it then has for the rest and for its answer.
	TurnWait, turnTime = 20 * time.Second, time.Minute
)

var (
	errManyLarge   = &Failure{Status: http.StatusServiceUnavailable, Text: "Not saved, as other large requests are being worked on. Try again in a minute."}
	errLongURL     = &Failure{Status: http.StatusRequestURITooLong, Text: "This URL is too long. The limit is 256 KiB. Send a long search with POST."}
	errBadURL      = BadInput("", "The parameters of this URL cannot be read. Encode each “;” and “%” in them, as %3B and %25.")
	ErrLargeFile   = &Failure{Status: http.StatusRequestEntityTooLarge, Field: "message", Text: fmt.Sprintf("This file is too large. The limit is %d MiB.", MaxReported>>20)}
	ErrLargeUpload = &Failure{Status: http.StatusRequestEntityTooLarge, Field: "file", Text: "This is too much at once. The limit is 4 GiB. Send fewer folders at a time."}
)

// checkSize refuses a request whose URL cannot be read whole, or whose body is known to be too large.
func checkSize(r *http.Request) error {
	if len(r.URL.RawQuery) > MaxURL {
		return errLongURL
	}
	if _, err := url.ParseQuery(r.URL.RawQuery); err != nil { // URL.Query would drop a condition, and more would be found
		return errBadURL
	}
	if limit := bodyLimit(r); r.ContentLength > limit && limit != MaxReportBody { // a report shows its form again
		return TooLarge(limit)
	}
	return nil
}

// placesFor returns the places that large requests to an endpoint wait for, or nil.
func (c *server) placesFor(e *Endpoint) chan struct{} {
	switch {
	case strings.Contains(e.Path, "{owner}") && !strings.HasSuffix(e.Path, "/sync"), strings.HasPrefix(e.Path, TenantsPath):
		return c.large
	case e.Least == Nobody: // strangers must not keep anybody waiting, and their forms are not taken apart
		return nil
	case e.Path == LearningPath, e.Path == ReportsPath: // they have places of their own
		return nil
	}
	return c.long
}

// awaitTurn lets one large request for settings, lists or mailboxes run at a time, and maxLong others.
// The first MaxBody bytes are read before, so that a slow client keeps nobody waiting for them. A small request that
// unpacks to a large one calls q.TakeTurn then. The caller must call done, also after an error.
func (c *server) awaitTurn(e *Endpoint, q *Call) (done func(), err error) {
	places := c.placesFor(e)
	var leave func()
	done = func() {
		if leave != nil {
			leave()
		}
	}
	q.TakeTurn = func() error {
		if leave == nil {
			leave, _ = c.turns.TakePlace(q, places, TurnWait)
			if leave == nil {
				return errManyLarge
			}
			q.AllowTime(turnTime)
		}
		return nil
	}
	hasLongURL := len(q.URL.RawQuery) > LargeBody
	if places == nil || !hasLongURL && q.ContentLength >= 0 && q.ContentLength <= LargeBody {
		return done, nil
	}
	var first bytes.Buffer
	if _, err := first.ReadFrom(io.LimitReader(q.Body, MaxBody+1)); err != nil {
		return done, BodyError(err, "The request has not arrived whole.")
	}
	if hasLongURL || first.Len() > LargeBody {
		err = q.TakeTurn()
	}
	if first.Len() > MaxBody {
		q.Body = &PatientBody{ReadCloser: q.Body, Control: http.NewResponseController(q.Writer), Patience: TurnWait / 2, until: time.Now().Add(turnTime)}
	}
	q.Body = io.NopCloser(io.MultiReader(&first, q.Body))
	return done, err
}

func TooLarge(limit int64) error {
	if limit == MaxReportBody {
		return ErrLargeFile
	}
	if limit == MaxUpload {
		return ErrLargeUpload
	}
	return &Failure{Status: http.StatusRequestEntityTooLarge, Text: fmt.Sprintf("This is too much at once. The limit is %d MiB for one request.", limit>>20)}
}

// BodyError returns the failure for an error in reading a request's body. text is for any but that of its size.
func BodyError(err error, text string) error {
	if large, is := errors.AsType[*http.MaxBytesError](err); is {
		return TooLarge(large.Limit)
	}
	return BadInput("", text)
}

// MaxRows is the largest number of rows that a request can get with the field "limit": 1,000.
const MaxRows = 1000

const (
	// MaxReported is the largest message that can be reported: 16 MiB. It is held in memory.
	MaxReported = 16 << 20
	// MaxReportBody is the largest request with one, which is in base64 for programs.
	MaxReportBody = MaxReported*4/3 + MaxBody
	// MaxImport is the largest import by staff: 64 MiB, or 260 bytes for each address of a full list. Others have MaxBody.
	MaxImport = 64 << 20
	// MaxMailboxesBody is the largest request for a list of mailboxes: 16 MiB.
	MaxMailboxesBody = 16 << 20
	// MaxUpload is the largest request with stored mail: 4 GiB. It is read as it arrives.
	MaxUpload = 4 << 30
)

// bodyLimit returns the size of the largest request of its kind.
func bodyLimit(r *http.Request) int64 {
	path := r.URL.Path
	if isUpload(r) {
		return MaxUpload
	}
	if IsImport(r) {
		return MaxImport
	}
	if strings.HasPrefix(path, APIPath+MailboxesPath+"/") {
		return MaxMailboxesBody
	}
	kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	if path == APIPath+ReportsPath || path == ReportsPath && kind == "multipart/form-data" { // other forms are read before their turn
		return MaxReportBody
	}
	return MaxBody
}

// isUpload reports whether a request may be as large as MaxUpload. Any other form would be read into memory.
func isUpload(r *http.Request) bool {
	kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	return r.URL.Path == APIPath+LearningPath || r.URL.Path == LearningPath && kind == "multipart/form-data"
}

// IsImport reports whether a request is a form of an import that may have a file.
func IsImport(r *http.Request) bool {
	page, rest, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	if r.Method != http.MethodPost || page != "lists" && page != "mailboxes" && page != "settings" || strings.Contains(rest, "/") {
		return false
	}
	kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	return kind == "multipart/form-data" && r.URL.Query().Has("import")
}
