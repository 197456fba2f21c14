// Command deploy builds a release into dist, for the architectures in its arguments: Debian and RPM
// packages, plain archives, a container image, the chart, licences and checksums. "make packages" runs it.
//
// Checkouts of the same commit give the same bytes: every time stamp is the commit's.
//
// The folder also has what is installed by hand, or copied and changed:
//
//	sluice.yaml   every setting, with comments
//	packages/     what the packages hold: their contents, the first configuration, scripts
//	licenses/     collects the licences of all that the program contains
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
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const (
	documents    = "/usr/share/doc/sluice/"
	licensesName = "THIRD-PARTY-LICENSES.txt"
)

var allArchitectures = []string{"amd64", "arm64"}

func main() {
	tag := flag.String("tag", "", "stop unless the tree is ready to be published under this tag")
	flag.Parse()
	architectures := flag.Args()
	if len(architectures) == 0 {
		architectures = allArchitectures
	}
	if err := release("../dist", *tag, architectures...); err != nil {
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

// number returns the version without the commit. Files are named by it, so that the manual can name them.
func (c commit) number() string {
	number, _, _ := strings.Cut(c.version, "+")
	return number
}

// unknownTime stands in for the time of an unknown commit. tar warns of files from 1970.
var unknownTime = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

// release builds the program for all architectures, and from it everything in the folder dist.
func release(dist, tag string, architectures ...string) error {
	head, err := checkedOut()
	if err != nil {
		return err
	}
	if err := checkTag(tag, head); err != nil {
		return err
	}
	folder, err := os.MkdirTemp("", "sluice")
	if err != nil {
		return err
	}
	defer os.RemoveAll(folder)
	var binaries []binary
	for _, arch := range architectures {
		if !slices.Contains(allArchitectures, arch) {
			return fmt.Errorf("the architecture is %q; choose %s", arch, strings.Join(allArchitectures, " or "))
		}
		fmt.Println("Compiling", head.version, "for", arch)
		b := binary{filepath.Join(folder, arch), arch, head}
		if err := b.build(); err != nil {
			return err
		}
		binaries = append(binaries, b)
	}
	return packAll(dist, binaries)
}

// checkTag returns why a commit may not be published under a tag, if one is given.
func checkTag(tag string, c commit) error {
	switch {
	case tag == "":
	case tag != "v"+c.number():
		return fmt.Errorf("the tag is %s, but this tree is v%s: change the tag, or Number in internal/version/version.go", tag, c.number())
	case c.version == c.number() || strings.HasSuffix(c.version, ".changed"):
		return fmt.Errorf("a release needs a commit without changes, but this tree is %s", c.version)
	}
	return nil
}

// packAll writes the files of a release, and prints their names.
func packAll(dist string, binaries []binary) error {
	licenses, err := runGo(".", "run", "-trimpath", "./licenses")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dist, 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dist, licensesName), licenses, 0o644); err != nil {
		return err
	}
	for _, b := range binaries {
		for _, format := range []string{"deb", "rpm"} {
			if err := pack(dist, format, b); err != nil {
				return fmt.Errorf("%s for %s: %w", format, b.arch, err)
			}
		}
		if err := writeArchive(dist, b); err != nil {
			return fmt.Errorf("archive for %s: %w", b.arch, err)
		}
	}
	head := binaries[0].commit
	if err := writeImage(filepath.Join(dist, "sluice-"+head.number()+".oci.tar"), binaries, licenses); err != nil {
		return fmt.Errorf("image: %w", err)
	}
	if err := writeChart(dist, head); err != nil {
		return fmt.Errorf("chart: %w", err)
	}
	return writeChecksums(dist)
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
	return b.writeUsage()
}

// writeUsage writes the manual page and the completion scripts beside the program, each with its format as the extension.
// The program may be for another architecture, so "go run" prints them.
func (b binary) writeUsage() error {
	for _, format := range []string{"man", "bash", "zsh"} {
		text, err := runGo("..", "run", "-trimpath", "-buildvcs=false", "./cmd/proxy", "commands", "--format", format)
		if err != nil {
			return err
		}
		write := os.WriteFile
		if format == "man" {
			write = writeCompressed
		}
		if err := write(b.path+"."+format, text, 0o644); err != nil {
			return err
		}
	}
	return nil
}
