package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"sluice/cmd/proxy/cli"
	"sluice/cmd/proxy/llmtrial"
	"sluice/filter/literal"
	"sluice/test/llmtest"
)

func modelFlags(url string) []string {
	return []string{"--set", "llm.url=" + url, "--set", "llm.model=m"}
}

// modelFile returns the flag for a configuration with a model. more has further keys of llm.
func modelFile(t *testing.T, url, more string) string {
	return "--config=" + filepath.Join(files(t, map[string]string{"c": baseConfig + fmt.Sprintf("llm: {url: %q, %s}\n", url, more)}), "c")
}

var listExamples = sync.OnceValue(llmtrial.Examples)

// knowExamples is the script of a model that is right about the built-in examples.
func knowExamples(w http.ResponseWriter, r llmtest.Request) {
	word := "good"
	for _, x := range listExamples() {
		if before, _, _ := strings.Cut(x.Subject, "12"); x.Spam && strings.Contains(r.Excerpt, before) { // digits are masked
			word = "spam"
		}
	}
	llmtest.Say(word)(w, r)
}

func TestLLMTestOnExamples(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		script   llmtest.Script
		code     int
		requests int
		want     string
	}{
		{knowExamples, cli.ExitDone, 127, "Verdict: use. It recognised 12 of 12 spam messages, and would tag 0 of 115"},
		{llmtest.Say("spam"), cli.ExitFailed, 3, "Verdict: do not use. It would tag"},
		{llmtest.Say("unsure"), cli.ExitFailed, 14, "Verdict: do not use. It recognised only 0 of"},
		{llmtest.Say("canary"), cli.ExitFailed, 10, "none of the five words"},
		{llmtest.Fail(401, "No canary-key"), cli.ExitFailed, 4, "Verdict: do not use. The model could not be asked: its server does not accept the key. Correct llm.key. The server says: \"No [redacted]\".\n"},
		{llmtest.Fail(400, "No credit"), cli.ExitFailed, 22, `The server says: "No credit".`},
	} {
		model := llmtest.Start(t, c.script)
		code, out, stderr := command(t, "", "llm", "test", modelFile(t, model.URL, "model: m, key: canary-key"))
		if made := len(model.Excerpts()); code != c.code || !strings.Contains(out, c.want) || strings.Contains(out+stderr, "canary") || made != c.requests ||
			!strings.Contains(stderr, `127 requests with built-in examples to the model "m" at `+strings.TrimSuffix(model.URL, "/v1")) {
			t.Errorf("want %q: exit %d after %d requests\n%s%s", c.want, code, made, stderr, out)
		}
	}
}

// storedLetter returns the n-th of many different messages, as a server has stored it.
func storedLetter(n int, to, subject string) string {
	return fmt.Sprintf("Delivered-To: %s\nAuthentication-Results: mx.test; dkim=pass header.d=firm.test\nFrom: Bo <bo%d@firm.test>\nTo: <%[1]s>\n"+
		"Date: Mon, 3 Jan 2022 10:00:00 +0000\nMessage-ID: <%[2]d@firm.test>\nSubject: %s\n\nHello, the minutes of our meeting are in the usual folder.\n", to, n, subject)
}

func TestLLMTestOnFolders(t *testing.T) {
	t.Parallel()
	mail := map[string]string{"ann/.Junk/cur/gtube": storedLetter(0, "ann@y.test", literal.GTUBE()), "ann/cur/odd": storedLetter(1, "ann@y.test", "Pills, as you asked")}
	for n := range 30 {
		mail[fmt.Sprint("ann/cur/", n)] = storedLetter(n, "ann@y.test", "Minutes")
		mail[fmt.Sprint("bea/cur/", n)] = storedLetter(n, "bea@y.test", "canary")
		mail[fmt.Sprint("bea/cur/list", n)] = storedLetter(n, "list@elsewhere.test", "canary")
		mail[fmt.Sprint("ann/.Sent/cur/", n)] = storedLetter(n, "bo@firm.test", "canary")
		mail[fmt.Sprint("ann/.Junk/cur/", n%9)] = storedLetter(n%9, "ann@y.test", "[SPAM] Pills")
	}
	model := llmtest.Start(t, func(w http.ResponseWriter, r llmtest.Request) {
		llmtest.Say(map[bool]string{true: "spam", false: "good"}[strings.Contains(r.Excerpt, `"subject":"Pills`)])(w, r)
	})
	folder := files(t, mail)
	conf := files(t, map[string]string{"c": baseConfig + "mailboxes: {bea@y.test: {rules: {llm.spam: {off: true}, llm.fraud: {off: true}}}}\n"})
	test := func(more ...string) (r llmtrial.Result, stderr string, sent []string) {
		before := len(model.Excerpts())
		_, out, stderr := command(t, "", append(append([]string{"llm", "test", folder, "--json", "--config", filepath.Join(conf, "c")}, modelFlags(model.URL)...), more...)...)
		_ = json.Unmarshal([]byte(out), &r)
		return r, stderr, model.Excerpts()[before:]
	}
	r, stderr, sent := test()
	if all := strings.Join(sent, "\n"); len(sent) != 40 || !strings.Contains(stderr, "40 requests with excerpts of your mail") ||
		strings.Contains(all, "canary") || strings.Contains(all, `"from_authenticated":false`) {
		t.Errorf("%s%s", stderr, all)
	}
	if got := fmt.Sprint(r.Verdict, r.Spam, r.Good, r.PromptTokens); got != "do not use{10 1 10 9 9 0} {31 0 1 31 1 0} 400" ||
		len(r.Mistakes) != 1 || !strings.HasSuffix(r.Mistakes[0].Name, "odd") {
		t.Errorf("%s, %v", got, r.Mistakes)
	}
	r, _, sent = test("--sample", "3")
	if _, _, again := test("--sample", "3"); r.Good.Messages != 3 || r.Spam.Messages != 3 || r.IsUsable() || fmt.Sprint(again) != fmt.Sprint(sent) {
		t.Errorf("a sample of 3: %+v\n%s\n%s", r, sent, again)
	}
	if _, stderr, sent := test("--dry-run"); len(sent) > 0 || !strings.Contains(stderr, "40 requests") {
		t.Errorf("a dry run: %s%s", stderr, sent)
	}
}

