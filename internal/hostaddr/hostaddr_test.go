package hostaddr

import (
	"io/fs"
	"net/netip"
	"os"
	"regexp"
	"strings"
	"testing"
)

// Other addresses than those of loopback are tried in deploy, in network namespaces.
func TestLoopback(t *testing.T) {
	for _, text := range []string{"127.0.0.1", "127.0.1.1", "::ffff:127.0.0.1"} {
		a := netip.MustParseAddr(text)
		if source, ok := SourceFor(a); !ok || !source.Is4() || !source.IsLoopback() || !IsLocal(a) {
			t.Errorf("%s: source %s, %t; local: %t", a, source, ok, IsLocal(a))
		}
	}
	for _, a := range []netip.Addr{{}, netip.IPv4Unspecified(), netip.IPv6Unspecified(), netip.IPv6LinkLocalAllNodes()} {
		if IsLocal(a) {
			t.Errorf("%s is local", a)
		}
	}
}

func TestProgramListsNoInterfaces(t *testing.T) {
	root, needsNetlink, files := os.DirFS("../.."), regexp.MustCompile(`net\.Interface(s|Addrs|By)|sockaddr\.Get|Netlink`), 0
	err := fs.WalkDir(root, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") || strings.HasPrefix(name, "bench/") {
			return err
		}
		if strings.HasPrefix(name, "cmd/proxy/setup/") { // it runs in the administrator's shell, never under the unit
			return nil
		}
		text, err := fs.ReadFile(root, name)
		if files++; needsNetlink.Match(text) {
			t.Errorf("%s has %s, which fails under the systemd unit", name, needsNetlink.Find(text))
		}
		return err
	})
	if err != nil || files == 0 {
		t.Fatalf("%d files: %v", files, err)
	}
}
