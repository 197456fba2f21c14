package llm

import (
	"slices"
	"strings"
	"testing"
)

var answerCases = map[string]Word{
	"spam": Spam, " Fraud.\n": Fraud, "**BULK**": Bulk, `"good"`: Good, "`unsure`": Unsure,
	`{"answer":"spam"}`: Spam, "{\n  \"Answer\": \"Good\"\n}": Good,
	"```json\n{\"answer\": \"fraud\"}\n```": Fraud, "```\nspam\n```": Spam, "```text\nbulk```": Bulk, // rspamd 5067
	"<think>good or not?</think>\nfraud": Fraud, "spam?\n</think>\n\n```\ngood\n```": Good, "[THINK]spam[/THINK]good": Good,
	"<|channel|>analysis<|message|>good?<|end|><|start|>assistant<|channel|>final<|message|>spam": Spam,

	"": "", "null": "", "{}": "", "This is not spam": "", "spam or fraud": "", "spammy": "", "<think>spam": "",
	"spam\nReason: it sells pills": "", `{"answer":"spam"`: "", `{"answer":["spam"]}`: "", `{"answer":"spam\r\nX-Evil: 1"}`: "",
}

func TestParseWord(t *testing.T) {
	for content, want := range answerCases {
		if got := parseWord(content); got != want {
			t.Errorf("%q gives %q, want %q", content, got, want)
		}
	}
}

func TestReadCompletion(t *testing.T) {
	choice := func(inner string) string { return `{"choices":[{` + inner + `}]}` }
	for body, want := range map[string]Answer{
		`{"choices":[{"message":{"content":"spam"}}],"usage":{"prompt_tokens":7,"completion_tokens":2}}`: {Word: Spam, PromptTokens: 7, AnswerTokens: 2},
		`{"choices":[{"message":{"content":"spam"}}],"usage":{"prompt_tokens":-7}}`:                      {Word: Spam},
		`{"choices":[{"message":{"content":"spam"}}],"usage":"none"}`:                                    {Word: Spam},

		choice(`"message":{"content":"good","reasoning":"spam","reasoning_content":"spam"}`):                                         {Word: Good},
		choice(`"message":{"content":[{"type":"thinking","thinking":[]},{"type":"text","text":"fr"},{"type":"text","text":"aud"}]}`): {Word: Fraud},
		choice(`"finish_reason":"length","message":{"content":null,"reasoning":"spam"}`):                                             {Cause: cutOff},
		choice(`"finish_reason":"content_filter","message":{"content":null}`):                                                        {Cause: filtered},
		choice(`"message":{"content":7}`): {Cause: nonsense},

		"<html>Welcome</html>": {Cause: wrongURL}, "": {Cause: wrongURL}, `{"status":"ok"}`: {Cause: wrongURL},
	} {
		if got := readCompletion([]byte(body)); got != want {
			t.Errorf("%s gives %+v, want %+v", body, got, want)
		}
	}
}

func FuzzReadCompletion(f *testing.F) {
	for content := range answerCases {
		f.Add(content)
	}
	f.Add(`{"choices":[{"message":{"content":[{"type":"text","text":"spam"}]}}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		if a := readCompletion([]byte(text)); (a.Word == "") == (a.Cause == "") || a.Word != "" && !slices.Contains(Words, a.Word) {
			t.Errorf("%+v", a)
		}
		if w := parseWord(text); !strings.Contains(text, `\`) && !strings.Contains(strings.ToLower(text), string(w)) {
			t.Errorf("%q is not in the answer", w)
		}
	})
}
