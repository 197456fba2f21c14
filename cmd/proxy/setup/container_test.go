package setup

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/test/smtptest"
)

func newContainer(t *testing.T) *fakeHost {
	h := newHost(t)
	h.Root = t.TempDir()
	return h
}

func (h *fakeHost) prepare(variables ...string) error {
	_, err := h.prepareLLM(variables...)
	return err
}

func (h *fakeHost) prepareLLM(variables ...string) (*UntestedLLM, error) {
	return PrepareContainer(h.t.Context(), &h.Host, append([]string{"SETUP_DOMAINS=y.test", "SETUP_SERVER=" + h.server}, variables...), nil, io.Discard)
}

func (h *fakeHost) mustPrepare(variables ...string) map[string]string {
	h.t.Helper()
	if err := h.prepare(variables...); err != nil {
		h.t.Fatal(err)
	}
	return h.snapshot()
}

func TestContainerWithoutVolume(t *testing.T) {
	h := newContainer(t)
	files := h.mustPrepare("SETUP_DNS_LISTS=yes", "SETUP_CLAMD=no")
	l := h.load()
	if h.has(stateFolder) || h.has(dkimKey) || len(l.Listeners) != 1 || len(l.DNSLists) != 3 || l.ConsoleURL() != "http://localhost:8026" || len(h.ran) > 0 {
		t.Error(h.ran, files[ConfigFile])
	}
}

func TestContainerKeepsKeysAndFollowsVariables(t *testing.T) {
	h := newContainer(t)
	before := h.mustPrepare("SETUP_STORE=mail")
	after := h.mustPrepare("SETUP_STORE=mail", "SETUP_DOMAINS=z.test,y.test")
	for _, name := range []string{"/console.secret", "/vault.key", "/dkim.key", "/tls.key", "/relay.password"} {
		if key := before[volumeKeys+name]; !strings.HasPrefix(key, "-rw------- ") || after[volumeKeys+name] != key {
			t.Errorf("%s is missing, open to others, or has changed", name)
		}
	}
	if l := h.load(); len(l.Routes[0].Domains) != 2 || l.Certificates[0][0].Leaf.VerifyHostname("mx.z.test") != nil {
		t.Error(after[ConfigFile])
	}
}

func TestContainerWithOwnConfiguration(t *testing.T) {
	h := newContainer(t)
	_, written, _ := strings.Cut(h.mustPrepare()[ConfigFile], "\n")
	h.write(ownConfig, strings.Replace(written, "mx.y.test", "own.y.test", 1))
	for range 2 {
		h.mustPrepare("SETUP_SERVER=gone.y.test")
		if name := h.load().Hostname; name != "own.y.test" {
			t.Error(name)
		}
	}
}

func TestContainerErrorsAreOneLine(t *testing.T) {
	for _, c := range []struct{ variable, file, want string }{
		{"SETUP_DOMAINS= ", "", "SETUP_DOMAINS is not set. Name"},
		{"SETUP_SERVER=", "", "SETUP_SERVER is not set. Name"},
		{"SETUP_DOMAINS=y.test,y", "", `SETUP_DOMAINS: "y": want a name with a dot`},
		{"SETUP_DOMAIN=y.test", "", `"SETUP_DOMAIN" is unknown`},
		{"SETUP_MORE_DNS_LISTS=all", "", "SETUP_MORE_DNS_LISTS: want yes or no"},
		{"SETUP_ACME=yes", "", "choose SETUP_STORE=settings"},
		{"SETUP_LLM_URL=ollama:11434", "", "SETUP_LLM_URL: want http://HOST:PORT/v1"},
		{"SETUP_LLM_URL=http://ollama:11434/v1", "", "SETUP_LLM_MODEL is not set"},
		{"SETUP_CLAMD=yes", "", "SETUP_CLAMD: this container has no clamd"},
		{"SETUP_SERVER=gone.y.test", "", "name another with SETUP_SERVER."},
		{"SETUP_STORE=mail", stateFolder, "Mount a writable volume"},
		{"SETUP_STORE=mail", volumeStore + "/data", "console.secret, which sealed it, is missing"},
		{"", configFolder, "--tmpfs /etc/sluice"},
		{"", ConfigFile, "never overwritten"},
	} {
		t.Run(c.want, func(t *testing.T) {
			h := newContainer(t)
			if c.file != "" {
				h.write(c.file, "mine")
			}
			if err := h.prepare(c.variable); err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "\n") {
				t.Error(err)
			}
		})
	}
}

func TestContainerSaysOnceWhyItWaits(t *testing.T) {
	h := newContainer(t)
	ctx, stop := context.WithCancel(t.Context())
	retry := make(chan time.Time)
	go func() {
		defer stop()
		retry <- time.Time{}
		retry <- time.Time{}
	}()
	var out strings.Builder
	_, err := PrepareContainer(ctx, &h.Host, []string{"SETUP_DOMAINS=y.test", "SETUP_SERVER=" + h.startFar(&smtptest.Server{})}, retry, &out)
	files, _ := os.ReadDir(h.path(configFolder))
	if !errors.Is(err, context.Canceled) || strings.Count(out.String(), "SETUP_CLEAR_TEXT=yes") != 1 || len(files) > 0 {
		t.Error(err, out.String(), files)
	}
}

func TestDomainsAsPeopleTypeThem(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	pick := func(all ...string) string { return all[r.IntN(len(all))] }
	for range 200 {
		quote := pick("", `"`, "'")
		text := pick("", " ") + quote + pick("y.test", "Y.Test.") + pick(",", ", ", ";", " ", "\u00a0", "\n") + "z.test" + pick("", ",") + quote + pick("", " ", "\r")
		if a, err := readVariables([]string{"SETUP_SERVER=mail", "SETUP_DOMAINS=" + text}); err != nil || !slices.Equal(a.Domains, []string{"y.test", "z.test"}) {
			t.Fatalf("%q: %v, %v", text, a.Domains, err)
		}
	}
}

func FuzzVariables(f *testing.F) {
	f.Add("y.test, z.test", "[::1]:25")
	f.Add("y.test", "mail_server_1")
	f.Fuzz(func(t *testing.T, domains, server string) {
		a, err := readVariables([]string{"SETUP_DOMAINS=" + domains, "SETUP_SERVER=" + server})
		if all := strings.Join(a.Domains, "") + a.Server; err == nil && (!isPlain(all) || strings.ContainsAny(all, `"\ #`)) {
			t.Errorf("%q would change the configuration's syntax", all)
		}
	})
}

func TestContainerConfigurationIsAsOldAsTheVolume(t *testing.T) {
	h, made := newContainer(t), time.Unix(1e9, 0)
	h.mustPrepare("SETUP_STORE=mail")
	if err := os.Chtimes(h.path(volumeKeys+"/console.secret"), made, made); err != nil {
		t.Fatal(err)
	}
	h.mustPrepare("SETUP_STORE=mail")
	if info, err := os.Stat(h.path(ConfigFile)); err != nil || !info.ModTime().Equal(made) {
		t.Error(info, err)
	}
}
