package setup

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"sluice/cmd/proxy/llmtrial"
	"sluice/test/llmtest"
	"sluice/test/smtptest"
)

const (
	firstKey, secondKey = "quokka-first", "walrus-second"

	reloadService = "systemctl reload sluice.service"
)

// answerRightly is the script of a model that passes the test, at a server that takes only this key, or none.
func answerRightly(t *testing.T, key string) llmtest.Script {
	examples := llmtrial.Examples()
	return func(w http.ResponseWriter, r llmtest.Request) {
		switch got := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "); {
		case got != key:
			if got != "" {
				t.Errorf("the server of %q got the key %q", key, got)
			}
			llmtest.Fail(http.StatusUnauthorized, "")(w, r)
		case slices.ContainsFunc(examples, func(x llmtrial.Example) bool { return x.Spam && strings.Contains(r.Excerpt, x.Subject) }):
			llmtest.Say("spam")(w, r)
		default:
			llmtest.Say("good")(w, r)
		}
	}
}

// newRunningHost returns a host that is set up, and whose file was edited since.
func newRunningHost(t *testing.T) *fakeHost {
	h := newHost(t)
	h.mustSetup(h.answers(), true, "")
	h.write(ConfigFile, strings.Replace(h.readConfig(), "greylist: doubt", "greylist:   doubt # Ann's", 1))
	h.outputs["systemctl is-active"], h.outputs["systemctl show"], h.ran = "", "107 "+keyGroup+"\n", nil
	return h
}

func (h *fakeHost) readConfig() string {
	text, _ := os.ReadFile(h.path(ConfigFile))
	return string(text)
}

func (h *fakeHost) writeKey(key string) string {
	h.write("/root/"+key[:6], key+"\r\n")
	return h.path("/root/" + key[:6])
}

func (h *fakeHost) change(a Answers, apply bool) (string, error) {
	var out strings.Builder
	c, err := NewLLMChange(&h.Host, a, apply)
	switch {
	case err != nil:
	case c == nil:
		h.t.Fatalf("%+v is no change of the model alone", a)
	case apply:
		err = c.Apply(h.t.Context(), &out)
	default:
		err = c.Propose(&out)
	}
	if text := fmt.Sprint(&out, err); strings.Contains(text, firstKey) || strings.Contains(text, secondKey) {
		h.t.Errorf("a key is in:\n%s", text)
	}
	return out.String(), err
}

func (h *fakeHost) mustChange(a Answers, apply bool) string {
	h.t.Helper()
	out, err := h.change(a, apply)
	if err != nil {
		h.t.Fatalf("%v\n%s", err, out)
	}
	return out
}

func TestLLMOnAndOffAtARunningHost(t *testing.T) {
	h := newRunningHost(t)
	server := llmtest.Start(t, answerRightly(t, firstKey))
	a := Answers{LLMURL: server.URL, LLMModel: "small:4b", LLMKey: h.writeKey(firstKey)}
	before, old := h.snapshot(), h.readConfig()
	wantWords(t, h.mustChange(a, false), `the text of strangers' mail go to the model "small:4b" at http://127.0.0.1:`, "llm-1.key (new", "    sluice setup --apply\n")
	if len(server.Excerpts()) > 0 || h.readConfig() != old {
		t.Error("a plan has made a request or a change")
	}

	out := h.mustChange(Answers{}, true)
	wantWords(t, out, fmt.Sprintf("%d requests", len(server.Excerpts())), "Verdict: use", "in force now")
	if s := h.load().LLMSettings; s.Key != firstKey || s.Model != "small:4b" || !strings.HasPrefix(h.readConfig(), old) || h.ran[len(h.ran)-1] != reloadService {
		t.Error(h.readConfig(), h.ran)
	}
	wantWords(t, h.snapshot()[configFolder+"/llm-1.key"], "-rw-r----- "+firstKey)

	on, asked := h.snapshot(), len(server.Excerpts())
	if h.mustChange(a, true); len(server.Excerpts()) != asked {
		t.Error("the same model was tested again")
	}
	h.wantUnchanged(on)
	wantWords(t, h.mustSetup(Answers{}, true, ""), "stays as it is")

	server.Follow(llmtest.Fail(http.StatusInternalServerError, ""))
	wantWords(t, h.mustChange(Answers{LLMURL: no}, true), "No language model is asked")
	h.wantUnchanged(before)
}

