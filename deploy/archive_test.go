package main

import (
	"debug/buildinfo"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"helm.sh/helm/v3/pkg/chart/loader"
)

// runShell runs a script in a folder, and returns what it has printed.
func runShell(t *testing.T, folder, script string, args ...string) string {
	t.Helper()
	shell := exec.Command("sh", append([]string{"-ec", script, "sh"}, args...)...)
	shell.Dir = folder
	out, err := shell.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}

// checkInstalled checks the version of an unpacked program, and that the licences in a folder cover all that it was linked from.
func checkInstalled(t *testing.T, file, folder string) {
	t.Helper()
	if got, want := runShell(t, "/", `"$1" version`, file), "sluice v"+must(program()).version+" "; !strings.HasPrefix(got, want) {
		t.Errorf("%s, want %s", got, want)
	}
	wanted := []string{"= Go 1.", "Copyright 2009 The Go Authors", "Public Suffix List", "Mozilla Public License", "UNICODE LICENSE"}
	for _, module := range must(buildinfo.ReadFile(file)).Deps {
		wanted = append(wanted, "= "+module.Path+"@"+module.Version+": ")
	}
	licenses := string(must(os.ReadFile(filepath.Join(folder, licensesName))))
	for _, want := range wanted {
		if !strings.Contains(licenses, want) {
			t.Errorf("the licences lack %q", want)
		}
	}
}

func TestArchiveRunsTheDemo(t *testing.T) {
	folder := t.TempDir()
	folder += "/" + runShell(t, folder, `tar xf "$1"/*.tar.gz; ls`, must(packed()))
	checkInstalled(t, folder+"/sluice", folder)
	runShell(t, folder, `ls LICENSE docs/install.md systemd/sluice.service systemd/sluice.socket examples/state.conf examples/sluice-domains
		ls share/man/man1/sluice.1.gz share/bash-completion/completions/sluice share/zsh/site-functions/_sluice
		./sluice check-config sluice.yaml
		./sluice demo --once --listen 127.0.0.1:0`)
}

func TestPackagesHaveVersionAndLicenses(t *testing.T) {
	for tool, script := range map[string]string{
		"dpkg-deb": `dpkg-deb -x "$1"/*.deb .; dpkg-deb -f "$1"/*.deb Version`,
		"rpm":      `bsdtar xf "$1"/*.rpm 2>/dev/null; rpm --dbpath "$PWD/db" -qp --qf '%{VERSION}' "$1"/*.rpm`,
	} {
		t.Run(tool, func(t *testing.T) {
			needPeer(t, exec.Command("which", tool, "bsdtar").Run())
			root := t.TempDir()
			if got, want := runShell(t, root, script, must(packed())), must(program()).version; got != want {
				t.Errorf("version %s, want %s", got, want)
			}
			checkInstalled(t, root+"/usr/bin/sluice", root+documents)
		})
	}
}

func TestHelmReadsThePackedChart(t *testing.T) {
	b := must(program())
	chart := must(loader.Load(must(packed()) + "/sluice-chart-" + b.number() + ".tgz"))
	if chart.AppVersion() != b.version {
		t.Errorf("appVersion %s, want %s", chart.AppVersion(), b.version)
	}
	if got, want := must(renderChart(chart, nil, all)), must(render(all)); len(got) != len(want) {
		t.Errorf("%d objects, want %d", len(got), len(want))
	}
	for _, file := range chart.Files { // symbolic links in the tree
		if string(file.Data) != string(must(os.ReadFile("chart/"+file.Name))) {
			t.Errorf("%s differs", file.Name)
		}
	}
}

func TestModesIgnoreTheUmask(t *testing.T) {
	dist := t.TempDir()
	runShell(t, dist, "umask 077; touch program program.man program.bash program.zsh "+licensesName)
	for _, file := range must(describePackage(dist, "deb", binary{dist + "/program", "amd64", commit{"1.0.0", unknownTime}})).Contents {
		if mode := file.FileInfo.Mode.Perm(); mode != 0o644 && mode != 0o755 {
			t.Errorf("%s has mode %o", file.Destination, mode)
		}
	}
}
