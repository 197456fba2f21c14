package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// packageVariable in the environment names the Debian package for runIsolated. Unset: that of this commit.
const packageVariable = "SLUICE_PACKAGE"

// hostRoot is where testdata/disk.sh mounts the host's disk.
const hostRoot = "/run/host"

// isIsolated reports whether runIsolated has started this process.
func isIsolated() bool { return os.Getpid() == 1 && os.Getenv(packageVariable) != "" }

// findDebian returns the files of Debian 13 that .ci/peers has made, unless the environment names others.
func findDebian() string {
	return cmp.Or(os.Getenv("SLUICE_DEBIAN"), must(os.UserCacheDir())+"/sluice-peers/debian-13.1")
}

// findOlderDebian returns those of Debian 12, which has Dovecot 2.3, and neither clamd nor Exim.
func findOlderDebian() string { return must(os.UserCacheDir()) + "/sluice-peers/debian-12.2" }

func needPeer(t *testing.T, err error) {
	t.Helper()
	if err != nil && os.Getenv("SLUICE_PEERS") == "require" {
		t.Fatal("peer: ", err)
	} else if err != nil {
		t.Skip("peer: ", err)
	}
}

// runIsolated runs the test again as the first process of new namespaces for processes, mounts, network and control
// groups, and calls test there. However that process ends, the kernel then ends all others and drops their mounts.
// Each of prepare runs before, where there is a network, and returns a variable for the test's environment.
func runIsolated(t *testing.T, test func(*testing.T), prepare ...func(*testing.T) string) {
	if isIsolated() {
		test(t)
		return
	}
	t.Parallel()
	const probe = "ip link add name a type veth peer name b && mount -t tmpfs none /run && mkdir /run/a /run/b && mount -t overlay -o lowerdir=/etc,upperdir=/run/a,workdir=/run/b none /etc"
	if out, err := exec.Command("unshare", "--mount", "--net", "--pid", "--fork", "--mount-proc", "sh", "-c", probe).CombinedOutput(); err != nil {
		t.Skipf("root: no namespaces: %v %s", err, out)
	}
	group := makeControlGroup(t)
	for _, peer := range []string{"systemd-nspawn", "unbound", "smtp-sink", "pebble", "openssl", findDebian() + "/usr/sbin/dovecot"} {
		_, err := exec.LookPath(peer)
		needPeer(t, err)
	}
	deb := os.Getenv(packageVariable)
	if deb == "" {
		dist, err := packed()
		if err != nil {
			t.Fatal(err)
		}
		deb = must(filepath.Glob(dist + "/*.deb"))[0]
	}
	again := exec.CommandContext(t.Context(), must(os.Executable()), "-test.run=^"+strings.ReplaceAll(t.Name(), "/", "$/^")+"$", "-test.v", "-test.timeout=15m")
	again.Env = append(os.Environ(), packageVariable+"="+deb)
	for _, f := range prepare {
		again.Env = append(again.Env, f(t))
	}
	again.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWPID, Unshareflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWNET | syscall.CLONE_NEWCGROUP,
		UseCgroupFD: true, CgroupFD: int(group.Fd()), Pdeathsig: syscall.SIGKILL,
	}
	out, err := again.CombinedOutput()
	// Without the prefix, "go test -json" would take these lines for its own.
	if t.Logf("%s", regexp.MustCompile(`(?m)^`).ReplaceAll(out, []byte("| "))); err != nil || !strings.Contains(string(out), "--- PASS: "+t.Name()) {
		t.Fatal("on the host: ", err)
	}
}

// makeControlGroup returns a new group below this process's own, which systemd can have for itself.
func makeControlGroup(t *testing.T) *os.File {
	t.Helper()
	mount := regexp.MustCompile(`(?m)^\S+ (\S+) cgroup2 `).FindSubmatch(must(os.ReadFile("/proc/self/mounts")))
	own := regexp.MustCompile(`(?m)^0::(.*)`).FindSubmatch(must(os.ReadFile("/proc/self/cgroup")))
	if mount == nil || own == nil {
		t.Skip("root: no control groups of version 2")
	}
	folder, err := os.MkdirTemp(filepath.Join(string(mount[1]), string(own[1])), "sluice-test-")
	if err != nil {
		t.Skip("root: ", err)
	}
	group := must(os.Open(folder))
	t.Cleanup(func() {
		group.Close()
		await(t, "the removal of "+folder, func() bool { return removeControlGroup(folder) == nil })
	})
	return group
}

