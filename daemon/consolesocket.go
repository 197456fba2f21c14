package daemon

import (
	"fmt"
	"net"

	"sluice/config"
	"sluice/daemon/assemble"
	"sluice/daemon/process"
	"sluice/daemon/site"
	"sluice/policy/problem"
)

// watchConsoleSockets warns if a socket from systemd makes a console without TLS public.
func watchConsoleSockets(here *site.Site, sockets []*process.Socket) service {
	return service{problems: func() []problem.Problem {
		for _, s := range sockets {
			if s.Name == assemble.ConsoleSocket && s.Address == "" && exposesConsole(s.Addr().(*net.TCPAddr), here.Config().Console) {
				return []problem.Problem{{
					Code:   problem.ConsoleUnencrypted,
					What:   fmt.Sprintf("The console answers without TLS at %s, a socket from systemd that other hosts can reach", s.Addr()),
					Remedy: `Set console.tls, or run "systemctl disable --now sluice-console.socket". Then restart Sluice.`,
				}}
			}
		}
		return nil
	}}
}

// exposesConsole reports whether other hosts get clear text at an address. A file that names both this address and
// a URL has chosen that, as for a reverse proxy on another host.
func exposesConsole(served *net.TCPAddr, c config.Console) bool {
	isChosen := c.URL != "" && process.MatchesAddress(served.AddrPort(), string(c.Address))
	return c.TLS.Cert == "" && !c.TLS.ACME && !served.IP.IsLoopback() && !isChosen
}
