package llm

import (
	"encoding/json"
	"slices"
	"strings"

	"sluice/filter"
	"sluice/policy"
	"sluice/policy/catalog"
)

// Name is that of the module, in rules and in the log.
const Name = "llm"

// Rules of the Module.
var Rules = catalog.Export[filter.Rules](catalog.LLM)

// A Word is what a model has answered, or "".
type Word string

// The words.
const (
	Fraud  Word = "fraud"
	Spam   Word = "spam"
	Bulk   Word = "bulk"
	Good   Word = "good"
	Unsure Word = "unsure"
)

// Words has all of them.
var Words = []Word{Fraud, Spam, Bulk, Good, Unsure}

// Rule returns the name of the word's rule.
func (w Word) Rule() string { return Name + "." + string(w) }

// IsAdverse reports whether the word says that a message is unwanted.
func (w Word) IsAdverse() bool { return w == Fraud || w == Spam }

// Finding returns the finding of one of Words.
func (w Word) Finding() policy.Finding {
	f := Rules.Finding(w.Rule(), "")
	f.Module = Name
	return f
}

// thoughtEnds stand between reasoning and answer if a server does not separate them. The beginning is often missing,
// as the chat template has written it.
var thoughtEnds = []string{"</think>", "[/THINK]", "<|channel|>final<|message|>"}

// parseWord returns the word that is all of a model's answer, bare or in the JSON that it was asked for.
func parseWord(content string) Word {
	for _, end := range thoughtEnds {
		if at := strings.LastIndex(content, end); at >= 0 {
			content = content[at+len(end):]
		}
	}
	content = strings.ToLower(strings.TrimSpace(content))
	if inner, fenced := strings.CutPrefix(content, "```"); fenced {
		content = strings.TrimPrefix(strings.TrimPrefix(strings.TrimSuffix(inner, "```"), "json"), "text")
	}
	var object struct{ Answer string }
	if json.Unmarshal([]byte(content), &object) == nil {
		content = object.Answer
	}
	at := slices.Index(Words, Word(strings.Trim(content, " \t\r\n.!\"'`*")))
	if at < 0 {
		return ""
	}
	return Words[at]
}
