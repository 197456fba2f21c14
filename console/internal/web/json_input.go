package web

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
	WrongType  = "This value has the wrong type."
	notOurJSON = "This is not the JSON that is expected here. See /api/v1/openapi.json."
)

// NewDecoder returns a decoder for the JSON of a request. Windows writes a byte order mark, and often UTF-16. A code
// page is an error, where package json would put U+FFFD into a name.
func NewDecoder(body io.Reader) *json.Decoder {
	return json.NewDecoder(transform.NewReader(body, transform.Chain(unicode.BOMOverride(transform.Nop), encoding.UTF8Validator)))
}

// Input parses the JSON of a program into v. For a page it does nothing, because the caller has
// already set v from the form.
func (q *Call) Input(v any) error {
	if !q.JSON {
		return nil
	}
	d := NewDecoder(q.Body)
	d.DisallowUnknownFields()
	if err := d.Decode(v); err != nil && err != io.EOF { // an empty body means {}
		return JsonError(err, "")
	}
	return CheckEnd(d)
}

// CheckEnd returns an error unless a request ends after its value. What follows would not be saved.
func CheckEnd(d *json.Decoder) error {
	end := d.InputOffset()
	_, err := d.Token()
	if _, isSyntax := errors.AsType[*json.SyntaxError](err); err == nil || isSyntax {
		return BadInput("", fmt.Sprintf("%s More follows the object that ends at byte %d; send one in each request.", notOurJSON, end))
	}
	if err != io.EOF {
		return JsonError(err, "")
	}
	return nil
}

// JsonError returns the failure for an error in decoding a field of a request, or with "" the whole.
func JsonError(err error, field string) error {
	within := func(name string) string { return strings.Trim(field+"."+name, ".") }
	if wrong, is := errors.AsType[*json.UnmarshalTypeError](err); is {
		return BadInput(within(strings.TrimPrefix(wrong.Field, "Reporting.")), WrongType) // the path has embedded types too
	}
	if wrong, is := errors.AsType[*json.SyntaxError](err); is && field == "" {
		return BadInput("", fmt.Sprintf("%s Its syntax is wrong at byte %d.", notOurJSON, wrong.Offset))
	}
	if quoted, is := strings.CutPrefix(err.Error(), "json: unknown field "); is { // package json has no type for it
		name, _ := strconv.Unquote(quoted)
		return UnknownField(within(name))
	}
	if errors.Is(err, encoding.ErrInvalidUTF8) {
		return BadInput("", "This is not UTF-8, but a code page such as Windows-1252. Send JSON in UTF-8.")
	}
	return BodyError(err, notOurJSON)
}

func UnknownField(name string) error {
	return BadInput(Plain(name), fmt.Sprintf("%s There is no field %q.", notOurJSON, Plain(name)))
}

// LimitOf returns the value of the field "limit", at most MaxRows, or 0 for the default.
func LimitOf(fields url.Values) (int, error) {
	text := fields.Get("limit")
	if text == "" {
		return 0, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		return 0, BadInput("limit", "This is not a number.")
	}
	return min(n, MaxRows), nil
}