func TestLLMKeyStaysWithItsURL(t *testing.T) {
	h := newRunningHost(t)
	first, second, open := llmtest.Start(t, answerRightly(t, firstKey)), llmtest.Start(t, answerRightly(t, secondKey)), llmtest.Start(t, answerRightly(t, ""))
	h.mustChange(Answers{LLMURL: first.URL, LLMModel: "a", LLMKey: h.writeKey(firstKey)}, true)
	wantWords(t, h.mustChange(Answers{LLMURL: first.URL + "/", LLMModel: "b", LLMSend: "header"}, true), "The sender and subject of", "with --llm-read regulars")
	wantWords(t, h.mustChange(Answers{LLMRead: "regulars"}, false), "strangers' and regular senders' mail")
	_, err := h.change(Answers{LLMURL: second.URL}, true)
	wantWords(t, fmt.Sprint(err), "The key of the old URL was not sent", "--llm-key")

	h.mustChange(Answers{LLMURL: second.URL, LLMKey: h.writeKey(secondKey)}, true)
	if s := h.load().LLMSettings; s.Key != secondKey || s.Model != "b" || !s.HeaderOnly || h.has(configFolder+"/llm-1.key") {
		t.Error(h.readConfig())
	}
	h.mustChange(Answers{LLMURL: first.URL, LLMKey: h.writeKey(firstKey)}, false) // a plan that is given up
	h.mustChange(Answers{LLMURL: open.URL}, true)
	if h.load().LLMSettings.Key != "" || h.has(configFolder+"/llm-2.key") {
		t.Error(h.readConfig())
	}
}

func TestLLMKeepsOwnerModeLinkAndOwnKey(t *testing.T) {
	h := newRunningHost(t)
	server := llmtest.Start(t, answerRightly(t, ""))
	key, rest := h.writeKey(firstKey), strings.ReplaceAll(h.readConfig(), "\n", "\r\n")
	h.write("/srv/sluice.yaml", fmt.Sprintf("llm: {url: \"http://127.0.0.1:9/v1\", key: \"${file:%s}\", model: m}  # ours\r\n", key)+rest)
	target, owner := h.path("/srv/sluice.yaml"), os.Getuid()
	if owner == 0 {
		owner = 1234
	}
	if err := errors.Join(os.Chown(target, owner, -1), os.Chmod(target, 0o440), os.Remove(h.path(ConfigFile)), os.Symlink(target, h.path(ConfigFile))); err != nil {
		t.Fatal(err)
	}
	h.outputs["systemctl is-active"] = "!inactive"
	wantWords(t, h.mustChange(Answers{LLMURL: server.URL}, true), "at the next start")
	info, _ := os.Lstat(target)
	if link, _ := os.Readlink(h.path(ConfigFile)); link != target || info.Mode() != 0o440 || int(info.Sys().(*syscall.Stat_t).Uid) != owner || slices.Contains(h.ran, reloadService) {
		t.Error(link, info.Mode(), info.Sys(), h.ran)
	}
	if _, err := os.Stat(key); err != nil || h.readConfig() != fmt.Sprintf("llm: {url: %q, model: m}  # ours\r\n", server.URL)+rest {
		t.Error(err, h.readConfig())
	}
}

