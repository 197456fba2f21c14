package config

import (
	"encoding/json"
	"reflect"
	"time"
)

// llmSection is checked by the program, which knows the protocol.
type llmSection struct {
	URL      string              `key:"url" doc:"Server with OpenAI's chat completions, such as http://127.0.0.1:11434/v1. Excerpts of strangers' mail are sent there. Unset: no model is asked."`
	Model    string              `key:"model" doc:"Name of the model at that server. Required with url."`
	Key      Secret              `key:"key" doc:"The server's API key, from a file. It needs https, unless the server has a private address."`
	CA       string              `key:"ca" file:"name" doc:"File with the CAs to trust. Unset: the system's."`
	Send     string              `key:"send" default:"text" oneof:"text|header" doc:"text: sender, subject, hosts of links, names of files and the first 700 characters. header: only sender and subject."`
	Read     string              `key:"read" default:"strangers" oneof:"strangers|regulars" doc:"Whose mail is sent. regulars: besides strangers', that of senders whom only time has made known, as a patient spammer can be."`
	Deadline time.Duration       `key:"deadline" default:"20s" min:"1ms" doc:"How long a message waits for its answer, after all other checks; at most 2m. Then it goes on without."`
	PerDay   int                 `key:"per_day" default:"5000" min:"1" doc:"Requests of one pod on one day in UTC. A restart begins the count anew."`
	AtOnce   int                 `key:"at_once" default:"4" min:"1" doc:"Requests of one pod at the same time; at most 1000. Further messages wait for half of deadline."`
	Fields   map[string]jsonText `key:"fields" doc:"Further fields of the request, such as {reasoning_effort: none}. They replace those of Sluice, and null removes one."`
}

// A jsonText is a value of any type and depth, which is passed on as JSON.
type jsonText string

var jsonTextType = reflect.TypeFor[jsonText]()

// jsonOf returns a node as JSON. Text that is JSON already stays, so that flags can set numbers, and a dump can be read again.
func (d *decoder) jsonOf(n *node, path string) jsonText {
	var value any
	switch n.kind {
	case nothing:
	case list:
		items := []json.RawMessage{}
		for _, item := range n.items {
			items = append(items, json.RawMessage(d.jsonOf(item, path)))
		}
		value = items
	case mapping:
		pairs := map[string]json.RawMessage{}
		for _, p := range n.pairs {
			pairs[p.key] = json.RawMessage(d.jsonOf(p.value, path))
		}
		value = pairs
	default:
		var text string
		d.plain(&node{at: n.at, kind: bare, text: n.text}, reflect.ValueOf(&text).Elem(), "", path)
		if json.Valid([]byte(text)) {
			return jsonText(text)
		}
		value = text
	}
	text, _ := json.Marshal(value) // all its parts are JSON
	return jsonText(text)
}
