package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/goreleaser/nfpm/v2"
	"github.com/goreleaser/nfpm/v2/files"
)

// systemctl records its arguments, and reads the main process from a file.
const systemctl = `#!/bin/sh
echo "$@" >> /told
case "$*" in
*is-active*) test -e /main ;;
*MainPID*) read -r pid < /main; echo "$pid" ;;
esac
`

// rpm and dpkg install, upgrade and remove the package in a folder that has a shell and
// the systemctl above. An upgrade stops nothing.
func TestPackageScripts(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("root: nobody else may install packages")
	}
	for _, c := range []struct {
		format, preset           string
		install, upgrade, remove []string
	}{
		{"rpm", "preset sluice.socket sluice.service; ", []string{"rpm", "--nodeps", "-i"}, []string{"rpm", "--nodeps", "-U"}, []string{"rpm", "-e", "sluice"}},
		{"deb", "", []string{"dpkg", "-i"}, []string{"dpkg", "--refuse-downgrade", "-i"}, []string{"dpkg", "--purge", "sluice"}},
	} {
		t.Run(c.format, func(t *testing.T) {
			_, err := exec.LookPath(c.install[0])
			needPeer(t, err)
			root := makeRoot(t)
			var said string
			run := func(command []string, args ...string) string {
				t.Helper()
				os.Remove(root + "/told")
				args = append(append([]string{"--root=" + root}, command[1:]...), args...)
				out, err := exec.Command(command[0], args...).CombinedOutput()
				if said = string(out); err != nil {
					t.Fatalf("%s: %v\n%s", args, err, out)
				}
				told, err := os.ReadFile(root + "/told")
				if err != nil {
					t.Fatal(err)
				}
				told = regexp.MustCompile(`--(quiet|no-reload) |daemon-reload\n|.*(is-active|MainPID).*\n`).ReplaceAll(told, nil)
				return strings.ReplaceAll(string(told), "\n", "; ")
			}
			if told := run(c.install, smallPackage(t, c.format, "0.9.0")); told != c.preset {
				t.Errorf("installation: %q, want %q", told, c.preset)
			}
			const nextStep = "sluice setup example.test"
			if !strings.Contains(said, nextStep) {
				t.Errorf("installation names no next step:\n%s", said)
			}
			for _, page := range slices.Concat(must(filepath.Glob("../docs/*")), must(filepath.Glob("../docs/*/*")), []string{"../README.md"}) {
				if _, err := os.Stat(root + "/usr/share/doc/sluice" + strings.TrimPrefix(page, "..")); err != nil {
					t.Errorf("the manual: %v", err)
				}
			}
			main := exec.Command("sleep", "60")
			if err := main.Start(); err != nil {
				t.Fatal(err)
			}
			writeFile(t, root+"/main", strconv.Itoa(main.Process.Pid)+"\n")
			if told := run(c.upgrade, smallPackage(t, c.format, "0.10.0")); told != "" || strings.Contains(said, nextStep) {
				t.Errorf("upgrade: %q\n%s", told, said)
			}
			if err := main.Wait(); err == nil || err.Error() != "signal: user defined signal 2" {
				t.Errorf("upgrade: the program got %v", err)
			}
			writeFile(t, root+"/usr/bin/sluice", "#!/bin/sh\necho \"asked for $*\"; exit 1\n") // even its failure stops no removal
			writeFile(t, root+"/etc/sluice/vault.key", "")
			writeFile(t, root+"/var/lib/sluice/held", "")
			if told, want := run(c.remove), "disable sluice.socket sluice-acme.socket sluice-console.socket sluice.service; stop sluice.socket sluice.service; "; told != want {
				t.Errorf("removal: %q, want %q", told, want)
			}
			_, err = os.Stat(root + "/etc/sluice/vault.key")
			if err != nil || !strings.Contains(said, "asked for setup --way-back") || !strings.Contains(said, "rm -r /etc/sluice /var/lib/sluice\n") {
				t.Errorf("removal: %v\n%s", err, said)
			}
			if _, err := os.Stat(root + "/etc/sluice/sluice.yaml"); (err == nil) != (c.format == "rpm") {
				t.Errorf("a purge deletes the configuration, and a removal keeps it: %v", err)
			}
			if left := runShell(t, root, `find . -path './usr/share/*' | grep -E 'sluice|zsh|bash' || true`); left != "" {
				t.Errorf("removal leaves:\n%s", left)
			}
		})
	}
}

