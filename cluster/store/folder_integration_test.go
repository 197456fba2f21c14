//go:build integration

package store

import (
	"os"
	"os/exec"
	"regexp"
	"testing"

	"sluice/test/smtptest"
)

// childFolder names the folder in which a test that runs itself as a child works.
const childFolder = "SLUICE_TEST_FOLDER"

// TestFolderSyncsBeforeItConfirms watches one write under strace.
func TestFolderSyncsBeforeItConfirms(t *testing.T) {
	if root := os.Getenv(childFolder); root != "" {
		if err := mustOpenFolder(t, root, "").Put(t.Context(), "state/a", []byte("x")); err != nil {
			t.Fatal(err)
		}
		return
	}
	strace, root, trace := smtptest.NeedPeer(t, "strace"), t.TempDir(), t.TempDir()+"/trace"
	child := exec.Command(strace, "-f", "-qq", "-y", "-e", "trace=fsync,/rename", "-o", trace, os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), childFolder+"="+root)
	if out, err := child.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	calls, _ := os.ReadFile(trace)
	at := regexp.QuoteMeta(root)
	order := `(?s)fsync\(\d+<` + at + `/\.unfinished-\w+>.*fsync\(\d+<` + at + `>.*rename.*fsync\(\d+<` + at + `/state>`
	if !regexp.MustCompile(order).Match(calls) {
		t.Errorf("want a sync of the file, of the root with its new folder, the rename, and a sync of that folder; got\n%s", calls)
	}
}
