package setup

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sluice/test/llmtest"
	"sluice/test/smtptest"
)

// start prepares a container, and reports whether its model is on at once.
func (h *fakeHost) start(variables ...string) (m *UntestedLLM, isOn bool) {
	h.t.Helper()
	m, err := h.prepareLLM(variables...)
	if err != nil {
		h.t.Fatal(err)
	}
	return m, h.load().LLMSettings != nil
}

func TestContainerStartsWithoutItsLLMAndKeepsTrying(t *testing.T) {
	h := newContainer(t)
	server, script := llmtest.Start(t, llmtest.Fail(http.StatusInternalServerError, "")), answerRightly(t, firstKey)
	variables := []string{"SETUP_STORE=settings", "SETUP_LLM_URL=" + server.URL, "SETUP_LLM_MODEL=a", "SETUP_LLM_KEY=" + h.writeKey(firstKey)}
	m, isOn := h.start(variables...)
	if isOn || len(server.Excerpts()) > 0 {
		t.Fatal("the start has waited for the model, or has not tested it")
	}
	var pauses []time.Duration
	var requests atomic.Int32
	after := func(pause time.Duration) <-chan time.Time {
		switch pauses = append(pauses, pause); len(pauses) {
		case 2: // it fails at every other request
			server.Follow(func(w http.ResponseWriter, r llmtest.Request) {
				[]llmtest.Script{script, llmtest.Fail(http.StatusInternalServerError, "")}[requests.Add(1)%2](w, r)
			})
		case 3:
			server.Follow(script)
		}
		over := make(chan time.Time)
		close(over)
		return over
	}
	var out strings.Builder
	if !m.Await(t.Context(), after, &out) || h.load().LLMSettings.Key != firstKey || strings.Count(out.String(), "keeps trying") != 1 ||
		!slices.Equal(pauses, []time.Duration{firstPause, 2 * firstPause, 4 * firstPause}) {
		t.Fatal(pauses, &out)
	}
	if m, isOn := h.start(variables...); m != nil || !isOn {
		t.Error("the volume has not kept that it passed")
	}
	for _, change := range []string{"SETUP_LLM_MODEL=b", "SETUP_LLM_SEND=header", "SETUP_LLM_URL=http://ollama/v1", "SETUP_LLM_URL=", "SETUP_LLM_URL=no"} {
		if _, isOn := h.start(append(variables, change)...); isOn {
			t.Errorf("it is on with %s", change)
		}
	}
}

func TestContainerWithoutVolumeRemembersItsLLMByAVariable(t *testing.T) {
	h := newContainer(t)
	variables := []string{"SETUP_LLM_URL=" + llmtest.Start(t, answerRightly(t, "")).URL, "SETUP_LLM_MODEL=a"}
	m, _ := h.start(variables...)
	var out strings.Builder
	m.Await(t.Context(), nil, &out)
	variables = append(variables, strings.TrimSpace(regexp.MustCompile(` SETUP_LLM_PASSED=\w+\n`).FindString(out.String())))
	if m, isOn := h.start(variables...); m != nil || !isOn || h.has(stateFolder) {
		t.Error(&out)
	}
	if _, isOn := h.start(append(variables, "SETUP_LLM_MODEL=b")...); isOn {
		t.Error("the variable counts for another model")
	}
}

func TestContainerLeavesABadLLMOff(t *testing.T) {
	h := newContainer(t)
	m, _ := h.start("SETUP_LLM_URL="+llmtest.Start(t, llmtest.Say("spam")).URL, "SETUP_LLM_MODEL=a")
	var out strings.Builder
	if m.Await(t.Context(), func(time.Duration) <-chan time.Time { panic("it tries again") }, &out) || h.load().LLMSettings != nil {
		t.Error(h.readConfig())
	}
	wantWords(t, out.String(), "stays off: it has failed its test. It would tag", "Try a larger model")
}

func TestContainerExplainsMistakesAboutItsLLM(t *testing.T) {
	h := newContainer(t)
	variables := []string{"SETUP_LLM_URL=http://" + smtptest.FreeAddr(t), "SETUP_LLM_MODEL=a", "SETUP_LLM_KEY=" + h.writeKey(firstKey)}
	m, _ := h.start(variables...)
	var out strings.Builder
	m.Await(t.Context(), nil, &out)
	wantWords(t, out.String(), "port in SETUP_LLM_URL", "host.docker.internal")
	for variable, want := range map[string]string{
		"SETUP_LLM_KEY=" + firstKey:               "SETUP_LLM_KEY: no such file",
		"SETUP_LLM_URL=http://ai.example.test/v1": "a key needs https",
		"SLUICE_LLM__URL=http://ollama/v1":        "Remove that variable",
	} {
		err := h.prepare(append(variables, variable)...)
		if text := fmt.Sprint(err); !strings.Contains(text, want) || strings.Contains(text, "\n") || strings.Contains(text, firstKey) {
			t.Errorf("%s: %v", variable, err)
		}
	}
}
