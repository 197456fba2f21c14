//go:build integration

package llmtest

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"sluice/test/smtptest"
)

// A Real is a real server with a model that is too small to tell spam from good mail. The model is
// SmolLM2-135M-Instruct if .ci/peers has installed it, and else one with random weights.
//
// It computes on one core, as more threads only wait for each other beside other tests. With
// SmolLM2, a request of 500 tokens takes seconds.
type Real struct {
	URL   string // ends in "/v1"
	Model string // "smollm2-135m" or "random"
	Key   string // empty if the server checks none
}

// realContext is the most tokens of a request and its answer: 8,192, which is SmolLM2's limit.
// The random model takes a token for each byte.
const realContext = 8192

// StartLlamaServer runs llama.cpp's server until the test ends. It checks the key, but answers
// for any model name.
func StartLlamaServer(t testing.TB) Real {
	t.Helper()
	program, addr, home := smtptest.NeedCondaPeer(t, "llama-server"), smtptest.FreeAddr(t), t.TempDir()
	name, file := chooseModel(t, home)
	server := Real{URL: "http://" + addr + "/v1", Model: name, Key: "canary-llama-key"}
	host, port, _ := net.SplitHostPort(addr)
	command := exec.Command(program, "--host", host, "--port", port, "--api-key", server.Key, "--offline",
		"--model", file, "--alias", name, "--ctx-size", fmt.Sprint(realContext), "--parallel", "1", "--threads", "1")
	command.Env = []string{"HOME=" + home, "MKL_NUM_THREADS=1"}
	runReal(t, command, "http://"+addr+"/health") // 503 until the model is loaded
	return server
}

// StartOllama runs Ollama until the test ends. It checks the model name, but no key, and loads
// the model for the first request.
func StartOllama(t testing.TB) Real {
	t.Helper()
	program, addr, home := smtptest.NeedCondaPeer(t, "ollama"), smtptest.FreeAddr(t), t.TempDir()
	name, file := chooseModel(t, home)
	// Without OLLAMA_NO_CLOUD, it asks ollama.com for lists of models when it starts.
	env := []string{"HOME=" + home, "TMPDIR=" + home, "OLLAMA_HOST=" + addr, "OLLAMA_NO_CLOUD=1"}
	serve := exec.Command(program, "serve")
	serve.Env = env
	runReal(t, serve, "http://"+addr+"/api/version")

	modelfile := filepath.Join(home, "Modelfile")
	text := fmt.Appendf(nil, "FROM %s\nPARAMETER num_ctx %d\nPARAMETER num_thread 1\n", file, realContext)
	if err := os.WriteFile(modelfile, text, 0o600); err != nil {
		t.Fatal(err)
	}
	create := exec.Command(program, "create", name, "--file", modelfile)
	create.Env = env
	if output, err := create.CombinedOutput(); err != nil {
		t.Fatalf("ollama create: %v\n%s", err, output)
	}
	return Real{URL: "http://" + addr + "/v1", Model: name}
}

// chooseModel returns the name and file of the model that .ci/peers has installed. If there is
// none, it writes one into dir.
func chooseModel(t testing.TB, dir string) (name, file string) {
	t.Helper()
	cache, _ := os.UserCacheDir()
	file = filepath.Join(cache, "sluice-peers", "smollm2-135m.gguf")
	if _, err := os.Stat(file); err == nil {
		return "smollm2-135m", file
	}
	t.Logf("%s is missing, so the model has random weights", file)
	file = filepath.Join(dir, "random.gguf")
	if err := os.WriteFile(file, randomModel(), 0o600); err != nil {
		t.Fatal(err)
	}
	return "random", file
}

// runReal starts a server and waits until the URL ready answers with 200. If the test fails, it
// logs the end of the server's output.
func runReal(t testing.TB, command *exec.Cmd, ready string) {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	command.Stdout, command.Stderr = log, log
	t.Cleanup(func() {
		if t.Failed() {
			text, _ := os.ReadFile(log.Name())
			t.Logf("%s wrote:\n%s", filepath.Base(command.Path), text[max(0, len(text)-4096):])
		}
	})
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: smtptest.Patience}
	smtptest.RunPeer(t, command, func() bool {
		response, err := client.Get(ready)
		if err != nil {
			return false
		}
		response.Body.Close()
		return response.StatusCode == http.StatusOK
	})
}
