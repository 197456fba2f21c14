package store

import (
	"bytes"
	"io"
	"net/http"
)

// maxTrimmed is the largest list that is trimmed: 2 MiB, about four times a page of our names.
const maxTrimmed = 2 << 20

// A listTrimmer takes all but the names out of lists. Decoding dates, sizes and checksums that nobody reads would be
// the largest cost of a search.
type listTrimmer struct{ next http.RoundTripper }

func (t listTrimmer) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := t.next.RoundTrip(request)
	if err != nil || response.StatusCode != http.StatusOK || request.URL.RawQuery == "" || !request.URL.Query().Has("list-type") {
		return response, err
	}
	var list bytes.Buffer
	list.Grow(int(min(max(response.ContentLength, 0), maxTrimmed)) + bytes.MinRead)
	if _, err := list.ReadFrom(io.LimitReader(response.Body, maxTrimmed)); err != nil {
		response.Body.Close()
		return nil, err
	}
	response.ContentLength = -1
	response.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(trimList(list.Bytes())), response.Body), response.Body}
	return response, nil
}

// trimList reduces each element Contents that has one plain Key to that key, in place. All else stays for the XML
// decoder, and so does a list with comments or CDATA, in which a "<" need not begin a tag.
func trimList(list []byte) []byte {
	const begin, end, keyBegin, keyEnd = "<Contents>", "</Contents>", "<Key>", "</Key>"
	if bytes.Contains(list, []byte("<!")) {
		return list
	}
	trimmed := list[:0]
	for {
		at, stop := bytes.Index(list, []byte(begin)), bytes.Index(list, []byte(end))
		if at < 0 || stop < at {
			return append(trimmed, list...)
		}
		at += len(begin)
		inner := list[at:stop]
		from, to := bytes.Index(inner, []byte(keyBegin)), bytes.Index(inner, []byte(keyEnd))
		if from >= 0 && to > from && bytes.Count(inner, []byte("<Key")) == 1 && !bytes.Contains(inner, []byte("Contents")) {
			inner = inner[from : to+len(keyEnd)]
		}
		trimmed = append(append(append(trimmed, list[:at]...), inner...), end...)
		list = list[stop+len(end):]
	}
}
