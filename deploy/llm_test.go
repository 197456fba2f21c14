package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
)

const modelKey = "quokka-walrus"

// serveModels is a server of chat completions. Its model NAME passes the built-in test and takes the tests' letters
// for spam, "locked" is the same with a key, and "bad" takes everything for spam.
func serveModels(address string) error {
	spam := []string{"Minutes of meeting"}
	for line := range strings.Lines(string(must(os.ReadFile("../cmd/proxy/llmtrial/examples.tsv")))) {
		if columns := strings.Split(line, "\t"); columns[0] == "spam" {
			spam = append(spam, columns[5])
		}
	}
	return http.ListenAndServe(address, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var request struct {
			Model    string
			Messages []struct{ Content string }
		}
		switch err := json.NewDecoder(r.Body).Decode(&request); {
		case err != nil || r.URL.Path != "/v1/chat/completions":
			http.NotFound(w, r)
		case request.Model != "NAME" && request.Model != "locked" && request.Model != "bad":
			http.Error(w, `{"error":{"message":"model not found"}}`, http.StatusNotFound)
		case request.Model == "locked" && r.Header.Get("Authorization") != "Bearer "+modelKey:
			w.WriteHeader(http.StatusUnauthorized)
		default:
			word := "good"
			for _, subject := range spam {
				if request.Model == "bad" || strings.Contains(request.Messages[len(request.Messages)-1].Content, subject) {
					word = "spam"
				}
			}
			fmt.Fprintf(w, `{"choices":[{"finish_reason":"stop","message":{"content":%q}}]}`, word)
		}
	}))
}

// startModels runs serveModels in the network of an isolated test's host.
func startModels(t *testing.T, address string) {
	startLogged(t, "/run/console", "nsenter", "--net=/run/netns/host", "env", onHost+"=models", must(os.Executable()), address)
}

// Setup turns a language model on, changes it and turns it off, under real systemd and with the packaged unit.
func TestLanguageModelBySetup(t *testing.T) {
	runIsolated(t, func(t *testing.T) {
		w := beginWeek(t, newDebian(t, reachFar), startInternet(t), "")
		startModels(t, "127.0.0.1:11434")
		const url, apply = " --llm-url http://127.0.0.1:11434/v1", "sluice setup --apply"
		isAsked := func() bool {
			l := w.internet.address(letter{to: "ann"})
			_, reply := w.internet.send(l)
			w.want(reply, "250 ")
			var trace string
			await(t, "a trace", func() bool {
				trace, _ = w.try("sluice trace "+l.from(), "")
				return strings.Contains(trace, "ann@example.test")
			})
			return strings.Contains(trace, "llm.spam")
		}
		w.run(w.manual.install)
		w.run(w.manual.move)
		w.want(w.run("! sluice setup example.test --store=nothing --apply --llm-model bad"+url), "do not use", "Sluice runs in shadow mode")
		w.run(`echo 'llm: {per_day: 99}  # ours' >> /etc/sluice/sluice.yaml; sed -i 's/$/\r/' /etc/sluice/sluice.yaml; cp /etc/sluice/sluice.yaml before`)

		t.Log(w.run(readBlocks(t, "install.md", "## Add a language model")[0]))
		if !isAsked() {
			t.Error("the model is not asked")
		}
		w.wantRefusal(apply+" --llm-model other", "does not have this model")
		w.wantRefusal(apply+" --llm-url http://127.0.0.1:11434", "ends in /v1")
		w.wantRefusal(apply+" --llm-model locked", "does not accept the key", "--llm-key")
		w.wantRefusal(apply+" --llm-key "+modelKey, "not the key itself")
		w.wantRefusal("setpriv --reuid 65534 "+apply+" --llm-url no", "sudo")
		w.run("sed -i s/:8025/:8099/ /etc/sluice/sluice.yaml") // that needs a restart
		w.wantRefusal(apply+" --llm-send header", "does not take the new file")
		w.run("sed -i s/:8099/:8025/ /etc/sluice/sluice.yaml")

		t.Log(w.run("echo " + modelKey + " | " + apply + " --llm-model locked --llm-key /dev/stdin"))
		if !isAsked() {
			t.Error("the service does not use the key")
		}
		t.Log(w.run(apply + " --llm-url no; cmp before /etc/sluice/sluice.yaml; test ! -e /etc/sluice/llm-1.key"))
		if isAsked() {
			t.Error("the model is still asked")
		}
		w.want(w.run("systemctl stop sluice; "+apply+" --llm-model NAME"+url+"; systemctl start sluice"), "at the next start")
	})
}

// addModel names a language model whose server starts later than the container.
func (s *composeSite) addModel() {
	start := s.read("## A language model", 0)
	s.run(start, "is off until it can be tested")
	s.send("ann", "", "250")
	startModels(s.t, "10.25.25.1:11434")
	s.await("podman logs --latest", `"msg":"reloaded"`)
	s.awaitFinding("ann", "", "llm.spam")
	s.t.Log(s.run(start, "Verdict: use"))
	s.run("podman logs --latest 2>&1 | tee /run/log; ! grep Verdict /run/log", "go to the model")
	s.t.Log(s.run("./start SETUP_LLM_MODEL=bad", "stays off"))
	s.run("./start SETUP_LLM_URL=")
}
