// Command deploy builds what operators install, for amd64 and arm64, into dist: Debian
// and RPM packages and a container image. "make packages" runs it.
//
// The same commit gives the same bytes: every time stamp is the commit's.
//
// The folder also has what is installed by hand, or copied and changed:
//
//	sluice.yaml   every setting, with comments
//	packages/     what the packages hold: their contents, the first configuration, scripts
//	systemd/      the units
//	chart/        the Helm chart
//	dashboards/   for Grafana
//	alerts/       for Prometheus, with their tests
//	clamd/        clamd that writes no message to a disk
//	certbot/      a hook that copies renewed certificates
//
// It is a module of its own, so that the program does not depend on what packs it.
package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/goreleaser/nfpm/v2"
	_ "github.com/goreleaser/nfpm/v2/deb"
	"github.com/goreleaser/nfpm/v2/files"
	_ "github.com/goreleaser/nfpm/v2/rpm"
)

func main() {
	if err := release("../dist", "amd64", "arm64"); err != nil {
		fmt.Fprintln(os.Stderr, "deploy:", err)
		os.Exit(1)
	}
}

// A binary is the program for one architecture.
type binary struct {
	path string
	arch string // as Go, Debian and OCI call it
	commit
}

// A commit is what the packages are made of.
type commit struct {
	version string // 1.2.0+20261224093000.1423eba, or 1.2.0 if the commit is unknown
	time    time.Time
}

// unknownTime stands in for the time of an unknown commit. tar warns of files from 1970.
var unknownTime = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

// release builds the program for all architectures, and from it everything in the folder dist.
func release(dist string, architectures ...string) error {
	if err := os.MkdirAll(dist, 0o755); err != nil {
		return err
	}
	head, err := checkedOut()
	if err != nil {
		return err
	}
	var binaries []binary
	for _, arch := range architectures {
		b := binary{filepath.Join(dist, "sluice-"+arch), arch, head}
		defer os.Remove(b.path)
		if err := b.build(); err != nil {
			return err
		}
		binaries = append(binaries, b)
	}
	return packAll(dist, binaries)
}

// packAll writes the packages and the image, and prints their names.
func packAll(dist string, binaries []binary) error {
	for _, b := range binaries {
		for _, format := range []string{"deb", "rpm"} {
			if err := pack(dist, format, b); err != nil {
				return fmt.Errorf("%s for %s: %w", format, b.arch, err)
			}
		}
	}
	name := "sluice-" + binaries[0].version + ".oci.tar"
	fmt.Println(name)
	return writeImage(filepath.Join(dist, name), binaries)
}

// checkedOut describes the tree.
func checkedOut() (commit, error) {
	out, err := runGo("..", "run", "-trimpath", "./internal/version/describe")
	c := commit{version: strings.TrimSpace(string(out)), time: unknownTime}
	if _, added, ok := strings.Cut(c.version, "+"); ok {
		stamp, _, _ := strings.Cut(added, ".")
		c.time, err = time.Parse("20060102150405", stamp)
	}
	return c, err
}

// runGo runs the go command in a folder, and returns its output.
func runGo(folder string, args ...string) ([]byte, error) {
	command := exec.Command("go", args...)
	command.Dir, command.Stderr = folder, os.Stderr
	out, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("go %s: %w", strings.Join(args, " "), err)
	}
	return out, nil
}

// build compiles the program. The packages that it is made of are cached
// together with those of "make build".
func (b binary) build() error {
	target, err := filepath.Abs(b.path)
	if err != nil {
		return err
	}
	compile := exec.Command("go", "build", "-trimpath", "-buildvcs=false", "-ldflags=-s -w -X main.version=v"+b.version, "-o", target, "./cmd/proxy")
	compile.Dir = ".."
	compile.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux", "GOARCH="+b.arch)
	if out, err := compile.CombinedOutput(); err != nil {
		return fmt.Errorf("go build: %w\n%s", err, out)
	}
	return nil
}

// pack writes a package of the format deb or rpm.
func pack(dist, format string, b binary) error {
	values := map[string]string{"ARCH": b.arch, "VERSION": b.version, "BINARY": b.path}
	config, err := nfpm.ParseFileWithEnvMapping("packages/nfpm.yaml", func(name string) string { return values[name] })
	if err != nil {
		return err
	}
	info, err := config.Get(format)
	if err != nil {
		return err
	}
	info.MTime = b.time
	info = nfpm.WithDefaults(info)
	if format == "rpm" {
		if err := markDocuments(info); err != nil {
			return err
		}
	}
	packager, err := nfpm.Get(format)
	if err != nil {
		return err
	}
	name := packager.ConventionalFileName(info)
	fmt.Println(name)
	file, err := os.Create(filepath.Join(dist, name))
	if err != nil {
		return err
	}
	defer file.Close()
	if err := packager.Package(info, file); err != nil {
		return err
	}
	return file.Close()
}

// markDocuments tells rpm what is documentation, which it can leave out. Debian goes by the folder.
func markDocuments(info *nfpm.Info) error {
	if err := nfpm.PrepareForPackager(info, "rpm"); err != nil { // names the files that a pattern stands for
		return err
	}
	for _, file := range info.Contents {
		if file.Type == files.TypeFile && strings.HasPrefix(file.Destination, "/usr/share/doc/") {
			file.Type = files.TypeRPMDoc
		}
	}
	return nil
}
