package main

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// A composeSite is a host that runs deploy/compose with podman, in front of Debian's Postfix.
type composeSite struct {
	t        *testing.T
	internet *internet
}

const (
	inContainer = "docker compose exec -T sluice sluice "
	findVolume  = `"$(docker volume inspect -f '{{.Mountpoint}}' sluice_data)"`
	onPostfix   = "chroot " + hostRoot + " "
)

// findCompose returns the Docker Compose that .ci/peers has installed.
func findCompose() string {
	return must(os.UserCacheDir()) + "/sluice-peers/compose/bin/docker-compose"
}

// The commands of docs/containers.md, from a clone to a restore.
func TestCompose(t *testing.T) {
	for _, peer := range []string{"podman", "runc", findCompose(), "/usr/lib/podman/netavark", "iptables", "clamd", "swaks", "curl"} {
		_, err := exec.LookPath(peer)
		needPeer(t, err)
	}
	runIsolated(t, func(t *testing.T) {
		s := newComposeSite(t)
		s.startWithoutDisk()
		s.refuseMistakes()
		s.goBack()
		s.addModel()
		s.waitForServer()
		s.addChoices()
		s.changeImage()
		s.restoreVolume()
	})
}

func newComposeSite(t *testing.T) *composeSite {
	for _, script := range []string{"testdata/network.sh", "testdata/disk.sh", "testdata/podman.sh"} {
		if out, err := exec.Command("sh", script, findDebian()).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", script, err, out)
		}
	}
	s := &composeSite{t, startInternet(t)}
	startLogged(t, "/run/console", "nsenter", "--net=/run/netns/host", "podman", "system", "service", "--time=0", "unix:///run/podman.sock")
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(s.try("tail /run/console; podman ps --all; docker compose logs --tail 30"))
		}
	})
	s.run(onPostfix + "sh -e <<'END'\npostfix start\n" + s.read("## A mail server on the same host", 0) + "END")
	s.await("test -S /run/podman.sock && ss -ltn", ":10025")
	return s
}

func (s *composeSite) read(heading string, block int) string {
	return readBlocks(s.t, "containers.md", heading)[block]
}

// try runs commands on the host, in deploy/compose.
func (s *composeSite) try(script string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute) // it only ends a test that hangs
	defer cancel()
	shell := exec.CommandContext(ctx, "nsenter", "--net=/run/netns/host", "bash", "-ec", script)
	shell.Dir, shell.WaitDelay = "/run/clone/deploy/compose", time.Minute
	shell.Env = []string{"PATH=/run/bin:" + os.Getenv("PATH"), "HOME=/run", "COMPOSE=" + findCompose()}
	out, err := shell.CombinedOutput()
	return string(out), err
}

// run is try for commands that must succeed, and print something for each pattern.
func (s *composeSite) run(script string, patterns ...string) string {
	s.t.Helper()
	out, err := s.try(script)
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(out) {
			s.t.Fatalf("%s: no %q in:\n%s", script, pattern, out)
		}
	}
	return out
}

func (s *composeSite) await(script, words string) {
	s.t.Helper()
	await(s.t, words+" from "+script, func() bool {
		out, err := s.try(script)
		return err == nil && strings.Contains(out, words)
	})
}

func (s *composeSite) send(to, text, want string) letter {
	s.t.Helper()
	l := s.internet.address(letter{to: to, text: text})
	if _, reply := s.internet.send(l); !strings.HasPrefix(reply, want) {
		s.t.Fatalf("%q to %s: %s, want %s", text, to, reply, want)
	}
	return l
}

// signIn opens the link in an output, and keeps the cookie for openMail.
func (s *composeSite) signIn(out string) {
	s.t.Helper()
	s.run("curl -fsS -c /run/cookies " + regexp.MustCompile(`http://localhost:8026/\S+`).FindString(out))
}

const openMail = "curl -fsS -b /run/cookies http://localhost:8026/mail"

