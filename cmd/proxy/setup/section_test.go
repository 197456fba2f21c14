package setup

import (
	"errors"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestEditLLM(t *testing.T) {
	on, off := []setting{{"url", "U"}, {"model", "M"}, {"key", ""}}, []setting{{"url", ""}, {"model", ""}, {"key", ""}}
	for _, c := range []struct {
		name, text string
		settings   []setting
		want       string
	}{
		{"new", "a: 1 # it's\n# llm: {url: x}\n", on, "a: 1 # it's\n# llm: {url: x}\n\nllm:\n  url: \"U\"\n  model: \"M\"\n"},
		{"no last line end", "a: 1", on, "a: 1\n\nllm:\n  url: \"U\"\n  model: \"M\"\n"},
		{"off as before", "a: 1\n\nllm:\n  url: \"U\"\n  model: \"M\"\n", off, "a: 1\n"},
		{"off already", "a: 1\n", off, "a: 1\n"},
		{"a deeper llm", "a:\n  llm: {url: x}\n", off, "a:\n  llm: {url: x}\n"},
		{"empty", "llm:   # later\na: 1\n", on, "llm:   # later\n  url: \"U\"\n  model: \"M\"\na: 1\n"},
		{"block", "llm:  # ours\n    fields:\n        url: f\n    url: http://h/#x   # the \"old\n# note\n    key: ${file:/k}\n\n# on a\na: 1\n", on,
			"llm:  # ours\n    fields:\n        url: f\n    url: \"U\"   # the \"old\n# note\n    model: \"M\"\n\n# on a\na: 1\n"},
		{"comments stay", "llm:\n  url: x  # one\n  model: 'it''s # not'\n  send: header\na: 1\n", off, "llm:\n  # one\n  send: header\na: 1\n"},
		{"only a comment is left", "llm:\n  url: x\n# on a\na: 1\n", off, "# on a\na: 1\n"},
		{"flow", "llm: {fields: {model: [1, 2]}, key: \"${file:/a,b}\", url: 'x'}  # {ours}\na: 1\n", on, "llm: {fields: {model: [1, 2]}, url: \"U\", model: \"M\"}  # {ours}\na: 1\n"},
		{"flow off", "llm: {per_day: 9, url: x, model: y}\n", off, "llm: {per_day: 9}\n"},
		{"flow left empty", "a: 1\nllm: {url: x, model: y}\nb: 2\n", off, "a: 1\nb: 2\n"},
		{"empty flow", "llm: {}\n", on, "llm: {url: \"U\", model: \"M\"}\n"},
		{"flow in lines", "llm: {\n  \"url\": x,  # ours\n  at_once: 1\n}\na: 1\n", on, "llm: {\n  \"url\": \"U\",  # ours\n  at_once: 1, model: \"M\"\n}\na: 1\n"},
		{"byte order mark", "\ufeffllm:\n  url: x\n  model: M\n", on, "\ufeffllm:\n  url: \"U\"\n  model: M\n"},
		// These are refused.
		{"value in the next line", "llm:\n  url:\n    x\n", on, ""},
		{"folded value", "llm:\n  key: >-\n    x\n", on, ""},
		{"JSON", `{"a": 1}`, on, ""},
		{"end of the document", "a: 1\n...\n", on, ""},
		{"no YAML", "a: [\n", on, ""},
	} {
		for _, newline := range []string{"\n", "\r\n"} {
			if !strings.Contains(c.text, "\n") {
				newline = "\n"
			}
			got, err := editLLM(strings.ReplaceAll(c.text, "\n", newline), c.settings)
			if want := strings.ReplaceAll(c.want, "\n", newline); got != want || errors.Is(err, errLayout) != (want == "") {
				t.Errorf("%s:\n got %q, %v\nwant %q", c.name, got, err, want)
			}
		}
	}
}

// Whatever a section looks like, an edit either fails or leaves its neighbours and all comments.
func TestEditLLMKeepsTheRest(t *testing.T) {
	pieces := []string{"\n  url: x", "\n  model: 'y'", "\n  key: \"${file:/k}\"", " {", "}", ", ", "url: x", "model: y", " # c\n", "\n", "\n  fields:", "\n    url: z", "'", "[", "]"}
	random, edited := rand.New(rand.NewPCG(63, 1)), 0
	for range 5000 {
		section := "llm:"
		for range random.IntN(7) {
			section += pieces[random.IntN(len(pieces))]
		}
		value := []string{"", "new"}
		got, err := editLLM("a: 1\n"+section+"\nb: 2\n", []setting{{"url", value[random.IntN(2)]}, {"model", value[random.IntN(2)]}, {"key", ""}})
		if err != nil {
			continue
		}
		if edited++; !strings.HasPrefix(got, "a: 1\n") || !strings.HasSuffix(got, "\nb: 2\n") || strings.Count(got, "# c") != strings.Count(section, "# c") {
			t.Errorf("%q became %q", section, got)
		}
	}
	if edited < 1000 {
		t.Errorf("only %d were edited", edited)
	}
}
