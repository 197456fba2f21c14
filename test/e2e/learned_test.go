package e2e

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"sluice/cmd/proxy/cli"
)

// example returns the nth good message, or the nth spam message.
func example(n int, spam bool) string {
	words := "monday garden report we should finish notes school lunch before anna leaves repair fence"
	if spam {
		words = "click now cheap watches win money urgent offer limited free pills guaranteed prize casino"
	}
	random, all := rand.New(rand.NewPCG(uint64(n), 1)), strings.Fields(words)
	body := make([]string, 50)
	for i := range body {
		body[i] = all[random.IntN(len(all))]
	}
	return scanned(fmt.Sprintf("\r\n%d %s\r\n", n, strings.Join(body, " ")))
}

// examples writes n messages of each kind, from the given one on, and returns the folders.
func examples(t *testing.T, from, n int) (ham, spam string) {
	t.Helper()
	mail := map[string]string{}
	for i := from; i < from+n; i++ {
		mail[fmt.Sprintf("ham/cur/%d:2,S", i)] = lf(example(i, false))
		mail[fmt.Sprintf("spam/cur/%d:2,", i)] = lf(example(i, true))
	}
	dir := files(t, mail)
	return filepath.Join(dir, "ham"), filepath.Join(dir, "spam")
}

// model trains a model and returns its file.
func model(t *testing.T, ham, spam string) string {
	t.Helper()
	code, out, errs := command(t, "", "train", "--ham", ham, "--spam", spam)
	if code != cli.ExitDone {
		t.Fatalf("exit %d: %s", code, errs)
	}
	name := filepath.Join(t.TempDir(), "model")
	writeFile(t, name, out)
	return name
}

func TestTrainAndEval(t *testing.T) {
	ham, spam := examples(t, 0, 100)
	file := model(t, ham, spam)
	one, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if other, _ := os.ReadFile(model(t, ham, spam)); string(one) != string(other) {
		t.Error("the same mail makes another model")
	}
	if _, _, errs := command(t, "", "train", "--ham", ham, "--spam", spam); !strings.Contains(errs, "100 different good messages and 100 of spam are few") {
		t.Errorf("said %q", errs)
	}

	ham, spam = examples(t, 1000, 50)
	code, out, errs := command(t, "", "eval", "--model", file, "--ham", ham, "--spam", spam, "--json")
	var got struct {
		Ham, Spam int
		AUC       float64
		Recall    map[string]float64
	}
	if err := json.Unmarshal([]byte(out), &got); err != nil || code != cli.ExitDone {
		t.Fatalf("exit %d, %v: %s%s", code, err, out, errs)
	}
	if got.Ham != 50 || got.Spam != 50 || got.AUC != 1 || len(got.Recall) != 3 || got.Recall["0"] != 1 || got.Recall["0.001"] != 1 || got.Recall["0.005"] != 1 {
		t.Errorf("%+v", got)
	}
	if code, out, _ := command(t, "", "eval", "--model", file, "--ham", ham, "--spam", spam); code != cli.ExitDone || !strings.Contains(out, "0.1 %     100.0 %\n") {
		t.Errorf("exit %d: %s", code, out)
	}
}

// Errors name what cannot be used, and no model is printed.
func TestTrainMistakes(t *testing.T) {
	ham, spam := examples(t, 0, 5)
	empty := t.TempDir()
	for want, args := range map[string][]string{
		"--ham: no message there":       {"train", "--ham", empty, "--spam", spam},
		"--spam: stat " + empty + "/no": {"train", "--ham", ham, "--spam", empty + "/no"},
		"missing flags":                 {"train", "--ham", ham},
		"no model of this version":      {"eval", "--model", filepath.Join(ham, "cur", "0:2,S"), "--ham", ham, "--spam", spam},
	} {
		if code, out, errs := command(t, "", args...); code == cli.ExitDone || out != "" || !strings.Contains(errs, want) {
			t.Errorf("%v: exit %d, %d octets, %q; want %q", args, code, len(out), errs, want)
		}
	}
	// A missing folder is left out, and the others are still used.
	code, out, errs := command(t, "", "train", "--ham", ham, "--ham", empty+"/no", "--spam", spam)
	if code != cli.ExitDone || out == "" || !strings.Contains(errs, "left out: stat "+empty+"/no") {
		t.Errorf("exit %d, %d octets, %q", code, len(out), errs)
	}
}

// A reload takes the file's new model. If that is damaged, this is reported, the old model
// stays, and all other changes apply.
func TestReloadModel(t *testing.T) {
	file := filepath.Join(t.TempDir(), "learned.model")
	src, base := goodConfig(t, ""), fmt.Sprintf(`hostname: mx.test
listeners: [{address: "127.0.0.1:0"}]
admin: {address: "127.0.0.1:0"}
routes: [{domains: [y.test], servers: [{address: %q}], tls: none}]
auth: {enabled: false}
`, startHeld(t).Addr())
	writeFile(t, src.File, base+"learned: {model: "+file+"}\n")
	h, sent := startHost(t, src), 0
	judged := func() string {
		sent++
		return regexp.MustCompile(`learned\.(score|good|failed)`).FindString(h.LogOf(example(5000+sent, true)))
	}
	hash := func() string { return regexp.MustCompile(`sluice_config_info{.*`).FindString(h.Ask("GET /metrics")) }
	ham, spam := examples(t, 0, 300)
	good, err := os.ReadFile(model(t, ham, spam))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ name, content, want, report string }{
		{"none yet", "", "", "no such file"},
		{"the first", string(good), "learned.score", ""},
		{"cut", string(good[:1000]), "learned.score", "the model is damaged"},
		{"empty", "-", "learned.score", "no model of this version"},
		{"again", string(good), "learned.score", ""},
	} {
		if c.content != "" {
			writeFile(t, file, strings.TrimSuffix(c.content, "-"))
		}
		before := hash()
		code, report, errs := command(t, "", "reload", "--admin", h.Admin)
		if after := hash(); (after == before) != (c.content == "" || c.name == "empty") {
			t.Errorf("%s: configuration %s after %s", c.name, after, before)
		}
		if code != cli.ExitDone || !strings.Contains(report, c.report) || strings.Contains(report, "learned.model") != (c.report != "") {
			t.Errorf("%s: reported %q, %v", c.name, report, errs)
		}
		if got := judged(); got != c.want {
			t.Errorf("%s: found %q, want %q", c.name, got, c.want)
		}
	}
	writeFile(t, src.File, base)
	if code, _, errs := command(t, "", "reload", "--admin", h.Admin); code != cli.ExitDone || judged() != "" {
		t.Errorf("there is a score without a model, %v", errs)
	}
}
