package console

import (
	_ "embed"
	"encoding/json"
)

// description describes the API. It is written by hand; tests compare each answer with it.
//
//go:embed openapi.json
var description []byte

func (c *Console) openAPI(*call) (any, error) { return json.RawMessage(description), nil }
