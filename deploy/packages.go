package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/goreleaser/nfpm/v2"
	_ "github.com/goreleaser/nfpm/v2/deb"
	"github.com/goreleaser/nfpm/v2/files"
	_ "github.com/goreleaser/nfpm/v2/rpm"
)

// ownedFolders matches the folders that a host may not have without the package. rpm removes only folders that a package owns.
var ownedFolders = regexp.MustCompile(`^/usr/share/(sluice|doc/sluice|bash-completion|zsh)/`)

// pack writes a package of the format deb or rpm.
func pack(dist, format string, b binary) error {
	info, err := describePackage(dist, format, b)
	if err != nil {
		return err
	}
	packager, err := nfpm.Get(format)
	if err != nil {
		return err
	}
	name := strings.Replace(packager.ConventionalFileName(info), b.version, b.number(), 1)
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

// describePackage returns what a package holds, file by file.
func describePackage(dist, format string, b binary) (*nfpm.Info, error) {
	values := map[string]string{"ARCH": b.arch, "VERSION": b.version, "BINARY": b.path, "LICENSES": filepath.Join(dist, licensesName)}
	config, err := nfpm.ParseFileWithEnvMapping("packages/nfpm.yaml", func(name string) string { return values[name] })
	if err != nil {
		return nil, err
	}
	info, err := config.Get(format)
	if err != nil {
		return nil, err
	}
	info.MTime = b.time
	info = nfpm.WithDefaults(info)
	if err := nfpm.PrepareForPackager(info, format); err != nil { // names the files that a pattern stands for
		return nil, err
	}
	for _, file := range info.Contents {
		if isFolder(file) {
			if ownedFolders.MatchString(file.Destination) {
				file.Type = files.TypeDir
			}
			continue
		}
		// The checkout's modes follow its owner's umask. With 027, the service could not read its configuration.
		isProgram := file.FileInfo.Mode&0o100 != 0
		file.FileInfo.Mode = 0o644
		if isProgram {
			file.FileInfo.Mode = 0o755
		}
		// rpm can leave documents out, but keeps licences. Debian goes by the folder.
		if name, ok := strings.CutPrefix(file.Destination, documents); ok && format == "rpm" {
			file.Type = files.TypeRPMDoc
			if name == "copyright" || name == licensesName {
				file.Type = files.TypeRPMLicense
			}
		}
	}
	return info, nil
}

func isFolder(file *files.Content) bool {
	return file.Type == files.TypeDir || file.Type == files.TypeImplicitDir
}
