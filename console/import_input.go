package console

import (
	"compress/flate"
	"encoding/base64"
	"errors"
	"io"
	"mime/multipart"
	"net/http"
	"strings"
	"unicode/utf8"

	"sluice/console/internal/web"
	"sluice/internal/parse/textfile"
)

const (
	// maxImportFields is the number of fields of a form: more than a table has columns.
	maxImportFields = 600
	// maxEditable is the longest text that a preview offers to correct: 64 KiB.
	maxEditable = 64 << 10
)

var errNotText = web.BadInput("", "This file is not text: save it as CSV in UTF-8.")

// wantsPreview reports whether a request comes from the form of an import or from its preview, in either encoding.
// Forms of older pages save at once.
func wantsPreview(q *web.Call) bool {
	return web.IsImport(q.Request) || q.PostForm.Has("preview") && q.Form("do") != "reset"
}

// readImport reads a form into PostForm, in memory. It returns the text of a field, and that of the file or the preview.
func readImport(q *web.Call, field string) (typed, file string, err error) {
	limit := int64(web.MaxImport)
	if q.Who.Highest() < web.Helpdesk {
		limit = web.MaxBody
	}
	q.Body = http.MaxBytesReader(q.Writer, q.Body, limit)
	upload := []byte(q.PostForm.Get("file"))
	parts, err := q.MultipartReader()
	for n := 0; err == nil && n < maxImportFields; n++ {
		var part *multipart.Part
		if part, err = parts.NextPart(); err == nil {
			var content []byte
			if content, err = io.ReadAll(part); part.FormName() != "file" {
				q.PostForm.Add(part.FormName(), string(content))
			} else if len(upload) == 0 {
				upload = content
			}
		}
	}
	if err != io.EOF && err != http.ErrNotMultipart {
		return "", "", web.BodyError(err, web.BrokenForm)
	}
	file, err = textfile.Decode(upload)
	if wrong, is := errors.AsType[*textfile.EncodingError](err); is && wrong.Kind != "" { // a code page does no harm in names
		return "", "", errNotText
	}
	if int64(len(file)) > limit { // UTF-16 can grow, and Confirm would fail
		return "", "", web.TooLarge(limit)
	}
	if packed := q.Form("packed"); packed != "" {
		if file, err = unpackImport(q, packed, limit); err != nil {
			return "", "", err
		}
	}
	typed = textfile.Unify(q.PostForm.Get(field) + q.PostForm.Get("text"))
	q.PostForm.Del("packed")
	return typed, file, nil
}

// unpackImport returns the text that carry has packed. It measures the text first, as a buffer that grows leaves several
// times its size to the garbage collector, which falls behind on a busy machine.
func unpackImport(q *web.Call, packed string, limit int64) (string, error) {
	open := func() io.ReadCloser {
		return flate.NewReader(base64.NewDecoder(base64.RawURLEncoding, strings.NewReader(packed)))
	}
	limited := http.MaxBytesReader(q.Writer, open(), limit)
	size, err := io.CopyN(io.Discard, limited, web.LargeBody+1)
	if err == nil {
		if err := q.TakeTurn(); err != nil {
			return "", err
		}
		size, err = io.Copy(io.Discard, limited)
		size += web.LargeBody + 1
	}
	if err != nil && err != io.EOF {
		return "", web.BodyError(err, web.BrokenForm)
	}
	var text strings.Builder
	text.Grow(int(size))
	_, err = io.Copy(&text, open())
	return text.String(), err
}

// readJoined is readImport for a form that adds both texts.
func readJoined(q *web.Call, field string) (string, error) {
	typed, file, err := readImport(q, field)
	if typed == "" || file == "" {
		return file + typed, err
	}
	return file + "\n" + typed, err
}

// carry returns a text as the preview has it: as it is, to be corrected, or else compressed in a hidden field.
func carry(text string) (editable, packed string) {
	if len(text) <= maxEditable && utf8.ValidString(text) && !strings.Contains(text, "\x00") {
		return text, ""
	}
	var out strings.Builder // it takes everything, so there are no errors
	encoder := base64.NewEncoder(base64.RawURLEncoding, &out)
	packer, _ := flate.NewWriter(encoder, flate.BestSpeed)
	_, _ = io.Copy(packer, io.LimitReader(strings.NewReader(text), int64(len(text)))) // in pieces: WriteString would copy it whole
	_, _ = packer.Close(), encoder.Close()
	return "", out.String()
}
