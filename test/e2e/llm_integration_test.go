//go:build integration

package e2e

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"sluice/cmd/proxy/cli"
	"sluice/cmd/proxy/llmtrial"
	"sluice/test/llmtest"
	"sluice/test/smtptest"
)

// Their model proves the protocol: each answer is one of the words, and few are right.
func TestRealModelServers(t *testing.T) {
	smtptest.Unraced(t, "the servers take the time")
	t.Parallel()
	for name, c := range map[string]struct {
		start func(testing.TB) llmtest.Real
		spoil func(*llmtest.Real)
		want  string
	}{
		"llama-server": {llmtest.StartLlamaServer, func(s *llmtest.Real) { s.Key = "canary-wrong" }, "Correct llm.key"},
		"Ollama":       {llmtest.StartOllama, func(s *llmtest.Real) { s.Model = "absent" }, "Correct llm.model"},
	} {
		t.Run(name, func(t *testing.T) {
			test := func(s llmtest.Real) (r llmtrial.Result) {
				keys := fmt.Sprintf("model: %s, key: %s, deadline: 2m", s.Model, cmp.Or(s.Key, "unused"))
				code, out, stderr := command(t, "", "llm", "test", "--json", modelFile(t, s.URL, keys))
				if err := json.Unmarshal([]byte(out), &r); err != nil || code != cli.ExitFailed || r.Verdict != llmtrial.DoNotUse || strings.Contains(out+stderr, "canary") {
					t.Fatalf("exit %d\n%s%s", code, stderr, out)
				}
				return r
			}
			server := c.start(t)
			if r := test(server); r.Cause != "" || len(r.Unanswered) > 0 || r.Requests != r.Good.Asked+r.Spam.Asked || r.PromptTokens < 200 || r.AnswerTokens < 1 {
				t.Errorf("%+v", r)
			}
			if r := test(llmtest.Real{URL: server.URL + "/v1", Model: server.Model, Key: server.Key}); !strings.Contains(r.Reason, "Correct llm.url") {
				t.Errorf("with a wrong path: %s", r.Reason)
			}
			if c.spoil(&server); !strings.Contains(test(server).Reason, c.want) {
				t.Errorf("no %q in: %s", c.want, test(server).Reason)
			}
		})
	}
}
