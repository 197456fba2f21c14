package console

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

// maxBody is the largest request: 1 MiB, enough for a pasted bounce with the message in it, or
// 20,000 list entries.
const maxBody = 1 << 20

// maxURL is the longest query of a URL: 256 KiB. Load balancers often allow much less.
const maxURL = 256 << 10

const (
	// largeBody is the size from which a request waits for its turn: 64 KiB. With 1 MiB of short entries it takes up to
	// 150 MB, and a whole list of mailboxes twice as much.
	largeBody = 64 << 10
	// maxLong is the number of other large requests, such as searches, that run at once: 4, with up to 50 MB each.
	maxLong = 4
	// turnWait is how long a request waits for that, and turnTime how long it then has for the rest and for its answer.
	turnWait, turnTime = 20 * time.Second, time.Minute
)

var (
	errManyLarge   = &failure{Status: http.StatusServiceUnavailable, Text: "Not saved, as other large requests are being worked on. Try again in a minute."}
	errLongURL     = &failure{Status: http.StatusRequestURITooLong, Text: "This URL is too long. The limit is 256 KiB. Send a long search with POST."}
	errBadURL      = badInput("", "The parameters of this URL cannot be read. Encode each “;” and “%” in them, as %3B and %25.")
	errLargeFile   = &failure{Status: http.StatusRequestEntityTooLarge, Field: "message", Text: fmt.Sprintf("This file is too large. The limit is %d MiB.", maxReported>>20)}
	errLargeUpload = &failure{Status: http.StatusRequestEntityTooLarge, Field: "file", Text: "This is too much at once. The limit is 4 GiB. Send fewer folders at a time."}
)

// checkSize refuses a request whose URL cannot be read whole, or whose body is known to be too large.
func checkSize(r *http.Request) error {
	if len(r.URL.RawQuery) > maxURL {
		return errLongURL
	}
	if _, err := url.ParseQuery(r.URL.RawQuery); err != nil { // URL.Query would drop a condition, and more would be found
		return errBadURL
	}
	if limit := bodyLimit(r); r.ContentLength > limit && limit != maxReportBody { // a report shows its form again
		return tooLarge(limit)
	}
	return nil
}

// placesFor returns the places that large requests to an endpoint wait for, or nil.
func (c *server) placesFor(e *endpoint) chan struct{} {
	switch {
	case strings.Contains(e.path, "{owner}") && !strings.HasSuffix(e.path, "/sync"), strings.HasPrefix(e.path, tenantsPath):
		return c.large
	case e.least == nobody: // strangers must not keep anybody waiting, and their forms are not taken apart
		return nil
	case e.path == learningPath, e.path == reportsPath: // they have places of their own
		return nil
	}
	return c.long
}

// awaitTurn lets one large request for settings, lists or mailboxes run at a time, and maxLong others.
// The first maxBody bytes are read before, so that a slow client keeps nobody waiting for them. A small request that
// unpacks to a large one calls q.takeTurn then. The caller must call done, also after an error.
func (c *server) awaitTurn(e *endpoint, q *call) (done func(), err error) {
	places := c.placesFor(e)
	var leave func()
	done = func() {
		if leave != nil {
			leave()
		}
	}
	q.takeTurn = func() error {
		if leave == nil {
			if leave, _ = c.turns.takePlace(q, places, turnWait); leave == nil {
				return errManyLarge
			}
			q.allowTime(turnTime)
		}
		return nil
	}
	hasLongURL := len(q.URL.RawQuery) > largeBody
	if places == nil || !hasLongURL && q.ContentLength >= 0 && q.ContentLength <= largeBody {
		return done, nil
	}
	var first bytes.Buffer
	if _, err := first.ReadFrom(io.LimitReader(q.Body, maxBody+1)); err != nil {
		return done, bodyError(err, "The request has not arrived whole.")
	}
	if hasLongURL || first.Len() > largeBody {
		err = q.takeTurn()
	}
	if first.Len() > maxBody {
		q.Body = &patientBody{ReadCloser: q.Body, control: http.NewResponseController(q.w), patience: turnWait / 2, until: time.Now().Add(turnTime)}
	}
	q.Body = io.NopCloser(io.MultiReader(&first, q.Body))
	return done, err
}

func tooLarge(limit int64) error {
	if limit == maxReportBody {
		return errLargeFile
	}
	if limit == maxUpload {
		return errLargeUpload
	}
	return &failure{Status: http.StatusRequestEntityTooLarge, Text: fmt.Sprintf("This is too much at once. The limit is %d MiB for one request.", limit>>20)}
}

// bodyError returns the failure for an error in reading a request's body. text is for any but that of its size.
func bodyError(err error, text string) error {
	if large, is := errors.AsType[*http.MaxBytesError](err); is {
		return tooLarge(large.Limit)
	}
	return badInput("", text)
}

// maxRows is the largest number of rows that a request can get with the field "limit": 1,000.
const maxRows = 1000

const (
	// maxReported is the largest message that can be reported: 16 MiB. It is held in memory.
	maxReported = 16 << 20
	// maxReportBody is the largest request with one, which is in base64 for programs.
	maxReportBody = maxReported*4/3 + maxBody
	// maxImport is the largest import by staff: 64 MiB, or 260 bytes for each address of a full list. Others have maxBody.
	maxImport = 64 << 20
	// maxMailboxesBody is the largest request for a list of mailboxes: 16 MiB.
	maxMailboxesBody = 16 << 20
	// maxUpload is the largest request with stored mail: 4 GiB. It is read as it arrives.
	maxUpload = 4 << 30
)

// bodyLimit returns the size of the largest request of its kind.
func bodyLimit(r *http.Request) int64 {
	path := r.URL.Path
	if isUpload(r) {
		return maxUpload
	}
	if isImport(r) {
		return maxImport
	}
	if strings.HasPrefix(path, apiPath+mailboxesPath+"/") {
		return maxMailboxesBody
	}
	kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	if path == apiPath+reportsPath || path == reportsPath && kind == "multipart/form-data" { // other forms are read before their turn
		return maxReportBody
	}
	return maxBody
}

// isUpload reports whether a request may be as large as maxUpload. Any other form would be read into memory.
func isUpload(r *http.Request) bool {
	kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	return r.URL.Path == apiPath+learningPath || r.URL.Path == learningPath && kind == "multipart/form-data"
}

// isImport reports whether a request is a form of an import that may have a file.
func isImport(r *http.Request) bool {
	page, rest, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	if r.Method != http.MethodPost || page != "lists" && page != "mailboxes" && page != "settings" || strings.Contains(rest, "/") {
		return false
	}
	kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	return kind == "multipart/form-data" && r.URL.Query().Has("import")
}