func (s *composeSite) startWithoutDisk() {
	s.signIn(s.run("cd ../..\n" + strings.Replace(s.read("## Start", 0), "mail.example.test:25", "host.docker.internal:10025", 1)))
	awaitFile(s.t, hostRoot+"/home/someone", "GTUBE")
	s.await(openMail, "you@sender.test")

	// Both Sluice and Postfix see the client's address.
	l := s.send("ann", "", "250")
	awaitFile(s.t, hostRoot+"/home/ann", l.subject, "[198.18.1.1])\n\tby mx.example.test (Postfix)")
	s.send("bob%far.test", "", "5")
	s.run("! swaks -tls --server 127.0.0.1 --from ann@example.test --to bob@far.test", `RCPT.*\n<~\* +451 4\.7\.1 Relay denied`)
	s.run("ss -ltn", `127\.0\.0\.1:8026`)
	s.run("SMTP_ADDRESS= docker compose config", `0\.0\.0\.0`) // as for Docker
	s.run(`id=$(podman ps -q); podman healthcheck run $id; test -z "$(podman volume ls -q)"
		podman inspect -f 'grace {{.Config.StopTimeout}}' $id; cd /proc/$(podman inspect -f '{{.State.Pid}}' $id); cat status mounts`,
		`Uid:\s65532`, `CapBnd:\s0+\n`, `NoNewPrivs:\s1`, ` / \S+ ro,`, ` /etc/sluice tmpfs `, `grace 60`)
}

func (s *composeSite) refuseMistakes() {
	s.run(`cp .env /run/env; mkdir /run/roots; echo 'services: {sluice: {volumes: ["/run/roots:/var/lib/sluice"]}}' > roots.yaml`)
	s.run(`echo 'services: {more: {image: registry.test/none:1}}' > pulled.yaml`)
	startLogged(s.t, "/run/console", "nsenter", "--net=/run/netns/host", "smtp-sink", "-u", "nobody", "0.0.0.0:443", "1")
	s.await("ss -ltn", ":443")
	s.internet.publish(`_mta-sts.example.test. TXT "v=STSv1; id=1"`)
	s.run("! ./start SLUICE__SHADOW=true", "MTA-STS of example.test.*SETUP_TLS_CERT")
	s.internet.publish()
	for mistake, want := range map[string]string{
		"WITH=pulled":                  "start: an image .*registry.test/none.*Nothing was changed",
		"IMAGE=localhost/sluice:typo":  "start: IMAGE: this host has no",
		"WITH=volume,resolver,acme":    "start: port 443 .*in use.*leave out acme.*Nothing was changed",
		"SETUP_DOMAINS=":               "SETUP_DOMAINS is not set. Name",
		"SETUP_SERVER=127.0.0.1:10025": "connection refused.*SETUP_SERVER.*host.docker.internal",
		"WITH=roots SETUP_STORE=mail":  "permission denied.*chown -R 65532:65532",
		"WITH=disk":                    "no disk.yaml. Choose",
	} {
		s.t.Log(s.run("if ./start "+mistake+"; then exit 1; fi; cmp .env /run/env; test $(podman ps -aq | wc -l) = 1", want))
	}
	s.run(openMail, "you@sender.test") // it is still the same process
}

// goBack makes a new container fail after its check, while the image's name leads to another build.
func (s *composeSite) goBack() {
	const show = "podman inspect -f '{{.Image}}' $(podman ps -aq); cat .env"
	before := s.run(show)
	s.run(`podman tag localhost/sluice:local localhost/sluice:former
		echo 'FROM localhost/sluice:former
		LABEL build=later' | podman build --pull-never --tag localhost/sluice:local -
		echo 'services: {sluice: {command: [run, --config, /missing]}}' > ends.yaml`)
	s.t.Log(s.run("! ./start WITH=ends,resolver SLUICE__SHADOW=false", "start: Sluice does not get ready .*/missing.*runs again"))
	if after := s.run(show); after != before {
		s.t.Errorf("before:\n%s\nafter:\n%s", before, after)
	}
	s.send("ann", s.run(inContainer+"gtube"), "250") // still in shadow mode
	s.run("podman tag localhost/sluice:former localhost/sluice:local")
}