func TestLLMTestQuotesNoErrorAboutMail(t *testing.T) {
	t.Parallel()
	model := llmtest.Start(t, func(w http.ResponseWriter, r llmtest.Request) { llmtest.Fail(400, "Bad input: "+r.Excerpt)(w, r) })
	folder := files(t, map[string]string{"ann/cur/1": storedLetter(1, "ann@y.test", "canary")})
	_, out, stderr := command(t, "", "llm", "test", folder, modelFile(t, model.URL, "model: m"))
	if !strings.Contains(out, "Bad input") || strings.Contains(out+stderr, "canary") {
		t.Error(stderr, out)
	}
}

func TestLLMShow(t *testing.T) {
	t.Parallel()
	model := llmtest.Start(t, llmtest.Say("good"))
	letter := storedLetter(1, "ann@y.test", "[SPAM] Code 4711 for ann@y.test")
	for _, c := range []struct {
		flags    []string
		want, no string
	}{
		{nil, `\"subject\":\"Code #### for [recipient]\",\"text\":\"Hello, the minutes`, "4711"},
		{[]string{modelFile(t, model.URL, "model: m, send: header, key: canary-key")}, `"model": "m"`, "minutes"},
	} {
		code, out, stderr := command(t, letter, append([]string{"llm", "show", "-"}, c.flags...)...)
		if code != cli.ExitDone || !json.Valid([]byte(out)) || !strings.Contains(out, c.want) || strings.Contains(out, c.no) || strings.Contains(out, "canary") {
			t.Errorf("exit %d\n%s%s", code, stderr, out)
		}
	}
	if code, _, stderr := command(t, "From: a@x.test\n\n", "llm", "show", "-"); code != cli.ExitFailed || !strings.Contains(stderr, "neither subject nor text") || len(model.Excerpts()) > 0 {
		t.Errorf("exit %d, %d requests: %s", code, len(model.Excerpts()), stderr)
	}
}

func TestLLMSettings(t *testing.T) {
	t.Parallel()
	script := filepath.Join(t.TempDir(), "own.sh")
	shellModule(t, script, "spam")
	own := fmt.Sprintf("modules: [{name: llm, command: [/bin/bash, %q]}]\nrules: {llm.spam: {score: 2}}\n", script)
	for _, c := range []struct {
		extra, want string
		code        int
	}{
		{`llm: {url: "https://api.example.test/canary/v1?k=canary", model: m, key: canary-key}`, `the text of strangers' mail go to the model "m" at https://api.example.test` + "\n", cli.ExitDone},
		{`llm: {url: "http://ollama:11434/v1", model: "big:cloud", key: canary-key, send: header}`, "note: sender and subject of strangers' mail", cli.ExitDone},
		{`llm: {url: "http://127.0.0.1:11434/v1", model: "big:cloud"}`, "on to ollama.com", cli.ExitDone},
		{`llm: {url: "http://api.example.test/v1", model: m}`, "without https", cli.ExitWarnings},
		{`llm: {model: m}`, `without "url"`, cli.ExitWarnings},
		{`llm: {url: "http://api.example.test/v1", model: m, key: canary-key}`, "a key needs https", cli.ExitFailed},
		{`llm: {url: "https://me:canary-key@api.example.test/v1", model: m}`, "into llm.key", cli.ExitFailed},
		{`llm: {url: "localhost:11434", model: m}`, "want http://HOST:PORT/v1", cli.ExitFailed},
		{`llm: {url: "http://localhost/v1"}`, `"model" is missing`, cli.ExitFailed},
		{`llm: {url: "http://localhost/v1", model: m, deadline: 5m}`, "more than 2m", cli.ExitFailed},
		{`llm: {url: "http://localhost/v1", model: m, per_day: 0}`, "per_day", cli.ExitFailed},
		{`llm: {url: "http://localhost/v1", model: m, fields: {stream: true}}`, `"stream" cannot be set`, cli.ExitFailed},
		{`llm: {url: "http://localhost/v1", model: m, ca: /no/such}`, "/no/such", cli.ExitFailed},
		// Somebody's module may have had the name before ours.
		{own, "good", cli.ExitDone},
		{own + `llm: {url: "http://localhost/v1", model: m}`, "built-in", cli.ExitFailed},
	} {
		if code, out, _ := command(t, baseConfig+c.extra+"\n", "check-config", "--strict", "-"); code != c.code || !strings.Contains(out, c.want) || strings.Contains(out, "canary") {
			t.Errorf("%s: exit %d\n%s", c.extra, code, out)
		}
	}
}

