//go:build integration

package smtptest

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
)

// An S3 is a real S3 server, versitygw on a folder, that a test can kill and start again without
// losing objects.
type S3 struct {
	URL string

	t                    testing.TB
	addr, folder         string
	accessKey, secretKey string
	command              *exec.Cmd
}

// StartS3 runs an S3 server with the given buckets until the test ends.
func StartS3(t testing.TB, accessKey, secretKey string, buckets ...string) *S3 {
	t.Helper()
	addr := FreeAddr(t)
	s := &S3{URL: "http://" + addr, t: t, addr: addr, folder: t.TempDir(), accessKey: accessKey, secretKey: secretKey}
	for _, bucket := range buckets {
		if err := os.Mkdir(filepath.Join(s.folder, bucket), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	s.Start()
	return s
}

// Start starts the server, or starts it again at the same address after Signal has ended it.
func (s *S3) Start() {
	s.t.Helper()
	s.command = exec.Command(NeedPeer(s.t, "versitygw"), "--port", s.addr, "--quiet", "--iam-dir", s.t.TempDir(), "posix", s.folder)
	s.command.Env = append(os.Environ(), "ROOT_ACCESS_KEY="+s.accessKey, "ROOT_SECRET_KEY="+s.secretKey)
	run(s.t, s.addr, s.command)
}

// Signal sends the server a signal: SIGKILL ends it, SIGSTOP suspends it until SIGCONT.
func (s *S3) Signal(how syscall.Signal) {
	s.t.Helper()
	if err := s.command.Process.Signal(how); err != nil {
		s.t.Fatalf("signal versitygw: %v", err)
	}
}
