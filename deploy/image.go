package main

import (
	"bytes"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"os"
	"path"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// imageUser is the user and group that the image runs as.
const imageUser = 65532

// writeImage writes an OCI image for all architectures into one file. "docker load", "podman load", "ctr images import"
// and "skopeo copy oci-archive:" can read it. It holds the program, its licences and the
// authorities that browsers trust, and no shell.
func writeImage(name string, binaries []binary, licenses []byte) error {
	// podman needs a complete name, and a tag cannot have a plus sign.
	reference := "localhost/sluice:" + strings.ReplaceAll(binaries[0].version, "+", "-")
	index := mutate.IndexMediaType(empty.Index, types.OCIImageIndex)
	var forDocker tarball.Manifest
	for _, b := range binaries {
		image, err := newImage(b, licenses)
		if err != nil {
			return err
		}
		platform := &v1.Platform{OS: "linux", Architecture: b.arch}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{Add: image, Descriptor: v1.Descriptor{Platform: platform}})
		manifest, err := image.Manifest()
		if err != nil {
			return err
		}
		forDocker = append(forDocker, describeForDocker(manifest, reference+"-"+b.arch))
	}
	// The index around the images makes them one image with this name.
	index = mutate.AppendManifests(mutate.IndexMediaType(empty.Index, types.OCIImageIndex), mutate.IndexAddendum{Add: index,
		Descriptor: v1.Descriptor{Annotations: map[string]string{"org.opencontainers.image.ref.name": reference}}})
	folder, err := os.MkdirTemp("", "image")
	if err != nil {
		return err
	}
	defer os.RemoveAll(folder)
	if _, err := layout.Write(folder, index); err != nil {
		return err
	}
	members, err := readFolder(folder)
	if err != nil {
		return err
	}
	list, err := json.Marshal(forDocker)
	if err != nil {
		return err
	}
	return writeTar(name, append(members, member{"manifest.json", 0o644, list}), binaries[0].time)
}

// describeForDocker returns an image's entry in manifest.json. Unless Docker keeps its images in containerd, it reads
// only that file. It then knows no index, so each architecture needs a tag of its own.
func describeForDocker(manifest *v1.Manifest, tag string) tarball.Descriptor {
	entry := tarball.Descriptor{Config: locateBlob(manifest.Config.Digest), RepoTags: []string{tag}}
	for _, layer := range manifest.Layers {
		entry.Layers = append(entry.Layers, locateBlob(layer.Digest))
	}
	return entry
}

// locateBlob returns the name of a blob's file in an OCI layout.
func locateBlob(digest v1.Hash) string {
	return path.Join("blobs", digest.Algorithm, digest.Hex)
}

// newImage returns the image for one architecture.
func newImage(b binary, licenses []byte) (v1.Image, error) {
	program, err := os.ReadFile(b.path)
	if err != nil {
		return nil, err
	}
	var authorities bytes.Buffer
	for root := range bundle.Roots() {
		if root.Constraint == nil { // a file cannot say what the others may sign
			_ = pem.Encode(&authorities, &pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate})
		}
	}
	license, err := os.ReadFile("../LICENSE")
	if err != nil {
		return nil, err
	}
	files, err := makeTar([]member{
		{"usr/bin/sluice", 0o755, program},
		{"etc/ssl/certs/ca-certificates.crt", 0o644, authorities.Bytes()},
		{documents[1:] + "LICENSE", 0o644, license},
		{documents[1:] + licensesName, 0o644, licenses},
		{"var/lib/sluice/", os.ModeDir | 0o755, nil}, // a new volume gets its owner
		{"etc/sluice/", os.ModeDir | 0o777, nil},     // runc gives a tmpfs its mode, but not its owner
	}, b.time)
	if err != nil {
		return nil, err
	}
	layer, err := tarball.LayerFromOpener(func() (io.ReadCloser, error) {
		return io.NopCloser(bytes.NewReader(files)), nil
	}, tarball.WithMediaType(types.OCILayer), tarball.WithCompressedCaching)
	if err != nil {
		return nil, err
	}
	base := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	image, err := mutate.Append(base, mutate.Addendum{Layer: layer, History: v1.History{Created: v1.Time{Time: b.time}}})
	if err != nil {
		return nil, err
	}
	config, err := image.ConfigFile()
	if err != nil {
		return nil, err
	}
	config = config.DeepCopy()
	config.OS, config.Architecture, config.Created = "linux", b.arch, v1.Time{Time: b.time}
	config.Config = v1.Config{
		User:         fmt.Sprintf("%d:%[1]d", imageUser),
		Entrypoint:   []string{"/usr/bin/sluice"},
		Cmd:          []string{"run", "--config", "/etc/sluice/sluice.yaml"},
		ExposedPorts: map[string]struct{}{"2525/tcp": {}, "8025/tcp": {}, "8026/tcp": {}},
		Labels: map[string]string{
			"org.opencontainers.image.title":       "sluice",
			"org.opencontainers.image.description": "SMTP proxy that filters mail and stores nothing",
			"org.opencontainers.image.version":     b.version,
			"org.opencontainers.image.licenses":    "Apache-2.0",
		},
	}
	return mutate.ConfigFile(image, config)
}