// Whatever a site has made of its configuration outlasts each change of the package, and nobody is asked.
func TestPackagesKeepTheConfiguration(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("root: nobody else may install packages")
	}
	for _, c := range []struct{ format, tool, install, remove string }{
		{"rpm", "rpm", "--nodeps --excludedocs --oldpackage -U", "-e"},
		// The dpkg.cfg of this machine may answer questions.
		{"deb", "dpkg", "--refuse-confold,confnew,confdef --force-unsafe-io --path-exclude=/usr/share/doc/* -i", "-r"},
	} {
		t.Run(c.format, func(t *testing.T) {
			t.Parallel()
			_, err := exec.LookPath(c.tool)
			needPeer(t, err)
			earlier, present := c.install+" "+earlierPackage(t, c.format), c.install+" "+smallPackage(t, c.format, "0.13.0")
			previous := c.install + " " + smallPackage(t, c.format, "0.12.0")
			const edit = "echo '# ours' >> sluice.yaml; chown 1:2 sluice.yaml; chmod 640 sluice.yaml"
			for name, site := range map[string]struct {
				first, change string
				then          []string
			}{
				"untouched": {earlier, ":", []string{present}},
				"deleted":   {earlier, "rm sluice.yaml", []string{present}},
				"edited":    {earlier, edit, []string{present, previous}},
				"a link":    {earlier, "echo '# ours' > ours; ln -sf ours sluice.yaml", []string{present, previous}},
				"new":       {present, "grep -q ^hostname: sluice.yaml; " + edit, []string{previous, present, c.remove + " sluice", present}},
			} {
				root := makeRoot(t)
				run := func(args string) { runShell(t, root, "set -f; "+c.tool+` --root="$PWD" `+args) }
				show := func() string {
					return runShell(t, root+"/etc/sluice", `find . ! -type d ! -name '*.rpmnew' -printf '%p %M %U:%G ' -exec cksum {} ';' | sort`)
				}
				run(site.first)
				runShell(t, root+"/etc/sluice", site.change)
				want := show()
				for _, step := range site.then {
					run(step)
					if got := show(); got != want {
						t.Errorf("%s, after %s:\n%s\nwant:\n%s", name, step, got, want)
					}
				}
			}
		})
	}
}

// earlierPackage makes a package that owns the configuration, as those up to 0.9.0 do.
func earlierPackage(t *testing.T, format string) string {
	t.Helper()
	dist := t.TempDir()
	writeFile(t, dist+"/sample", "# An earlier sample\n")
	info := &nfpm.Info{Name: "sluice", Arch: runtime.GOARCH, Version: "0.9.0", Maintainer: "Sluice"}
	info.Contents = files.Contents{{Source: dist + "/sample", Destination: "/etc/sluice/sluice.yaml", Type: files.TypeConfigNoReplace}}
	file := must(os.Create(dist + "/earlier." + format))
	defer file.Close()
	if err := must(nfpm.Get(format)).Package(nfpm.WithDefaults(info), file); err != nil {
		t.Fatal(err)
	}
	return file.Name()
}

// makeRoot returns a folder with all that rpm, dpkg and the package's scripts need.
func makeRoot(t *testing.T) string {
	t.Helper()
	root := t.TempDir()
	for _, program := range []string{"/bin/sh", "/bin/mv", "/bin/rm", "/bin/sed", "/usr/bin/install", "/usr/bin/sort"} {
		copyProgram(t, root, program)
	}
	for _, folder := range []string{"/run/systemd/system", "/var/lib/dpkg/info", "/var/lib/dpkg/updates"} {
		if err := os.MkdirAll(root+folder, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	writeFile(t, root+"/var/lib/dpkg/status", "")
	writeFile(t, root+"/dev/null", "")
	writeFile(t, root+"/usr/bin/systemctl", systemctl)
	if err := os.Chmod(root+"/usr/bin/systemctl", 0o755); err != nil {
		t.Fatal(err)
	}
	return root
}

// copyProgram copies a program of this machine into root, and the libraries that it needs.
func copyProgram(t *testing.T, root, program string) {
	t.Helper()
	libraries, err := exec.Command("ldd", program).Output()
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range append(regexp.MustCompile(`/\S+`).FindAllString(string(libraries), -1), program) {
		content, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		writeFile(t, root+name, string(content))
		if err := os.Chmod(root+name, 0o755); err != nil {
			t.Fatal(err)
		}
	}
}

// smallPackage makes a package in which the program is an empty file.
func smallPackage(t *testing.T, format, version string) string {
	t.Helper()
	dist := t.TempDir()
	b := binary{filepath.Join(dist, "program"), runtime.GOARCH, commit{version, time.Unix(1e9, 0)}}
	for _, extension := range []string{"", ".man", ".bash", ".zsh"} {
		writeFile(t, b.path+extension, "")
	}
	writeFile(t, filepath.Join(dist, licensesName), "")
	if err := pack(dist, format, b); err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(dist + "/*." + format)
	if err != nil || len(files) != 1 {
		t.Fatal(files, err)
	}
	return files[0]
}
