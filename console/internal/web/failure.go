package web

import (
	"bytes"
	"html"
	"html/template"
	"net/http"
	"regexp"
	"strings"

	"sluice/internal/language"
)

// A Failure is an error to be shown to people and programs.
type Failure struct {
	Status int    `json:"-"`
	Text   string `json:"error"`
	Field  string `json:"field,omitempty"` // the wrong field of the input
	About  string `json:"-"`               // "link" or "message": the page adds advice about it
	Proof  *proof `json:"proof,omitempty"` // the record that would prove a domain

	forRights bool // the input is wrong only for this visitor
}

func (f *Failure) Error() string { return f.Text }

// IsNotFound reports whether f is ErrNotFound, which also stands for all that the visitor may not see.
func (f *Failure) IsNotFound() bool { return f == ErrNotFound }

var mainTag = regexp.MustCompile(`<main\b[^>]*>`)

// showFailure puts a failure at the top of a page, unless that has it in a better place, such as beside its field. So no
// template can forget it.
func showFailure(page []byte, templates *template.Template, l *language.Language, f *Failure) ([]byte, error) {
	if strings.Contains(html.UnescapeString(string(page)), l.Text(f.Text)) {
		return page, nil
	}
	top := mainTag.FindIndex(page)[1]
	out := bytes.NewBuffer(bytes.Clone(page[:top]))
	err := templates.ExecuteTemplate(out, "refusal", f)
	return append(out.Bytes(), page[top:]...), err
}

func BadInput(field, text string) error {
	return &Failure{Status: http.StatusBadRequest, Text: text, Field: field}
}

// lackOfRights is BadInput for what somebody with more rights could save.
func lackOfRights(field, text string) error {
	return &Failure{Status: http.StatusBadRequest, Text: text, Field: field, forRights: true}
}

func Conflict(field, text string) *Failure {
	return &Failure{Status: http.StatusConflict, Text: text, Field: field}
}

var (
	errSignIn       = &Failure{Status: http.StatusUnauthorized, Text: "Sign in first."}
	ErrForbidden    = &Failure{Status: http.StatusForbidden, Text: "You can see this, but not change it."}
	ErrNotFound     = &Failure{Status: http.StatusNotFound, Text: "There is nothing here."}
	ErrOldLink      = &Failure{Status: http.StatusNotFound, Text: "This link no longer works.", About: "link"}
	errMaybeThere   = &Failure{Status: http.StatusServiceUnavailable, Text: "Not all servers and stores answer, and this message may be known to another. Try again in a minute."}
	errNotSaved     = &Failure{Status: http.StatusServiceUnavailable, Text: "Not saved, as no store has confirmed it. Nothing was changed. Try again in a minute."}
	ErrOursNotSaved = &Failure{Status: http.StatusServiceUnavailable, Text: "Not saved, as something went wrong here. Nothing was changed. Try again in a minute."}
	ErrOurs         = &Failure{Status: http.StatusServiceUnavailable, Text: "Something went wrong here, and nothing was changed. Try again in a minute."}
	ErrNext         = &Failure{Status: http.StatusBadRequest, Text: "This page is too old. Begin again with the first one.", Field: "next"}
	errOwnReports   = &Failure{Status: http.StatusForbidden, Text: "You can report messages only in your own name."}
)
