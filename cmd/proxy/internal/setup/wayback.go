package setup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"sluice/internal/ui/shell"
)

const redirectFirst = "# first point the MX at your server again, and remove its smart host; a server on this host takes port 25 back afterwards"

// PrintWayBack prints the commands that take Sluice out of the mail flow, as far as it is still in it. They follow from
// what Postfix says now, so they also fit a host that was set up by hand. The configuration need not be valid.
func PrintWayBack(ctx context.Context, h *Host, out io.Writer) error {
	text, err := os.ReadFile(h.path(ConfigFile))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if sampleLines.Match(text) {
		text = nil
	}
	var commands []string
	if _, err := h.Run(ctx, nil, "systemctl", "is-active", "--quiet", "sluice.socket"); err == nil {
		commands = append(commands, "systemctl disable --now sluice.socket sluice.service sluice-acme.socket sluice-console.socket")
	}
	var undo []string
	if p := readPostfix(ctx, h); p != nil {
		undo = p.listUndo(string(text))
	}
	var junk []string
	if h.has(dovecotFolder) {
		junk = []string{removeDovecot}
	}
	switch {
	case len(undo) > 0:
		if a := readAnswers(h.path(ConfigFile)); a != nil && a.Server != "" && !h.isOwn(a.Server) {
			commands = slices.Insert(commands, 0, redirectFirst)
		}
		fmt.Fprintf(out, "Postfix depends on Sluice: without it, mail waits, and bounces after some days. The way back, as root:\n%s", formatCommands(slices.Concat(commands, undo, junk)...))
	case len(commands) > 0:
		fmt.Fprintf(out, "The way back, as root:\n%s", formatCommands(slices.Concat([]string{redirectFirst}, commands, junk)...))
	case len(junk) > 0:
		fmt.Fprintf(out, "Dovecot still reports to Sluice. The way back, as root:\n%s", formatCommands(junk...))
	default:
		fmt.Fprintln(out, "No Postfix on this host depends on Sluice.")
	}
	if len(undo) == 0 && len(commands) == 0 && len(text) > 0 {
		fmt.Fprintln(out, "If your mail server is on another host, point the MX at it again, remove its smart host, and let it accept mail from everybody.")
	}
	return nil
}

var loopbackPort = regexp.MustCompile(`^\[?(?:127\.0\.0\.1|localhost|::1)\]?(:\d+)$`)

// listUndo returns the commands that end what Postfix does for a Sluice with this configuration.
func (p *postfix) listUndo(configuration string) (commands []string) {
	isNamed := func(address string) bool {
		return regexp.MustCompile(`(?m)^[^#\n]*` + regexp.QuoteMeta(address) + `\b`).MatchString(configuration)
	}
	relayhost := p.settings["relayhost"]
	if m := loopbackPort.FindStringSubmatch(relayhost); m != nil && isNamed(m[1]) {
		commands = append(commands, formatUnset("relayhost", relayhost))
	}
	if strings.Contains(p.concurrency, moreWithRelayhost) {
		commands = append(commands, formatUnset(firstConnections, moreWithRelayhost))
	}
	moved := p.selectServices(func(s service) bool {
		return s.isOnLoopback() && !s.hasPort(25) && (s.trustsSluice() || isNamed(s[nameColumn]))
	})
	switch {
	case len(moved) > 0:
		return append(commands, p.listReturn(moved[0][nameColumn])...)
	case p.hasClosedPort() && (configuration != "" || len(p.listAdded("")) > 0):
		return append(commands, p.listReturn("")...)
	case len(commands) > 0:
		return append(commands, "postfix reload")
	}
	return nil
}

// formatUnset returns a command that removes a setting, and leaves any value but ours as it is.
func formatUnset(setting, ours string) string {
	return fmt.Sprintf(`[ "$(postconf -h %s)" != %s ] || postconf -X %[1]s`, setting, shell.QuoteWord(ours))
}

// formatOpen returns the command that turns the services of port 25 on again.
func (p *postfix) formatOpen() string {
	if others := p.listOthersDisabled(); len(others) > 0 {
		return formatClose(others)
	}
	return "postconf -X master_service_disable"
}

// listAdded returns the services that Postfix has only because of Sluice, which reaches it at address.
func (p *postfix) listAdded(address string) []service {
	return p.selectServices(func(s service) bool { return s[nameColumn] == address || slices.Contains(s, loopbackMark) })
}

// listReturn returns the commands that move Postfix from address, which may be empty, to port 25.
func (p *postfix) listReturn(address string) []string {
	commands, added := []string{p.formatOpen()}, p.listAdded(address)
	if len(added) > 0 && len(p.listPublic()) == 0 { // its line was commented out
		commands = append(commands, "postconf -Me "+shell.QuoteWord("smtp/inet=smtp "+strings.Join(added[0][typeColumn:programColumn+1], " ")))
	}
	for _, s := range added {
		commands = append(commands, "postconf -MX "+shell.QuoteWord(s.key()))
	}
	return append(commands, "systemctl restart postfix")
}
