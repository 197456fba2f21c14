package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

// A member is a file in an archive.
type member struct {
	name    string
	mode    fs.FileMode
	content []byte
}

// writeArchive writes the files of the packages into a plain archive, in one folder.
func writeArchive(dist string, b binary) error {
	info, err := describePackage(dist, "deb", b)
	if err != nil {
		return err
	}
	folder := "sluice-" + b.number() + "-linux-" + b.arch
	places := strings.NewReplacer(
		"/usr/bin/", "",
		"/usr/share/sluice/", "",
		"/usr/lib/systemd/system/", "systemd/",
		documents+"copyright", "LICENSE",
		documents, "",
		"/usr/share/zsh/vendor-completions/", "share/zsh/site-functions/",
		"/usr/share/", "share/", // to be copied into /usr/local
	)
	var members []member
	for _, file := range info.Contents {
		if isFolder(file) {
			continue
		}
		content, err := os.ReadFile(file.Source)
		if err != nil {
			return err
		}
		members = append(members, member{path.Join(folder, places.Replace(file.Destination)), file.FileInfo.Mode, content})
	}
	return writeTar(filepath.Join(dist, folder+".tar.gz"), members, b.time)
}

// writeChart packs the chart. "helm package" would put the present time into it.
func writeChart(dist string, c commit) error {
	members, err := readFolder("chart")
	if err != nil {
		return err
	}
	for i, m := range members {
		members[i].name = "sluice/" + m.name
		if m.name == "Chart.yaml" {
			members[i].content = regexp.MustCompile(`(?m)^appVersion:.*`).ReplaceAll(m.content, []byte("appVersion: "+c.version))
		}
	}
	return writeTar(filepath.Join(dist, "sluice-chart-"+c.number()+".tgz"), members, c.time)
}

// writeChecksums lists all files of dist for "sha256sum --check", and prints their names.
func writeChecksums(dist string) error {
	const name = "SHA256SUMS"
	members, err := readFolder(dist)
	if err != nil {
		return err
	}
	var sums []byte
	for _, m := range members {
		if m.name != name {
			fmt.Println(m.name)
			sums = fmt.Appendf(sums, "%x  %s\n", sha256.Sum256(m.content), m.name)
		}
	}
	fmt.Println(name)
	return os.WriteFile(filepath.Join(dist, name), sums, 0o644)
}

// readFolder returns the files in and below a folder. A symbolic link becomes the file that it leads to.
func readFolder(folder string) (members []member, err error) {
	err = fs.WalkDir(os.DirFS(folder), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(filepath.Join(folder, name))
		members = append(members, member{name, 0o644, content})
		return err
	})
	return members, err
}

// writeTar writes an archive, compressed if its name ends in "gz".
func writeTar(name string, members []member, when time.Time) error {
	content, err := makeTar(members, when)
	if err != nil {
		return err
	}
	if strings.HasSuffix(name, "gz") {
		return writeCompressed(name, content, 0o644)
	}
	return os.WriteFile(name, content, 0o644)
}

// writeCompressed is os.WriteFile with gzip. The header has no name and no time.
func writeCompressed(name string, content []byte, mode fs.FileMode) error {
	var compressed bytes.Buffer
	w := gzip.NewWriter(&compressed)
	_, err := w.Write(content)
	if err := errors.Join(err, w.Close()); err != nil {
		return err
	}
	return os.WriteFile(name, compressed.Bytes(), mode)
}

// makeTar returns an archive whose files all belong to root, and are of the same time.
func makeTar(members []member, when time.Time) ([]byte, error) {
	var content bytes.Buffer
	archive := tar.NewWriter(&content)
	for _, m := range members {
		header := &tar.Header{Name: m.name, Mode: int64(m.mode.Perm()), ModTime: when, Size: int64(len(m.content))}
		if m.mode.IsDir() { // only a folder that the image's user writes to needs an entry
			header.Typeflag, header.Uid, header.Gid = tar.TypeDir, imageUser, imageUser
		}
		if err := archive.WriteHeader(header); err != nil {
			return nil, err
		}
		if _, err := archive.Write(m.content); err != nil {
			return nil, err
		}
	}
	err := archive.Close()
	return content.Bytes(), err
}
