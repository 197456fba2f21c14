package detect

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"sluice/bench/internal/lab"
	"sluice/bench/internal/models"
	"sluice/bench/internal/report"
	"sluice/bench/internal/testmail"
	"sluice/filter/learning/background"
	"sluice/filter/starter"
	"sluice/test/smtptest"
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
		d := &detectRun{Env: &lab.Env{Scratch: dir, Binary: binary}, folder: dir}
		if _, err := d.forgetReplayed(t.Context(), models.Starter, []*trial{{Stored: &testmail.Stored{Collection: collection}}}); err != nil {
			return nil, err
		}
		return os.ReadFile(d.Binary)
	}
	if used, err := replay(shipped, "family"); err != nil || !bytes.Contains(used, []byte(starter.File)) {
		t.Errorf("mail that it has not learned from meets another model: %v", err)
	}
	used, err := replay(shipped, "ceph"+testmail.DamagedMark)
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

func TestDetectLeavesReplayedMailOutOfTheBackground(t *testing.T) {
	smtptest.Slow(t)
	dir := t.TempDir()
	d := &detectRun{Env: &lab.Env{Scratch: dir, Binary: filepath.Join(dir, "shipped")}, folder: dir}
	err := os.WriteFile(d.Binary, []byte(background.File), 0o644)
	for folder, text := range map[string]string{"good/ceph": "qqqq", "good/receipts": "jjjj", "spam/ceph": "vvvv"} {
		for i := range 200 {
			message := fmt.Appendf(nil, "From: bo@%s%d.test\n\n%[1]s\n", text, i)
			err = errors.Join(err, os.MkdirAll(filepath.Join(dir, folder), 0o755), os.WriteFile(filepath.Join(dir, folder, fmt.Sprint(i)), message, 0o644))
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	if _, err := d.forgetReplayed(t.Context(), models.Background, []*trial{{Stored: &testmail.Stored{Collection: "receipts"}}}); err != nil {
		t.Fatal(err)
	}
	used, _ := os.ReadFile(d.Binary)
	having := map[rune]int{}
	err = background.Read(string(used), func(f background.Features, _ bool) {
		for _, c := range "qjv" {
			having[c] += report.Btoi(slices.Contains(f[0], uint64(c)*0x01010101))
		}
	})
	if err != nil || having['q'] == 0 || having['j']+having['v'] > 0 {
		t.Errorf("examples with other good mail: %d, with replayed mail: %d, with spam: %d; %v", having['q'], having['j'], having['v'], err)
	}
}
