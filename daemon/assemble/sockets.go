package assemble

import "fmt"

// Names of the sockets for HTTP, by which the new process finds them after a hand-over.
const (
	AdminSocket   = "admin"
	ConsoleSocket = "console"
	ACMESocket    = "acme" // without the section acme, a listener may have this name
)

func (l *Loaded) checkSocketNames() {
	for i, c := range l.Listeners {
		if c.Name == AdminSocket {
			l.Errorf(fmt.Sprintf("listeners[%d].name", i), "%q is the name of the admin socket", c.Name)
		}
		if c.Name == ACMESocket && l.Order != nil {
			l.Errorf(fmt.Sprintf("listeners[%d].name", i), "%q is the name of the socket for challenges", c.Name)
		}
	}
}

// IsWebSocket reports whether the socket with this name is for HTTP.
func (l *Loaded) IsWebSocket(name string) bool {
	return name == AdminSocket || name == ConsoleSocket || name == ACMESocket && l.Order != nil
}
