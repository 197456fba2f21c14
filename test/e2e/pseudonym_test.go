package e2e

import (
	"bytes"
	"strings"
	"testing"

	"sluice/cmd/proxy/cli"
	"sluice/config"
	"sluice/stream"
)

// pseudonymOf runs the command and returns what it prints, or says is wrong.
func pseudonymOf(t *testing.T, privacy string, addresses ...string) (out, errs string) {
	t.Helper()
	var stdout, stderr bytes.Buffer
	code := program.Run(t.Context(), append([]string{"pseudonym", "--config", goodConfig(t, privacy).File}, addresses...), nil, &stdout, &stderr)
	if (code == cli.ExitDone) != (stderr.Len() == 0) {
		t.Errorf("exit %d with %q", code, &stderr)
	}
	return stdout.String(), stderr.String()
}

// The log has the pseudonym that the command prints.
func TestPseudonymIsInTheLog(t *testing.T) {
	const key = "0123456789abcdef"
	for _, level := range []string{"pseudonym", "domain", "full"} {
		out, errs := pseudonymOf(t, "privacy: {key: "+key+", level: "+level+"}\n", "canary.from@sender.TEST", "<Canary.To@y.test>", "<>")
		lines := strings.Split(strings.TrimSpace(out), "\n")
		if errs != "" || len(lines) != 3 || lines[2] != "<>" {
			t.Fatalf("%s: %q %s", level, lines, errs)
		}
		log := lineOf(t, config.Privacy{Level: level, Key: key}, &stream.Record{ID: "S.1", From: path(t, "Canary.From@Sender.test"), Recipients: []stream.RecordRecipient{{To: path(t, "canary.to@y.test")}}})
		for _, pseudonym := range lines[:2] {
			if !strings.Contains(strings.ToLower(log), `"`+strings.ToLower(pseudonym)+`"`) {
				t.Errorf("%s: no %s in\n%s", level, pseudonym, log)
			}
		}
	}
}

// If the log has no pseudonyms to look up, the command says what to do instead.
func TestPseudonymWithoutKey(t *testing.T) {
	for privacy, want := range map[string]string{
		"":                         "privacy.key is not set",
		"privacy: {level: none}\n": "privacy.level is none",
	} {
		if out, errs := pseudonymOf(t, privacy, "a@x.test"); out != "" || !strings.Contains(errs, want) || !strings.Contains(errs, "look for the id") {
			t.Errorf("%q: %q %q", privacy, out, errs)
		}
	}
	if _, errs := pseudonymOf(t, "privacy: {key: 0123456789abcdef}\n", "a b"); !strings.Contains(errs, "is no address") {
		t.Errorf("%q", errs)
	}
}

// Without privacy.key, pseudonyms depend on the cluster's secret: all pods write the
// same, and the command finds it.
func TestPseudonymOfACluster(t *testing.T) { checkPseudonym(t, "cluster") }

func TestPseudonymOfOneHost(t *testing.T) { checkPseudonym(t, "console") }

// checkPseudonym checks that the command prints what a proxy logs whose only secret is in this section.
func checkPseudonym(t *testing.T, section string) {
	secret := section + ": {secret: " + strings.Repeat("s", 32) + "}\n"
	line := startHost(t, goodConfig(t, secret)).LogOf(guardedMessage)
	if out, errs := pseudonymOf(t, secret, "u@y.test"); out == "" || !strings.Contains(line, `"`+strings.TrimSpace(out)+`"`) {
		t.Errorf("%q is not in %s: %s", out, line, errs)
	}
}
