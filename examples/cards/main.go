// Command cards is a module that finds card numbers, and the phrases in its settings.
package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
)

func send(kind, content string) { fmt.Printf("%s %d\n%s", kind, len(content), content) }

func main() {
	var hello struct{ Settings map[string]string }
	in, kind, size, content, card, phrase := bufio.NewReader(os.Stdin), "", 0, new(bytes.Buffer), false, false
	for _, err := fmt.Fscanln(in, &kind, &size); err == nil; _, err = fmt.Fscanln(in, &kind, &size) {
		content.Reset()
		io.CopyN(content, in, int64(size))
		switch text, digits := content.Bytes(), 0; kind {
		case "hello":
			json.Unmarshal(text, &hello)
			send("hello", `{"abi": 1, "subscribe": ["text"], "rules": [{"name": "phrase", "score": 2},
				{"name": "number", "score": 3, "text": "The text has 16 digits, like a card number."}]}`)
		case "text":
			for _, p := range hello.Settings {
				phrase = phrase || bytes.Contains(text, []byte(p))
			}
			for _, c := range append(text, '\n') {
				if c >= '0' && c <= '9' {
					digits++
				} else if digits > 0 && c != ' ' {
					card, digits = card || digits == 16, 0
				}
			}
		case "end":
			if phrase {
				send("finding", `{"rule": "phrase"}`)
			}
			if card {
				send("finding", `{"rule": "number"}`)
				send("event", `{"topic": "found", "value": true}`)
			}
			send("end", "")
			card, phrase = false, false
		}
	}
}
