package dns

import (
	"bytes"
	"errors"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/miekg/dns"
)

// A system reads how this machine looks up names. Each file is read again when it has changed.
type system struct {
	resolvConf, hosts string // paths
	behindStub        string // the path of the resolv.conf with the servers that systemd-resolved asks

	conf, confBehindStub parsedFile[dns.ClientConfig]
	addresses            parsedFile[hostTable]
}

// A parsedFile is what a file said when it was last read.
type parsedFile[T any] struct {
	mu      sync.Mutex // guards the rest
	content *T
	changed time.Time // and size, of the file when it was read
	size    int64
}

// read returns the content of a file. A missing one counts as empty. While it cannot be read, its last content counts.
func (f *parsedFile[T]) read(path string, parse func([]byte) *T) *T {
	var changed time.Time
	var size int64
	if info, err := os.Stat(path); err == nil {
		changed, size = info.ModTime(), info.Size()
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.content != nil && changed.Equal(f.changed) && size == f.size {
		return f.content
	}
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // perhaps no descriptor is free
		if f.content != nil {
			return f.content
		}
		size = -1 // so that it is read again
	}
	f.content, f.changed, f.size = parse(text), changed, size
	return f.content
}

// config returns the content of resolv.conf.
func (s *system) config() *dns.ClientConfig { return s.conf.read(s.resolvConf, parseResolvConf) }

// parseResolvConf returns the content of a resolv.conf, with a port in each server.
func parseResolvConf(text []byte) *dns.ClientConfig {
	conf, err := dns.ClientConfigFromReader(bytes.NewReader(text))
	if err != nil {
		return &dns.ClientConfig{Ndots: 1}
	}
	for i, server := range conf.Servers {
		conf.Servers[i] = net.JoinHostPort(server, conf.Port)
	}
	return conf
}

// A hostTable has the addresses of the names in /etc/hosts. The names are in lower case, with a dot at the end.
type hostTable map[string][]netip.Addr

func parseHosts(text []byte) *hostTable {
	table := hostTable{}
	for line := range strings.Lines(string(text)) {
		line, _, _ = strings.Cut(line, "#")
		words := strings.Fields(line)
		if len(words) < 2 {
			continue
		}
		address, err := netip.ParseAddr(words[0])
		if err != nil {
			continue
		}
		for _, name := range words[1:] {
			table[dns.CanonicalName(name)] = append(table[dns.CanonicalName(name)], address.Unmap())
		}
	}
	return &table
}

// lookUpHosts returns what /etc/hosts has for a name. The caller must not change the addresses.
func (s *system) lookUpHosts(name string) []netip.Addr {
	return (*s.addresses.read(s.hosts, parseHosts))[dns.CanonicalName(name)]
}

// servers returns the servers to ask, at least one. If resolv.conf has none, that is this machine (resolv.conf(5)).
func (r *Resolver) servers() []string {
	if configured := r.settings.Load().Servers; len(configured) > 0 {
		return configured
	}
	if listed := r.system.config().Servers; len(listed) > 0 {
		return listed
	}
	return []string{"127.0.0.1:53"}
}
