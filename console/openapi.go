package console

import (
	_ "embed"
	"encoding/json"
)

// description describes the API. It is written by hand; tests compare each answer with it.
//
//go:embed openapi.json
var description []byte

var openAPISubject = webSubject{Endpoints: []endpoint{{method: "GET", path: "/openapi.json", serve: openAPI, least: nobody, api: true}}}

func openAPI(*call) (any, error) { return json.RawMessage(description), nil }
