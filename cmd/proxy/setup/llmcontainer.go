package setup

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"sluice/cmd/proxy/llmtrial"
	"sluice/daemon/assemble"
	"sluice/filter/llm"
)

const (
	// passedVariable and passedFile have the digest of a model that has passed its test. Without a volume only the variable lasts.
	passedVariable = variablePrefix + "LLM_PASSED"
	passedFile     = volumeKeys + "/llm.passed"

	// A server that does not answer is tried again after firstPause, and then at twice the distance each time.
	// The longest pause is an hour, as a try may cost a whole test.
	firstPause   = 5 * time.Second
	longestPause = time.Hour
)

// An UntestedLLM is a container's language model that has yet to pass its test. The container runs without it until then.
type UntestedLLM struct {
	host     *Host
	settings []setting
	conf     *assemble.Loaded
	digest   string
	stores   bool
}

// planContainerLLM checks the variables of the language model. It returns nil if they name none.
func (p *Plan) planContainerLLM(environ []string) (*UntestedLLM, error) {
	a := &p.answers
	if a.LLMURL == "" || p.host.has(ownConfig) {
		return nil, nil
	}
	if a.LLMModel == "" {
		return nil, fmt.Errorf("%s is not set. Name a model that the server has", nameVariable("llm-model"))
	}
	m := &UntestedLLM{host: p.host, stores: p.stores(), settings: []setting{{"url", a.LLMURL}, {"model", a.LLMModel}, {"send", a.LLMSend}, {"read", a.LLMRead}}}
	if a.LLMKey != "" {
		if _, err := readLLMKey(a.LLMKey); err != nil {
			return nil, errors.New(replaceFlags(err.Error()))
		}
		m.settings = append(m.settings, setting{"key", formatReference(a.LLMKey)})
	}
	text, err := editLLM(draftConfig, m.settings)
	if err == nil {
		m.conf, err = loadText(text, slices.DeleteFunc(slices.Clone(environ), func(v string) bool { return !strings.HasPrefix(v, "SLUICE_LLM__") }))
	}
	if err == nil && m.conf.LLM.URL != a.LLMURL {
		err = errors.New("SLUICE_LLM__URL would bypass its test and get its key. Remove that variable")
	}
	if err != nil {
		return nil, fmt.Errorf("the language model of %s: %s", nameVariable("llm-url"), withoutPosition(err))
	}
	s := m.conf.LLMSettings
	tested, _ := json.Marshal([]any{s.URL.String(), s.Model, s.HeaderOnly}) // a new key is no new model
	m.digest = fmt.Sprintf("%.8x", sha256.Sum256(tested))
	return m, nil
}

func (m *UntestedLLM) hasPassed(environ []string) bool {
	text, _ := os.ReadFile(m.host.path(passedFile)) // then it has not
	return strings.TrimSpace(string(text)) == m.digest || slices.ContainsFunc(environ, func(v string) bool {
		value, is := strings.CutPrefix(v, passedVariable+"=")
		return is && strings.Trim(value, "\"' \r") == m.digest
	})
}

func (m *UntestedLLM) turnOn() error {
	old, err := os.ReadFile(m.host.path(ConfigFile))
	if err != nil {
		return err
	}
	next, err := editLLM(string(old), m.settings)
	if err != nil {
		return err
	}
	return replaceConfig(m.host, string(old), next)
}

// Await tests the model as soon as its server answers, and reports whether it has passed and is in the configuration.
// It prints why not, each reason once. after is time.After; if it is nil, the server is tried only once.
func (m *UntestedLLM) Await(ctx context.Context, after func(time.Duration) <-chan time.Time, out io.Writer) bool {
	name := fmt.Sprintf("the language model %q at %s", m.conf.LLMSettings.Model, m.conf.LLMSettings.Where())
	progress, printed := out, llm.Cause("")
	for pause := firstPause; ; pause, progress = min(2*pause, longestPause), io.Discard {
		cause, quote, err := m.test(ctx, progress, out)
		switch {
		case ctx.Err() != nil:
			return false
		case err != nil:
			fmt.Fprintf(out, "sluice: %s stays off: %v. Mail is filtered without it.\n", name, err)
			return false
		case cause == "":
			m.remember(out)
			return true
		case cause != printed:
			fmt.Fprintf(out, "sluice: %s is off until it can be tested: %s Mail is judged without it, and the container keeps trying.\n", name, m.explain(cause)+quote)
			printed = cause
		}
		if after == nil {
			return false
		}
		select {
		case <-after(pause):
		case <-ctx.Done():
			return false
		}
	}
}

// test turns the model on if it passes. A cause is the server's, and may go away; an error stays.
func (m *UntestedLLM) test(ctx context.Context, progress, out io.Writer) (cause llm.Cause, quote string, err error) {
	result, err := llmtrial.RunExamples(ctx, m.conf, progress)
	if err != nil {
		return "", "", err
	}
	if result.IsUsable() {
		result.Print(out)
		return "", "", m.turnOn()
	}
	if cause := findServerFault(result); cause != "" {
		return cause, result.Quote, nil
	}
	return "", "", fmt.Errorf("it has failed its test. %s", keysAsVariables.Replace(strings.TrimSuffix(result.Reason, ".")))
}

// findServerFault returns a cause for which answers are missing and another try may fare better, or "".
func findServerFault(r *llmtrial.Result) llm.Cause {
	if r.Cause != "" {
		return r.Cause
	}
	for _, cause := range slices.Sorted(maps.Keys(r.Unanswered)) {
		if cause.IsOfServer() && len(r.Mistakes) == 0 {
			return cause
		}
	}
	return ""
}

var keysAsVariables = strings.NewReplacer("llm.url", nameVariable("llm-url"), "llm.model", nameVariable("llm-model"), "llm.key", nameVariable("llm-key"),
	"llm.deadline", "SLUICE_LLM__DEADLINE", "llm.at_once", "SLUICE_LLM__AT_ONCE", "llm.ca", "SLUICE_LLM__CA")

func (m *UntestedLLM) explain(cause llm.Cause) string {
	text := keysAsVariables.Replace(cause.Explain())
	if cause == llm.Unreachable && isLoopback(m.conf.LLMSettings.URL.Hostname()) {
		text += " That address is the container itself; its host is host.docker.internal."
	}
	return text
}

// remember spares later starts the test. deploy/compose/start reads the variable from the end of the line.
func (m *UntestedLLM) remember(out io.Writer) {
	fmt.Fprintln(out, "Note:", describeLLM(m.conf))
	if !m.stores || placeFile(m.host.path(passedFile), []byte(m.digest+"\n"), 0o600, -1, os.Rename) != nil {
		fmt.Fprintf(out, "Note: Later starts skip the test with %s=%s\n", passedVariable, m.digest)
	}
}
