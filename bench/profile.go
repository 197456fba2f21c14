package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"time"
)

// profilerSource is added to cmd/proxy for one build, since Sluice itself serves no profiles: they
// can have parts of messages. %q: the address.
const profilerSource = `package main

import (
	"net/http"
	"net/http/pprof"
)

func init() { go http.ListenAndServe(%q, http.HandlerFunc(pprof.Profile)) }
`

// profileCommand is the command "profile".
func profileCommand(ctx context.Context, args []string) error {
	s := &sideRun{running: map[string]*running{}, sessions: 20, sizes: []int{2e3, 50e3, 1e6}}
	fs := newFlags("profile", "Builds Sluice with a profiler, sends it the mail of sidebyside --mixed, and writes a CPU profile,\n"+
		"for go tool pprof.")
	file := fs.String("file", "bench/out/cpu.pprof", "file for the profile")
	seconds := fs.Int("seconds", 30, "length of the profile")
	fs.StringVar(&s.mailFolder, "folder", "", "send the messages below this folder instead")
	mx := fs.Bool("mx", true, "with STARTTLS, DKIM, SPF and DMARC, as in sidebyside")
	err := parse(fs, args)
	if err != nil {
		return err
	}
	if *seconds < 1 {
		return errors.New("--seconds: want at least 1")
	}
	if s.env, err = newEnv("", "", false); err != nil {
		return err
	}
	defer s.close()
	address, err := s.buildWithProfiler(ctx)
	if err != nil {
		return err
	}
	if err := s.prepareMail(ctx, *mx, 0); err != nil {
		return err
	}
	p := peerNamed(peerSluice)
	if s.running[p.name], err = p.start(ctx, s.env, s.sink); err != nil {
		return err
	}
	s.say("profiling for %d s", *seconds)
	done := make(chan error, 1)
	go func() { done <- fetchProfile(ctx, address, *seconds, *file) }()
	for len(done) == 0 {
		for _, size := range s.sizes {
			passes := map[int]int{2e3: 4, 50e3: 12}[size] // large mail is rare
			mails := s.mail.mails[size]
			if _, _, err := s.sendMails(ctx, p, mails, max(1, passes)*len(mails)); err != nil {
				return err
			}
		}
	}
	if err := <-done; err != nil {
		return err
	}
	s.say("written: %s, of %d messages", *file, s.mail.sent)
	return nil
}

// buildWithProfiler builds the binary of the run, and returns the address of its profiler.
func (e *env) buildWithProfiler(ctx context.Context) (address string, err error) {
	root, err := moduleRoot()
	if err != nil {
		return "", err
	}
	free, err := lastingPorts(1)
	if err != nil {
		return "", err
	}
	source, overlay := filepath.Join(e.scratch, "profiler.go"), filepath.Join(e.scratch, "overlay.json")
	text, err := json.Marshal(map[string]any{"Replace": map[string]string{filepath.Join(root, "cmd", "proxy", "profiler.go"): source}})
	if err = errors.Join(err, os.WriteFile(overlay, text, 0o644), os.WriteFile(source, fmt.Appendf(nil, profilerSource, free[0]), 0o644)); err != nil {
		return "", err
	}
	_, err = e.build(ctx, "-overlay", overlay)
	return free[0], err
}

func fetchProfile(ctx context.Context, address string, seconds int, file string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("http://%s/?seconds=%d", address, seconds), nil)
	if err != nil {
		return err
	}
	response, err := (&http.Client{Timeout: time.Duration(seconds)*time.Second + replyWait}).Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	profile, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("profiler: %s: %s", response.Status, profile)
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	return os.WriteFile(file, profile, 0o644)
}
