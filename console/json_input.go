package console

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strconv"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

const (
	wrongType  = "This value has the wrong type."
	notOurJSON = "This is not the JSON that is expected here. See /api/v1/openapi.json."
)

// newDecoder returns a decoder for the JSON of a request. Windows writes a byte order mark, and often UTF-16. A code
// page is an error, where package json would put U+FFFD into a name.
func newDecoder(body io.Reader) *json.Decoder {
	return json.NewDecoder(transform.NewReader(body, transform.Chain(unicode.BOMOverride(transform.Nop), encoding.UTF8Validator)))
}

// input parses the JSON of a program into v. For a page it does nothing, because the caller has
// already set v from the form.
func (q *call) input(v any) error {
	if !q.json {
		return nil
	}
	d := newDecoder(q.Body)
	d.DisallowUnknownFields()
	if err := d.Decode(v); err != nil && err != io.EOF { // an empty body means {}
		return jsonError(err, "")
	}
	return checkEnd(d)
}

// checkEnd returns an error unless a request ends after its value. What follows would not be saved.
func checkEnd(d *json.Decoder) error {
	end := d.InputOffset()
	_, err := d.Token()
	if _, isSyntax := errors.AsType[*json.SyntaxError](err); err == nil || isSyntax {
		return badInput("", fmt.Sprintf("%s More follows the object that ends at byte %d; send one in each request.", notOurJSON, end))
	}
	if err != io.EOF {
		return jsonError(err, "")
	}
	return nil
}

// jsonError returns the failure for an error in decoding a field of a request, or with "" the whole.
func jsonError(err error, field string) error {
	within := func(name string) string { return strings.Trim(field+"."+name, ".") }
	if wrong, is := errors.AsType[*json.UnmarshalTypeError](err); is {
		return badInput(within(strings.TrimPrefix(wrong.Field, "reporting.")), wrongType) // the path has embedded types too
	}
	if wrong, is := errors.AsType[*json.SyntaxError](err); is && field == "" {
		return badInput("", fmt.Sprintf("%s Its syntax is wrong at byte %d.", notOurJSON, wrong.Offset))
	}
	if quoted, is := strings.CutPrefix(err.Error(), "json: unknown field "); is { // package json has no type for it
		name, _ := strconv.Unquote(quoted)
		return unknownField(within(name))
	}
	if errors.Is(err, encoding.ErrInvalidUTF8) {
		return badInput("", "This is not UTF-8, but a code page such as Windows-1252. Send JSON in UTF-8.")
	}
	return bodyError(err, notOurJSON)
}

func unknownField(name string) error {
	return badInput(plain(name), fmt.Sprintf("%s There is no field %q.", notOurJSON, plain(name)))
}

// limitOf returns the value of the field "limit", at most maxRows, or 0 for the default.
func limitOf(fields url.Values) (int, error) {
	text := fields.Get("limit")
	if text == "" {
		return 0, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		return 0, badInput("limit", "This is not a number.")
	}
	return min(n, maxRows), nil
}
