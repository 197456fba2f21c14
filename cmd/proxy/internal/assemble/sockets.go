package assemble

import "fmt"

// Names of the sockets for HTTP, by which the new process finds them after a hand-over.
const (
	AdminSocket   = "admin"
	ConsoleSocket = "console"
)

func (l *Loaded) checkSocketNames() {
	for i, c := range l.Listeners {
		if c.Name == AdminSocket {
			l.Errorf(fmt.Sprintf("listeners[%d].name", i), "%q is the name of the admin socket", c.Name)
		}
	}
}
