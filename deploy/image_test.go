package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/validate"
)

// With one tag for both, Docker would keep whichever it has loaded last.
func TestEachArchitectureHasItsTagForDocker(t *testing.T) {
	folder := t.TempDir()
	var binaries []binary
	for _, arch := range allArchitectures {
		b := binary{filepath.Join(folder, arch), arch, commit{"1.2.0+20261224093000.1423eba", unknownTime}}
		writeFile(t, b.path, "the program for "+arch)
		binaries = append(binaries, b)
	}
	file := filepath.Join(folder, "image.tar")
	if err := writeImage(file, binaries, nil); err != nil {
		t.Fatal(err)
	}
	for _, arch := range allArchitectures {
		tag := must(name.NewTag("localhost/sluice:1.2.0-20261224093000.1423eba-" + arch))
		image, err := tarball.ImageFromPath(file, &tag)
		if err != nil {
			t.Fatal(err)
		}
		if err := validate.Image(image); err != nil {
			t.Errorf("%s: %v", tag, err)
		}
		if got := must(image.ConfigFile()).Architecture; got != arch {
			t.Errorf("%s is for %s", tag, got)
		}
	}
}

// The command of docs/containers.md, with Docker's own engine. TestCompose has podman, which reads other files of the archive.
func TestDockerLoadsTheImage(t *testing.T) {
	_, err := exec.LookPath("dockerd")
	needPeer(t, err)
	runIsolated(t, func(t *testing.T) {
		dist := filepath.Dir(os.Getenv(packageVariable))
		// The engine writes below /etc and /opt too, and must not find the sockets of one that this machine runs.
		runShell(t, "/", `mount -t tmpfs none /run
			mount -t tmpfs none /opt
			mkdir -p /run/etc /run/work /run/clone/deploy/compose
			mount -t overlay -o lowerdir=/etc,upperdir=/run/etc,workdir=/run/work none /etc
			rm -rf /etc/docker
			ln -s "$1" /run/clone/dist`, dist)
		t.Setenv("DOCKER_HOST", "unix:///run/docker.sock")
		t.Setenv("DOCKER_CONFIG", "/run/client")
		startLogged(t, "/run/console", "dockerd", "--data-root=/run/images", "--storage-driver=vfs", "--bridge=none", "--iptables=false")
		t.Cleanup(func() {
			if t.Failed() {
				t.Log(runShell(t, "/", "tail -n 30 /run/console"))
			}
		})
		await(t, "the engine", func() bool { return exec.Command("docker", "version").Run() == nil })

		out := runShell(t, "/run/clone/deploy/compose", readBlocks(t, "containers.md", "## Use the release's image")[0])
		loaded := regexp.MustCompile(`(?m)^Loaded image: (\S+)$`).FindStringSubmatch(out)
		if loaded == nil {
			t.Fatalf("no name in:\n%s", out)
		}
		const describe = `docker image inspect --format '{{.Architecture}} {{.Config.User}}' "$1"
			docker cp "$(docker create "$1")":/usr/bin/sluice /run/sluice
			/run/sluice version`
		if got := runShell(t, "/", describe, loaded[1]); !strings.HasPrefix(got, runtime.GOARCH+" 65532:65532\nsluice v") {
			t.Errorf("%s: %s", loaded[1], got)
		}
	})
}