func removeControlGroup(folder string) error {
	entries, err := os.ReadDir(folder)
	for _, e := range entries {
		if e.IsDir() {
			err = errors.Join(err, removeControlGroup(folder+"/"+e.Name()))
		}
	}
	return errors.Join(err, os.Remove(folder))
}

// await waits for a condition. Its limit only ends a test that hangs.
func await(t *testing.T, what string, isMet func() bool) {
	t.Helper()
	limit := time.Now().Add(2 * time.Minute)
	for pause := 20 * time.Millisecond; !isMet(); pause = min(2*pause, 400*time.Millisecond) {
		if time.Now().After(limit) {
			t.Fatal("waited in vain for ", what)
		}
		time.Sleep(pause)
	}
}

// A debian is a host with real systemd, systemd-resolved, Postfix and Dovecot: mx.example.test at 192.0.2.1.
// Only an isolated test can have one.
type debian struct {
	t       *testing.T
	environ []string // of its commands and services
	nspawn  *exec.Cmd
	systemd int // its process, as the test sees it
}

// newDebian makes a host that is still turned off, with the package in /root/dist.
func newDebian(t *testing.T, environ ...string) *debian {
	t.Helper()
	return newDebianOf(t, findDebian(), environ...)
}

func newDebianOf(t *testing.T, files string, environ ...string) *debian {
	t.Helper()
	if out, err := exec.Command("sh", "testdata/network.sh").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	d := &debian{t: t, environ: environ}
	d.makeDisk(files)
	t.Cleanup(func() {
		if t.Failed() {
			journal, _ := d.try("systemctl --failed; postqueue -p; journalctl --no-pager -o cat -n 80 -u sluice -u dovecot -u 'postfix*'", "")
			console, _ := os.ReadFile("/run/console")
			t.Logf("%s\n%s", console, journal)
		}
	})
	return d
}

func (d *debian) makeDisk(files string) {
	d.t.Helper()
	if out, err := exec.Command("sh", "testdata/disk.sh", files).CombinedOutput(); err != nil {
		d.t.Fatalf("%v\n%s", err, out)
	}
	d.write("/root/dist/sluice_0_amd64.deb", string(must(os.ReadFile(os.Getenv(packageVariable))))) // as the manual calls it
}

// replace cuts the power, and boots a fresh host at the same address.
func (d *debian) replace(files string) {
	d.t.Helper()
	if err := syscall.Kill(d.systemd, syscall.SIGKILL); err != nil {
		d.t.Fatal(err)
	}
	_ = d.nspawn.Wait() // it reports the signal
	d.makeDisk(files)
	d.boot()
}

func (d *debian) write(name, content string) { writeFile(d.t, hostRoot+name, content) }

// boot returns when systemd has started all services.
func (d *debian) boot() {
	d.t.Helper()
	args := []string{
		"--directory=" + hostRoot, "--network-namespace-path=/run/netns/host", "--register=no", "--keep-unit", "--settings=no",
		"--resolv-conf=off", "--timezone=off", "--link-journal=no", "--console=pipe", "--quiet", "--boot", "systemd.show_status=error",
	}
	for _, variable := range d.environ {
		args = append(args, "systemd.setenv="+variable)
	}
	d.nspawn = startLogged(d.t, "/run/console", "systemd-nspawn", args...)
	await(d.t, "the boot", func() bool {
		text, _ := os.ReadFile("/sys/fs/cgroup/payload/init.scope/cgroup.procs")
		var all []int // systemd, and what it is about to start
		for word := range strings.FieldsSeq(string(text)) {
			all = append(all, must(strconv.Atoi(word)))
		}
		if len(all) == 0 {
			return false
		}
		d.systemd = slices.Min(all)
		state, _ := d.try("systemctl is-system-running", "")
		return state == "running\n" || state == "degraded\n"
	})
	d.run("postfix status; systemctl is-active dovecot; systemctl is-active systemd-resolved; grep -x 'nameserver 127.0.0.53' /etc/resolv.conf")
}

