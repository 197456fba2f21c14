// Command licenses prints the licences of all that others have made and the program contains: Go, the
// linked modules, and the data that data.txt names. Run it as "go run -C deploy ./licenses".
//
// It needs only the standard library, so that the Dockerfile downloads nothing for it.
package main

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

const preface = `Sluice is under the Apache License 2.0. It contains the following works of others.
The modules are unchanged. "go mod download MODULE@VERSION" fetches the source of each.
`

//go:embed data.txt
var data string

var licenseName = regexp.MustCompile(`(?i)^((un)?licen[cs]e|copying|copyright|notice|patents|third.party)`)

// A linked is a package of the program, as "go list" describes it.
type linked struct {
	Dir, Root string
	Module    *module // nil in the standard library
}

type module struct {
	Path, Version, Dir string
	Main               bool
}

func main() {
	if err := printLicenses(); err != nil {
		fmt.Fprintln(os.Stderr, "licenses:", err)
		os.Exit(1)
	}
}

func printLicenses() error {
	packages, err := listPackages("amd64", "arm64")
	if err != nil {
		return err
	}
	texts, err := collectLicenses(packages)
	if err != nil {
		return err
	}
	texts["Data"] = data
	var all strings.Builder
	for _, title := range slices.Sorted(maps.Keys(texts)) {
		fmt.Fprintf(&all, "\n======== %s ========\n\n%s\n", title, strings.Trim(texts[title], "\r\n"))
	}
	_, err = fmt.Print(preface, all.String())
	return err
}

func listPackages(architectures ...string) (packages []linked, err error) {
	for _, arch := range architectures {
		list := exec.Command("go", "list", "-C", "..", "-buildvcs=false", "-deps", "-json=Dir,Root,Module", "./cmd/proxy")
		list.Env, list.Stderr = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux", "GOARCH="+arch), os.Stderr
		out, err := list.Output()
		if err != nil {
			return nil, fmt.Errorf("go list: %w", err)
		}
		for objects := json.NewDecoder(bytes.NewReader(out)); objects.More(); {
			var p linked
			if err := objects.Decode(&p); err != nil {
				return nil, err
			}
			packages = append(packages, p)
		}
	}
	return packages, nil
}

// collectLicenses returns the texts by their titles. A module without a licence is an error.
func collectLicenses(packages []linked) (map[string]string, error) {
	goName := "Go " + strings.TrimPrefix(runtime.Version(), "go")
	// This stays only if a distribution has moved Go's own file elsewhere.
	texts := map[string]string{goName + ": LICENSE": "The same as for golang.org/x/sys, below."}
	for _, p := range packages {
		name, top, folder := goName, p.Root, p.Root
		if p.Module != nil {
			if p.Module.Main {
				continue
			}
			name, top, folder = p.Module.Path+"@"+p.Module.Version, p.Module.Dir, p.Dir
		}
		files, err := readLicenses(top, folder)
		if err != nil {
			return nil, err
		}
		if len(files) == 0 && p.Module != nil {
			return nil, fmt.Errorf("%s has no licence file in its module's folder %q", name, top)
		}
		for file, text := range files {
			texts[name+": "+file] = text
		}
	}
	return texts, nil
}

// readLicenses reads the licence files from folder up to top, by their names below top. Code that a module
// has taken from another has its licence beside it.
func readLicenses(top, folder string) (map[string]string, error) {
	files := map[string]string{}
	for ; top != "" && strings.HasPrefix(folder, top); folder = filepath.Dir(folder) {
		entries, err := os.ReadDir(folder)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			if e.IsDir() || !licenseName.MatchString(e.Name()) || strings.HasSuffix(e.Name(), ".go") {
				continue
			}
			name := filepath.Join(folder, e.Name())
			text, err := os.ReadFile(name)
			if err != nil {
				return nil, err
			}
			files[strings.TrimPrefix(name, top+"/")] = string(text)
		}
	}
	return files, nil
}
