package console

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
)

// maxURL is the longest query of a URL: 256 KiB. Load balancers often allow much less.
const maxURL = 256 << 10

var (
	errLongURL = &failure{Status: http.StatusRequestURITooLong, Text: "This URL is too long. The limit is 256 KiB. Send a long search with POST."}
	errBadURL  = badInput("", "The parameters of this URL cannot be read. Encode each “;” and “%” in them, as %3B and %25.")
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