func (d *debian) reboot() {
	d.t.Helper()
	if err := syscall.Kill(d.systemd, syscall.SIGINT); err != nil { // as Ctrl-Alt-Del does
		d.t.Fatal(err)
	}
	const wantsReboot = 133 // systemd-nspawn(1)
	if err := d.nspawn.Wait(); d.nspawn.ProcessState.ExitCode() != wantsReboot {
		d.t.Fatal("no reboot: ", err)
	}
	d.boot()
}

// try runs commands as root, and answers their questions with typed.
func (d *debian) try(script, typed string) (string, error) {
	shell := exec.Command("nsenter", "--target", strconv.Itoa(d.systemd), "--mount", "--uts", "--ipc", "--net", "--pid", "--root", "--wd",
		"bash", "-ec", "cd /root; umask 027\n"+script)
	shell.Env = append([]string{"PATH=/usr/sbin:/usr/bin", "HOME=/root", "DEBIAN_FRONTEND=noninteractive"}, d.environ...)
	shell.Stdin = strings.NewReader(typed)
	out, err := shell.CombinedOutput()
	return string(out), err
}

// answer is try for commands that must succeed.
func (d *debian) answer(script, typed string) string {
	d.t.Helper()
	out, err := d.try(script, typed)
	if err != nil {
		d.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return out
}

// atTerminal returns a command that runs another one with a terminal as its input.
func atTerminal(command string) string { return "script --echo never -qec '" + command + "' /dev/null" }

// sayYes runs a command at a terminal, and agrees to its one question.
func (d *debian) sayYes(command string) string {
	d.t.Helper()
	return d.answer(atTerminal(command), "yes\n")
}

func (d *debian) run(script string) string {
	d.t.Helper()
	return d.answer(script, "")
}

func (d *debian) want(text string, words ...string) {
	d.t.Helper()
	for _, w := range words {
		if !strings.Contains(text, w) {
			d.t.Fatalf("%q is not in:\n%s", w, text)
		}
	}
}

// wantRefusal runs a command that must fail with these words, and change nothing.
func (d *debian) wantRefusal(script string, words ...string) {
	d.t.Helper()
	const state = "find /etc/sluice /etc/systemd/system -printf '%p %m\n' | sort; cat /etc/group /etc/sluice/* /etc/postfix/ma*.cf"
	before := d.run(state)
	out, err := d.try(script, "")
	if d.want(out, words...); err == nil || d.run(state) != before {
		d.t.Fatalf("%s has changed the host, or has not failed: %v\n%s", script, err, out)
	}
}

// awaitLog waits until Sluice has logged a text so many times.
func (d *debian) awaitLog(text string, times int) {
	d.t.Helper()
	await(d.t, text+" in the log", func() bool { return d.countLog(text) >= times })
}

func (d *debian) countLog(text string) int {
	d.t.Helper()
	return strings.Count(d.run("journalctl -t sluice -o cat"), text)
}

// startLogged starts a program that ends with the isolated test.
func startLogged(t *testing.T, log, program string, args ...string) *exec.Cmd {
	t.Helper()
	file := must(os.OpenFile(log, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600))
	defer file.Close()
	c := exec.Command(program, args...)
	c.Stdout, c.Stderr = file, file
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	return c
}

// findFiles returns the contents of the files in and below a folder that have all these words. It leaves out
// Dovecot's indexes, and mail that is still being written.
func findFiles(folder string, words ...string) (found []string) {
	_ = filepath.WalkDir(folder, func(name string, _ fs.DirEntry, _ error) error {
		if strings.Contains(name, "/tmp/") || strings.Contains(name, "/dovecot") {
			return nil
		}
		content, err := os.ReadFile(name) // it may be a folder, or have moved
		if err == nil && !slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(string(content), w) }) {
			found = append(found, string(content))
		}
		return nil
	})
	return found
}

// awaitFile returns the content of a file in or below a folder that has all these words.
func awaitFile(t *testing.T, folder string, words ...string) string {
	t.Helper()
	var found []string
	await(t, fmt.Sprintf("%q in %s", words, folder), func() bool {
		found = findFiles(folder, words...)
		return len(found) > 0
	})
	return found[0]
}
