package assemble

import (
	"crypto/x509"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"sluice/config"
	"sluice/filter"
	"sluice/filter/llm"
	"sluice/internal/pemfile"
)

const (
	// longestLLMDeadline is 2 minutes. Many senders wait only 5 for the reply to their message, and servers no longer for it.
	longestLLMDeadline = 2 * time.Minute
	mostLLMAtOnce      = 1000
)

var fieldName = regexp.MustCompile(`^[\w.-]{1,64}$`)

// checkLLM sets l.LLMSettings.
func (l *Loaded) checkLLM() {
	c := &l.LLM
	for name := range c.Fields {
		if !fieldName.MatchString(name) {
			l.Errorf("llm.fields", `"fields": a name has other than letters, digits, _, - and .`)
		}
	}
	if c.URL == "" {
		if c.Model != "" && !l.Faulty("llm.url") {
			l.Warnf("llm.model", `no model is asked without "url"`)
		}
		return
	}
	u, err := llm.ParseURL(c.URL)
	if err != nil {
		l.Errorf("llm.url", `"url": %v`, err)
		return
	}
	s := &llm.Settings{
		URL: u, Model: c.Model, Key: strings.TrimSpace(string(c.Key)), Fields: map[string]json.RawMessage{},
		HeaderOnly: c.Send == "header", Deadline: c.Deadline, PerDay: c.PerDay, AtOnce: c.AtOnce,
	}
	l.LLMSettings = s
	if c.Model == "" && !l.Faulty("llm.model") {
		l.Errorf("llm.url", `"model" is missing: name one that the server has`)
	}
	if strings.ContainsFunc(s.Key, func(r rune) bool { return r < ' ' || r > '~' }) {
		l.Errorf("llm.key", `"key": want one line of ASCII`)
	}
	switch {
	case u.Scheme == "https" || s.IsPrivate():
	case s.Key != "":
		l.Errorf("llm.url", `"url": a key needs https, unless the server is named by a private address`)
	default:
		l.Warnf("llm.url", "without https, anybody on the way can read the excerpts and change the answers")
	}
	if c.Deadline > longestLLMDeadline {
		l.Errorf("llm.deadline", `"deadline": more than %s, for which senders may not wait`, config.FormatDuration(longestLLMDeadline))
	}
	if c.AtOnce > mostLLMAtOnce {
		l.Errorf("llm.at_once", `"at_once": more than %d`, mostLLMAtOnce)
	}
	for name, value := range c.Fields {
		s.Fields[name] = json.RawMessage(value)
		if name == "model" || name == "messages" || name == "stream" && value != "false" {
			l.Errorf("llm.fields["+name+"]", "%q cannot be set here", name)
		}
	}
	if c.CA == "" {
		return
	}
	if s.CA, err = pemfile.Read(c.CA); err != nil {
		l.Errorf("llm.ca", "%v", err)
	} else if !x509.NewCertPool().AppendCertsFromPEM(s.CA) {
		l.Errorf("llm.ca", "%s has no certificate", c.CA)
	}
}

// ListNotes returns what an operator should know of a valid configuration, although it may well be meant.
func (l *Loaded) ListNotes() config.Problems {
	notes := slices.Concat(l.listAdminNotes(), l.WideRights())
	if l.LLMSettings == nil {
		return notes
	}
	return append(notes, l.ProblemAt("llm.url", l.DescribeLLM(), true))
}

// DescribeLLM says what goes to the language model, which must be on.
func (l *Loaded) DescribeLLM() string {
	s := l.LLMSettings
	what, whose, further := "sender, subject and the beginning of the text", "strangers'", ""
	if l.LLM.Read == "regulars" {
		whose = "strangers' and regular senders'"
	}
	if s.HeaderOnly {
		what = "sender and subject"
	}
	if strings.HasSuffix(s.Model, ":cloud") || strings.HasSuffix(s.Model, "-cloud") {
		further = "; Ollama passes requests for such a name on to ollama.com"
	}
	return fmt.Sprintf("%s of %s mail go to the model %q at %s%s", what, whose, s.Model, s.Where(), further)
}

func (b *builder) buildLLM() []filter.Entry {
	if b.LLMSettings == nil {
		return nil
	}
	b.built.LLM = &llm.Module{
		Model: llm.New(*b.LLMSettings, b.Log), Exempt: b.Auth.Exempt, Known: b.NewKnownSenders(b.Memory), Sites: b.KnownSites, Skips: b.skipLearning(),
		Outdated: b.Outdated, ReadsRegulars: b.LLM.Read == "regulars",
	}
	return []filter.Entry{b.built.LLM.Entry()}
}
