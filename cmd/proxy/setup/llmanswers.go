package setup

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"sluice/filter/llm"
	"sluice/internal/textfile"
)

// HasLLM reports whether an answer is about the language model.
func (a *Answers) HasLLM() bool { return a.LLMURL+a.LLMModel+a.LLMKey+a.LLMSend+a.LLMRead != "" }

func (a *Answers) withoutLLM() Answers {
	rest := *a
	rest.LLMURL, rest.LLMModel, rest.LLMKey, rest.LLMSend, rest.LLMRead = "", "", "", "", ""
	return rest
}

func (a *Answers) isEmpty() bool { return a.formatCommand() == new(Answers).formatCommand() }

func parseLLMURL(text string) (string, error) {
	if word, _ := parseYesNo(text); word == no {
		return no, nil
	}
	if u, err := llm.ParseURL(text); err != nil || !isPlain(text) || strings.Contains(u.Path, " ") {
		return "", errors.New("want http://HOST:PORT/v1 or https://HOST/v1, without a password, or no")
	}
	return text, nil
}

func parseLLMModel(text string) (string, error) {
	if !isPlain(text) || strings.TrimSpace(text) != text {
		return "", errors.New("want a model's name, without control characters and without ${")
	}
	return text, nil
}

func parseLLMSend(text string) (string, error) {
	text = strings.ToLower(text)
	if text != "text" && text != "header" {
		return "", errors.New("want text or header")
	}
	return text, nil
}

func parseLLMRead(text string) (string, error) {
	text = strings.ToLower(text)
	if text != "strangers" && text != "regulars" {
		return "", errors.New("want strangers or regulars")
	}
	return text, nil
}

// parseLLMKey does not quote text, which may be the key itself.
func parseLLMKey(text string) (string, error) {
	if _, err := os.Stat(text); err != nil {
		return "", fmt.Errorf("%w; want a file that has the key, not the key itself", cmp.Or(errors.Unwrap(err), err))
	}
	name, err := filepath.Abs(text)
	if err == nil && (!isPlain(name) || strings.Contains(name, "}")) {
		return "", errors.New("want a path without control characters and without braces")
	}
	return name, err
}

func readLLMKey(file string) (string, error) {
	content, err := textfile.Read(file, textfile.MaxKey)
	if err != nil {
		return "", fmt.Errorf("--llm-key: %w", err)
	}
	if err := textfile.CheckEncoding(content); err != nil {
		return "", fmt.Errorf("--llm-key: %s is %w", file, err)
	}
	key := textfile.Trim(textfile.Transcode(content))
	if key == "" || strings.Contains(key, "${") || strings.ContainsFunc(key, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return "", fmt.Errorf("--llm-key: want only the key in %s, as one word", file)
	}
	return key, nil
}