func TestLLMFieldsKeepTheirTypes(t *testing.T) {
	t.Parallel()
	text := baseConfig + `llm: {url: "http://localhost/v1", model: m, fields: {temperature: null, top_p: 0.5, reasoning_effort: none, stop: [a, b], kwargs: {think: false}}}` + "\n"
	for range 2 { // the second time from its dump
		conf := filepath.Join(files(t, map[string]string{"c": text}), "c")
		_, out, stderr := command(t, storedLetter(1, "ann@y.test", "Minutes"), "llm", "show", "-", "--config", conf)
		out = strings.Join(strings.Fields(out), "")
		for _, want := range []string{`"top_p":0.5`, `"reasoning_effort":"none"`, `"stop":["a","b"]`, `"kwargs":{"think":false}`} {
			if !strings.Contains(out, want) || strings.Contains(out, "temperature") {
				t.Errorf("no %s in %s%s", want, stderr, out)
			}
		}
		_, text, _ = command(t, "", "config", "dump", "--config", conf)
	}
}

func TestLLMTestSendsAKeyOnlyToItsServer(t *testing.T) {
	tell := func(w http.ResponseWriter, r llmtest.Request) {
		llmtest.Fail(map[bool]int{true: 402, false: 401}[r.Header.Get("Authorization") != ""], "")(w, r)
	}
	own, other := llmtest.Start(t, tell), llmtest.Start(t, tell)
	want := func(url string, hasKey bool) {
		t.Helper()
		_, out, stderr := command(t, "", "llm", "test", modelFile(t, own.URL, "model: m, key: canary-key"), "--set", "llm.url="+url)
		if strings.Contains(out, "quota") != hasKey {
			t.Error(stderr, out)
		}
	}
	want(own.URL, true)
	want(other.URL, false)
	t.Setenv("SLUICE_LLM__KEY", "canary-other")
	want(other.URL, true)
}

func TestStoredMailIsAsPrivateAsLiveMail(t *testing.T) {
	t.Parallel()
	model, letter := llmtest.Start(t, llmtest.Say("good")), storedLetter(1, "ann@y.test", "Minutes")
	text := baseConfig + fmt.Sprintf("llm: {url: %q, model: m}\n", model.URL)
	folder := files(t, map[string]string{
		"off":   text + "aliases: {doc@y.test: ann@y.test}\nmailboxes: {doc@y.test: {rules: {llm.spam: {off: true}, llm.fraud: {off: true}}}}\n",
		"empty": text + fmt.Sprintf("console: {secret: 0123456789abcdef0123456789abcdef}\nstores: [{name: disk, url: \"file://%s\"}]\n", t.TempDir()),
	})
	for _, c := range []struct{ config, old, next, want string }{
		{"off", "\nTo: <ann", "\nTo: <doc", "are off"},
		{"off", "\nTo: <ann@y.test>", "", "are off"},
		{"off", "bo1@firm.test", "bea@y.test", "your own domains"},
		{"off", "Authentication-Results: mx.test; dkim=pass header.d=firm.test", "Received: from pc (pc [10.0.0.7]) by mx.test", "domains or networks"},
		{"off", "Subject:", "In-Reply-To: <1@y.test>\nSubject:", "your own mail"},
		{"off", "From: Bo <bo1", "Return-Path: <>\nFrom: <mailer-daemon", "your own mail"},
		{"empty", "", "", "the stores are empty"},
	} {
		file := filepath.Join(files(t, map[string]string{"1.eml": strings.Replace(letter, c.old, c.next, 1)}), "1.eml")
		for _, verb := range []string{"show", "test"} {
			_, _, stderr := command(t, "", "llm", verb, file, "--config", filepath.Join(folder, c.config))
			if !strings.Contains(stderr, c.want) || len(model.Excerpts()) > 0 {
				t.Errorf("llm %s, %q: %d requests, %s", verb, c, len(model.Excerpts()), stderr)
			}
		}
	}
}
