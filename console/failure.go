package console

import "net/http"

// A failure is an error to be shown to people and programs.
type failure struct {
	Status int    `json:"-"`
	Text   string `json:"error"`
	Field  string `json:"field,omitempty"` // the wrong field of the input
	About  string `json:"-"`               // "link" or "message": the page adds advice about it
	Proof  *proof `json:"proof,omitempty"` // the record that would prove a domain

	forRights bool // the input is wrong only for this visitor
}

func (f *failure) Error() string { return f.Text }

func badInput(field, text string) error {
	return &failure{Status: http.StatusBadRequest, Text: text, Field: field}
}

// lackOfRights is badInput for what somebody with more rights could save.
func lackOfRights(field, text string) error {
	return &failure{Status: http.StatusBadRequest, Text: text, Field: field, forRights: true}
}

func conflict(field, text string) *failure {
	return &failure{Status: http.StatusConflict, Text: text, Field: field}
}

var (
	errSignIn       = &failure{Status: http.StatusUnauthorized, Text: "Sign in first."}
	errForbidden    = &failure{Status: http.StatusForbidden, Text: "You can see this, but not change it."}
	errNotFound     = &failure{Status: http.StatusNotFound, Text: "There is nothing here."}
	errOldLink      = &failure{Status: http.StatusNotFound, Text: "This link no longer works.", About: "link"}
	errMaybeThere   = &failure{Status: http.StatusServiceUnavailable, Text: "Not all pods and stores answer, and this message may be known to another. Try again in a minute."}
	errNotSaved     = &failure{Status: http.StatusServiceUnavailable, Text: "Not saved, as no store has confirmed it. Nothing was changed. Try again in a minute."}
	errOursNotSaved = &failure{Status: http.StatusServiceUnavailable, Text: "Not saved, as something went wrong here. Nothing was changed. Try again in a minute."}
	errOurs         = &failure{Status: http.StatusServiceUnavailable, Text: "Something went wrong here, and nothing was changed. Try again in a minute."}
	errNext         = &failure{Status: http.StatusBadRequest, Text: "This page is too old. Begin again with the first one.", Field: "next"}
	errOwnReports   = &failure{Status: http.StatusForbidden, Text: "You can report messages only in your own name."}
)