func TestFailedLLMChangeLeavesTheOldState(t *testing.T) {
	type spoiler func(*fakeHost, *Answers, *llmtest.Scripted)
	follow := func(script llmtest.Script) spoiler {
		return func(_ *fakeHost, _ *Answers, s *llmtest.Scripted) { s.Follow(script) }
	}
	for name, c := range map[string]struct {
		spoil spoiler
		want  []string
	}{
		"bad model":   {follow(llmtest.Say("spam")), []string{"do not use", "Choose another"}},
		"wrong key":   {follow(llmtest.Fail(http.StatusUnauthorized, secondKey)), []string{"does not accept the key", "key in --llm-key"}},
		"wrong model": {follow(llmtest.Fail(http.StatusNotFound, `{"error":{"message":"model 'b' not found"}}`)), []string{"does not have this model", "--llm-model"}},
		"down":        {func(h *fakeHost, a *Answers, _ *llmtest.Scripted) { a.LLMURL = "http://" + smtptest.FreeAddr(h.t) }, []string{"cannot be reached"}},
		"key itself":  {func(_ *fakeHost, a *Answers, _ *llmtest.Scripted) { a.LLMKey = secondKey }, []string{"no such file", "not the key itself"}},
		"no key":      {func(h *fakeHost, a *Answers, _ *llmtest.Scripted) { a.LLMKey = h.writeKey("export KEY=" + secondKey) }, []string{"as one word"}},
		"no root":     {func(h *fakeHost, _ *Answers, _ *llmtest.Scripted) { h.IsRoot = false }, []string{"sudo"}},
		"no group":    {func(h *fakeHost, _ *Answers, _ *llmtest.Scripted) { h.outputs["systemctl show"] = "\n" }, []string{"#secret-files"}},
		"reload":      {func(h *fakeHost, _ *Answers, _ *llmtest.Scripted) { h.outputs[reloadService] = "!failed" }, []string{"journalctl", "as they were"}},
		"wrong file":  {func(h *fakeHost, _ *Answers, _ *llmtest.Scripted) { h.write(ConfigFile, "shadwo: 1\n"+h.readConfig()) }, []string{ConfigFile + ":1:1:", "shadwo"}},
		"no YAML":     {func(h *fakeHost, _ *Answers, _ *llmtest.Scripted) { h.write(ConfigFile, "a: ["+firstKey) }, []string{"check-config"}},
		"container":   {func(h *fakeHost, _ *Answers, _ *llmtest.Scripted) { h.write(ConfigFile, containerMark) }, []string{"SETUP_LLM_URL"}},
	} {
		t.Run(name, func(t *testing.T) {
			h := newRunningHost(t)
			h.mustChange(Answers{LLMURL: llmtest.Start(t, answerRightly(t, firstKey)).URL, LLMModel: "a", LLMKey: h.writeKey(firstKey)}, true)
			server := llmtest.Start(t, answerRightly(t, secondKey))
			a := Answers{LLMURL: server.URL, LLMModel: "b", LLMKey: h.writeKey(secondKey)}
			c.spoil(h, &a, server)
			before := h.snapshot()
			out, err := h.change(a, true)
			wantWords(t, fmt.Sprint(out, err), c.want...)
			h.wantUnchanged(before)
			if err == nil {
				t.Error("no error")
			}
		})
	}
}

func TestEditDuringTheTestOfAnLLMStays(t *testing.T) {
	h := newRunningHost(t)
	edited, script := h.readConfig()+"# meanwhile\n", answerRightly(t, "")
	server := llmtest.Start(t, func(w http.ResponseWriter, r llmtest.Request) {
		h.write(ConfigFile, edited)
		script(w, r)
	})
	_, err := h.change(Answers{LLMURL: server.URL, LLMModel: "a"}, true)
	if wantWords(t, fmt.Sprint(err), "in the meantime"); h.readConfig() != edited {
		t.Error(h.readConfig())
	}
}

func TestLLMAtANewHost(t *testing.T) {
	h := newHost(t)
	h.outputs["systemctl show"] = keyGroup
	server := llmtest.Start(t, answerRightly(t, firstKey))
	a := h.answers()
	a.LLMURL, a.LLMModel, a.LLMKey = "http://ai.example.test/v1", "a", h.writeKey(firstKey)
	_, err := h.setup(a, false, "")
	wantWords(t, fmt.Sprint(err), `cannot be used: "url": a key needs https`, "--llm-url=no")
	a.LLMURL = "https://ai.example.test/v1"
	wantWords(t, h.mustSetup(a, false, ""), `go to the model "a" at https://ai.example.test. That is a server on the Internet`)

	// The key of the plan is not for this server, which therefore refuses.
	other := llmtest.Start(t, answerRightly(t, secondKey))
	out, err := h.setup(Answers{LLMURL: other.URL, LLMModel: "a"}, true, "")
	wantWords(t, out, "do not use", "Sluice runs in shadow mode", "This link signs you in")
	if !errors.Is(err, ErrWithoutLLM) || h.load().LLMSettings != nil {
		t.Error(err, h.readConfig())
	}

	a.LLMURL = server.URL // a script repeats all its flags
	wantWords(t, h.mustSetup(a, false, ""), "This host is set up", "only llm changes")
	if h.mustSetup(a, true, ""); h.load().LLMSettings.Key != firstKey {
		t.Error(h.readConfig())
	}
}

func TestAPlanMentionsTheLLM(t *testing.T) {
	h := newHost(t)
	wantWords(t, h.mustSetup(h.answers(), false, ""), "language model", "--llm-url")
}