func (s *composeSite) waitForServer() {
	s.run(s.read("## End shadow mode", 0))
	s.run("iptables -I INPUT -p tcp --dport 10025 -j REJECT --reject-with tcp-reset; docker compose restart")
	s.await("podman logs --latest", "Waiting for it")
	s.run("iptables -D INPUT 1")
	s.await(inContainer+"healthcheck", "")
	s.send("ann", s.run(inContainer+"gtube"), "550 5.7.1")
	s.run("! swaks -tls --server 127.0.0.1 --from ann@example.test --to bob@far.test", `RCPT.*\n<~\* +451 4\.7\.1 Relay denied`)
}

func (s *composeSite) addChoices() {
	s.signIn(s.run(strings.TrimSpace(s.read("## Choices", 0)) + " SETUP_DNS_LISTS=yes"))
	s.run("docker compose restart")
	s.await(inContainer+"check-config --connect || true", "ClamAV")
	s.run(inContainer+"check-config --connect || true", "store disk: writes")
	// Sluice may have started before clamd and the resolver. It then takes a moment to try them again.
	s.await(inContainer+"healthcheck", "")
	s.run(`nsenter -n -t $(podman inspect -f '{{.State.Pid}}' sluice-clamd-1) ss -ltn`, `0\.0\.0\.0:3310`, `\[::\]:3310`) // for the image's health check
	s.awaitFinding("ann", "a harmless pest", "Test.Pest")
	s.send("ann", "a harmless pest", "55")
	s.awaitFinding("cleo", "https://offers.test/", "spamhaus-dbl")
}

// awaitFinding sends a text until its trace has these words.
func (s *composeSite) awaitFinding(to, text, words string) {
	s.t.Helper()
	await(s.t, words+" in a trace", func() bool {
		out, err := s.try(inContainer + "trace " + s.send(to, text, "").from())
		return err == nil && strings.Contains(out, words)
	})
}

// changeImage goes on with the image of "make packages". Sessions and the history stay.
func (s *composeSite) changeImage() {
	file := must(filepath.Glob(filepath.Dir(os.Getenv(packageVariable)) + "/*.oci.tar"))[0]
	image := regexp.MustCompile(`localhost/sluice:\S+`).FindString(s.run("podman load --quiet --input " + file))
	const describe = `; podman --log-level error run --rm --pull never --network none $image version
		podman inspect -f '{{.Config.User}} {{.Config.Entrypoint}} {{.Config.Cmd}} {{.Config.ExposedPorts}}' $image
		cd $(podman image mount $image); find . -type f -printf '%p %m\n' | sort; stat -c %u:%g var/lib/sluice; stat -c %a etc/sluice
		cksum usr/share/doc/sluice/*`
	if built, packed := s.run("image=localhost/sluice:local"+describe), s.run("image="+image+describe); built != packed {
		s.t.Errorf("the Dockerfile's image:\n%s\nthe release's:\n%s", built, packed)
	}
	s.run("./start WITH=volume SETUP_DOMAINS=example.test,other.test IMAGE=" + image)
	s.await(openMail, "cleo@example.test")
	s.run(strings.Replace(s.read("## Train it", 0), "/var/vmail", hostRoot+"/home", 1), "(?i)good")
	s.run(s.read("## Your own configuration", 0))
	s.run("echo 'block: [198.18.0.0/16]' >> local/sluice.yaml; cat local/sluice.yaml; "+inContainer+"reload", "other.test")
	s.send("ann", "", "55")
}

func (s *composeSite) restoreVolume() {
	s.run(s.read("## Back up and restore", 0))
	s.run("touch " + findVolume + "/later\n" + s.read("## Back up and restore", 1) + "test ! -e " + findVolume + "/later")
	s.await(openMail, "cleo@example.test")
	s.await(inContainer+"status || true", "restored")
	s.run("chown 0 "+findVolume+"/store/mark; ! ./start", "mark: permission denied.*chown -R")
}
