//go:build integration

package dkim

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

func TestAgreementWithOpenDKIM(t *testing.T) { agreeWithOpenDKIM(t, variedMessages(t)) }

func TestCorporaWithOpenDKIM(t *testing.T) { agreeWithOpenDKIM(t, signedCorpora(t)) }

// agreeWithOpenDKIM fails the test if OpenDKIM's result for a message differs.
func agreeWithOpenDKIM(t *testing.T, messages []string) {
	t.Helper()
	ours := verifyAll(t, messages)
	for i, theirs := range openDKIM(t, messages) {
		if theirs != "" && (ours[i].Status == Pass || ours[i] == partial) != (theirs == "succeeded") {
			t.Errorf("they say %s, we say %v of\n%s", theirs, ours[i], messages[i])
		}
	}
}

// openDKIM returns the results of a real OpenDKIM for the signatures of messages: succeeded,
// failed, or nothing. QUIRK: it does not find the signature in some messages with an old date.
func openDKIM(t *testing.T, messages []string) (results []string) {
	t.Helper()
	program := smtptest.NeedPeer(t, "opendkim")
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	var zone string
	for selector := range keys() {
		zone += selector + "._domainkey.x.test " + record(selector) + "\n"
	}
	config := write("conf", "Mode v\nSyslog no\nTestDNSData file:"+write("zone", zone)+"\n")
	var files []string
	for i, message := range messages {
		files = append(files, write(fmt.Sprint(i), message))
	}
	var problems strings.Builder
	command := exec.Command(program, "-x", config, "-v", "-v", "-t", strings.Join(files, ","))
	command.Stderr = &problems
	out, err := command.Output()
	if err != nil {
		t.Fatalf("opendkim: %v, %s", err, problems.String()[max(0, problems.Len()-500):])
	}
	said := map[string]string{}
	for _, found := range regexp.MustCompile(`(?m)^opendkim: (\S+): verification .* (succeeded|failed)`).FindAllStringSubmatch(string(out), -1) {
		said[found[1]] = found[2]
	}
	for _, file := range files {
		results = append(results, said[file])
	}
	if silent := len(messages) - len(said); silent > len(messages)/10 {
		t.Fatalf("opendkim says nothing of %d messages", silent)
	}
	return results
}
