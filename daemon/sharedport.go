package daemon

import (
	"context"
	"net"

	"sluice/daemon/process"
	"sluice/daemon/tcptable"
	"sluice/policy/problem"
)

// watchPorts notices if Postfix takes the public port back. Setup lets both listen at port 25, so neither gets an error then.
func watchPorts(sockets []*process.Socket) service {
	var own []*net.TCPListener
	for _, s := range sockets {
		own = append(own, s.TCPListener)
	}
	return service{report: func(_ context.Context, r *report) {
		if rival, found := tcptable.FindRival(own); found {
			r.say(problem.PortShared, "", `A mail stack may have restored Postfix's files. "sluice setup --apply" moves Postfix again.`,
				"Mail bypasses Sluice: another program listens on port %d too, at %s", rival.Port(), rival.Addr())
		}
	}}
}
