package main

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"helm.sh/helm/v3/pkg/chartutil"
)

func TestCheckTag(t *testing.T) {
	const version = "1.2.0+20261224093000.1423eba"
	for _, c := range []struct{ tag, version, want string }{
		{"v1.2.0", version, "<nil>"},
		{"v1.2.1", version, "this tree is v1.2.0"},
		{"v1.2.0-rc1", version, "this tree is v1.2.0"},
		{"1.2.0", version, "this tree is v1.2.0"},
		{"v1.2.0", version + ".changed", "a commit without changes"},
		{"v1.2.0", "1.2.0", "a commit without changes"},
	} {
		if err := checkTag(c.tag, commit{version: c.version}); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
	dist := t.TempDir()
	if err := release(dist, "v0.0.1", "amd64"); err == nil || len(must(os.ReadDir(dist))) > 0 {
		t.Errorf("a wrong tag has not stopped the release: %v", err)
	}
}

// A commit has one version, however its files have come. Package managers take a later one for an upgrade.
func TestVersionOfEachSource(t *testing.T) {
	needPeer(t, exec.Command("which", "git", "dpkg", "rpm").Run())
	top := t.TempDir()
	runShell(t, "..", `mkdir "$1/origin"; cp -r --parents .gitattributes internal/version "$1/origin"`, top)
	describe := func(script string) string {
		return runShell(t, top, `unset GIT_DIR GIT_INDEX_FILE GIT_WORK_TREE; export GIT_CONFIG_GLOBAL=/dev/null TZ=Asia/Tokyo
			commit() { GIT_COMMITTER_DATE=$1 git -c user.name=a -c user.email=a@example.test commit -q --allow-empty -m a; }
			`+script+"\ngo run ./internal/version/describe")
	}
	// All of it lies in somebody else's repository.
	number := describe(`git init -q; commit 2020-01-01T00:00:00Z; cd origin
		printf 'module sluice\ngo 1.26\n' > go.mod
		grep -q Format internal/version/commit.txt || echo '$Format:%H %ct$' > internal/version/commit.txt`)
	first := describe("cd origin; git init -q; git add .; commit 2026-12-24T10:30:00+01:00")
	if want := number + "+20261224093000." + runShell(t, top+"/origin", "git rev-parse HEAD")[:7]; first != want {
		t.Fatalf("%s, want %s", first, want)
	}
	for _, c := range []struct{ script, want string }{
		{`git clone -q --depth 1 "file://$PWD/origin" clone; cd clone`, first},
		{"cd clone; git tag v9.9.9; touch untracked", first},
		{"cd clone; echo >> go.mod", first + ".changed"},
		{"git -C origin worktree add -q ../tree; cd tree", first},
		{"git -C origin archive --prefix archive/ HEAD | tar x; cd archive", first},
	} {
		if got := describe(c.script); got != c.want {
			t.Errorf("%s: %s, want %s", c.script, got, c.want)
		}
	}
	later := describe("cd origin; commit 2026-12-24T09:30:01Z")
	// As text, 0.10.0 would come before 0.9.0. The number also counts for more than the time.
	order := []string{"0.0.0+20261229094556.57722fb", "0.9.0", "0.9.0+20990101000000.12bc94a", number, first, first + ".changed", later}
	for i, newer := range order[1:] {
		runShell(t, top, `set -x; dpkg --compare-versions "$1" lt "$2"; [ "$(rpm --eval "%{lua:print(rpm.vercmp('$1', '$2'))}")" = -1 ]`, order[i], newer)
	}
}

// As text, 1.10.0 would come before 1.9.0.
func TestHelmTakesTheChartForNewer(t *testing.T) {
	chart := must(chartutil.LoadChartfile("chart/Chart.yaml"))
	if !chartutil.IsCompatibleRange(">1.9.0", chart.Version) {
		t.Errorf("%s is no upgrade from 1.9.0", chart.Version)
	}
}
