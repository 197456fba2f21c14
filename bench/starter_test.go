package main

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"sluice/internal/filter/starter"
	"sluice/internal/testkit/smtptest"
)

func TestDetectUsesNoModelThatKnowsTheMail(t *testing.T) {
	smtptest.Slow(t)
	dir := t.TempDir()
	shipped, other := filepath.Join(dir, "shipped"), filepath.Join(dir, "other")
	for file, content := range map[string]string{shipped: "code" + starter.File + "data", other: "learned.starter, with other weights"} {
		if err := os.WriteFile(file, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	replay := func(binary, collection string) (used []byte, err error) {
		d := &detectRun{env: &env{scratch: dir, binary: binary}, folder: dir}
		if _, err := d.forgetReplayed(t.Context(), shippedStarter, []*trial{{storedMail: &storedMail{collection: collection}}}); err != nil {
			return nil, err
		}
		return os.ReadFile(d.binary)
	}
	if used, err := replay(shipped, "family"); err != nil || !bytes.Contains(used, []byte(starter.File)) {
		t.Errorf("mail that it has not learned from meets another model: %v", err)
	}
	used, err := replay(shipped, "ceph"+damagedMark)
	if err != nil || bytes.Contains(used, []byte(starter.File)) {
		t.Fatalf("mail that it has learned from meets the same model: %v", err)
	}
	if _, err := starter.Parse(string(used[len("code") : len(used)-len("data")])); err != nil {
		t.Error(err)
	}
	if _, err := replay(other, "ceph"); err == nil {
		t.Error("a binary with an unknown model is measured")
	}
}
