package console

import (
	_ "embed"
	"encoding/json"

	"sluice/console/internal/web"
)

// description describes the API. It is written by hand; tests compare each answer with it.
//
//go:embed openapi.json
var description []byte

var openAPISubject = web.Subject{Endpoints: []web.Endpoint{{Method: "GET", Path: "/openapi.json", Serve: openAPI, Least: web.Nobody, API: true}}}

func openAPI(*web.Call) (any, error) { return json.RawMessage(description), nil }
