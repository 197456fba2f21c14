package main

import (
	"archive/tar"
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/match"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/partial"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"github.com/google/go-containerregistry/pkg/v1/validate"
)

// scratch is the folder of what is built once for all tests.
var scratch = filepath.Join(os.TempDir(), fmt.Sprintf("sluice-%d", os.Getpid()))

// program is the program for this machine, built once for all tests.
var program = sync.OnceValues(func() (binary, error) {
	head, err := checkedOut()
	if err != nil {
		return binary{}, err
	}
	b := binary{scratch + "/sluice", runtime.GOARCH, head}
	return b, b.build()
})

// packed is the folder with the packages and the image of that program, made once for all tests.
var packed = sync.OnceValues(func() (string, error) {
	b, err := program()
	if err != nil {
		return "", err
	}
	dist := scratch + "/dist"
	return dist, packAll(dist, []binary{b})
})

func TestMain(m *testing.M) {
	log.SetOutput(io.Discard) // Helm says that the chart has a symbolic link
	code := m.Run()
	if !isIsolated() {
		os.RemoveAll(scratch)
	}
	os.Exit(code)
}

// The same commit gives the same bytes, and an image that runs.
func TestRelease(t *testing.T) {
	first, err := packed()
	if err != nil {
		t.Fatal(err)
	}
	second := t.TempDir()
	if err := packAll(second, []binary{must(program())}); err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(first + "/*")
	if err != nil || len(files) != 7 {
		t.Fatalf("files %v, %v; want deb, rpm, archive, image, chart, licences and checksums", files, err)
	}
	// GitHub renames files with other characters, and the checksums then name none of them.
	if out := runShell(t, first, "sha256sum --check --strict SHA256SUMS"); !regexp.MustCompile(`^([\w.-]+: OK\n?){6}$`).MatchString(out) {
		t.Errorf("checksums:\n%s", out)
	}
	for _, file := range files {
		a, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		b, err := os.ReadFile(filepath.Join(second, filepath.Base(file)))
		if err != nil || !bytes.Equal(a, b) {
			t.Errorf("%s differs: %v", filepath.Base(file), err)
		}
		if strings.HasSuffix(file, ".oci.tar") {
			t.Run("image", func(t *testing.T) { testImage(t, file) })
		}
	}
}

// testImage runs the program as Kubernetes does: as the image's user, on a root that
// nobody can write to.
func testImage(t *testing.T, file string) {
	if os.Geteuid() != 0 {
		t.Skip("root: nobody else may mount")
	}
	image := readImage(t, file)
	config, err := image.ConfigFile()
	if err != nil {
		t.Fatal(err)
	}
	root := t.TempDir()
	if err := os.Chmod(filepath.Dir(root), 0o755); err != nil {
		t.Fatal(err)
	}
	unpack(t, mutate.Extract(image), root)
	checkInstalled(t, root+"/usr/bin/sluice", root+documents)
	const settings = `{hostname: mx.test, listeners: [{address: "127.0.0.1:0"}], admin: {address: "127.0.0.1:0"}, shutdown: {delay: 5s},
		routes: [{domains: [a.test], servers: [{address: "127.0.0.1:9"}]}]}`
	writeFile(t, root+"/etc/sluice/sluice.yaml", settings)
	const contain = `root=$1 user=$2; shift 2
		mount --bind "$root" "$root" && mount -o remount,bind,ro "$root" && exec chroot --userspec="$user" --groups= "$root" "$@"`
	args := []string{"--mount", "sh", "-c", contain, "sh", root, config.Config.User}
	args = slices.Concat(args, config.Config.Entrypoint, config.Config.Cmd)
	run := exec.Command("unshare", args...) // a mount namespace, which ends with the program
	run.Stderr = os.Stderr
	out, err := run.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := run.Start(); err != nil {
		t.Fatal(err)
	}
	defer run.Process.Kill()
	lines := bufio.NewScanner(out)
	smtp, admin := addresses(t, lines)
	for _, probe := range []string{"/livez", "/readyz"} {
		if code := get(t, "http://"+admin+probe); code != http.StatusOK {
			t.Errorf("%s: %d", probe, code)
		}
	}

	early := dial(t, smtp)
	if err := run.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	for get(t, "http://"+admin+"/readyz") == http.StatusOK {
	}
	dial(t, smtp) // balancers send connections for a while yet
	for lines.Scan() {
	}
	if line, err := early.ReadString('\n'); !strings.HasPrefix(line, "421 4.3.2 ") {
		t.Errorf("a session that waits got %q, %v", line, err)
	}
	if err := run.Wait(); err != nil {
		t.Errorf("after SIGTERM: %v", err)
	}
}

// readImage checks the file against the rules of the format and returns its only image.
func readImage(t *testing.T, file string) v1.Image {
	t.Helper()
	folder := t.TempDir()
	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	unpack(t, f, folder)
	index, err := layout.ImageIndexFromPath(folder)
	if err != nil {
		t.Fatal(err)
	}
	if err := validate.Index(index); err != nil {
		t.Fatal(err)
	}
	manifest, err := index.IndexManifest()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := name.NewTag(manifest.Manifests[0].Annotations["org.opencontainers.image.ref.name"], name.StrictValidation); err != nil {
		t.Error("podman cannot name the image: ", err)
	}
	indexes, err := partial.FindIndexes(index, match.MediaTypes(string(types.OCIImageIndex)))
	if err != nil || len(indexes) != 1 {
		t.Fatalf("%d images, %v", len(indexes), err)
	}
	images, err := partial.FindImages(indexes[0], match.Platforms(v1.Platform{OS: "linux", Architecture: runtime.GOARCH}))
	if err != nil || len(images) != 1 {
		t.Fatalf("%d images for this machine, %v", len(images), err)
	}
	return images[0]
}

func unpack(t *testing.T, r io.Reader, folder string) {
	t.Helper()
	archive := tar.NewReader(r)
	for {
		header, err := archive.Next()
		if err == io.EOF {
			return
		}
		if err != nil {
			t.Fatal(err)
		}
		if header.Typeflag == tar.TypeDir {
			continue
		}
		name := filepath.Join(folder, header.Name)
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		content, err := io.ReadAll(archive)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, content, header.FileInfo().Mode()); err != nil {
			t.Fatal(err)
		}
	}
}

// addresses reads the log until the program is ready, and returns where it listens.
func addresses(t *testing.T, lines *bufio.Scanner) (smtp, admin string) {
	t.Helper()
	for lines.Scan() {
		var line struct{ Msg, Address string }
		if err := json.Unmarshal(lines.Bytes(), &line); err != nil {
			t.Fatalf("log: %s", lines.Bytes())
		}
		switch {
		case line.Msg == "listening":
			smtp = line.Address
		case strings.HasPrefix(line.Msg, "admin:"):
			admin = line.Address
		case strings.HasPrefix(line.Msg, "ready"):
			return smtp, admin
		}
	}
	t.Fatal("the program ended before it was ready")
	return
}

func get(t *testing.T, url string) int {
	t.Helper()
	answer, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	return answer.StatusCode
}

// dial connects and reads the greeting.
func dial(t *testing.T, address string) *bufio.Reader {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	r := bufio.NewReader(conn)
	if line, err := r.ReadString('\n'); !strings.HasPrefix(line, "220 ") {
		t.Fatal(fmt.Errorf("greeting %q: %w", line, err))
	}
	return r
}
