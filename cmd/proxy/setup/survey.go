package setup

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strings"

	"sluice/internal/manual"
)

// changedSettings are the settings of Postfix that work differently behind Sluice.
var changedSettings = []struct {
	setting  string // of the public port 25; "": its restrictions
	value    *regexp.Regexp
	isRisk   bool
	sentence string // after what was found
}{
	{"smtpd_upstream_proxy_protocol", regexp.MustCompile(`haproxy`), true, behindBalancer},
	{"postscreen_upstream_proxy_protocol", regexp.MustCompile(`haproxy`), true, behindBalancer},
	{"inet_protocols", regexp.MustCompile(`^ipv6$`), true, "Without IPv4 it cannot listen at 127.0.0.1, and would not start. Set that to all."},
	{"smtpd_sasl_auth_enable", regexp.MustCompile(`(?i)yes`), false, "Sluice offers no login at port 25. Clients on other hosts that log in there have to use port 587."},
	{"", regexp.MustCompile(`permit_tls_\w*clientcerts|check_ccert_access`), false, "Sluice cannot pass on a client's certificate. Clients that rely on theirs need another port."},
	{"", regexp.MustCompile(anyInterface), false, "Behind Sluice that permits every client, so the checks after it end. Write permit_mynetworks in its place."},
	{"", regexp.MustCompile(`permit_mx_backup`), false, `Name the domains for which this host is a backup MX after "sluice setup". Mail for others waits at its sender.`},
	{"", regexp.MustCompile(`reject_unknown_reverse_client_hostname`), false, `That ends now. To have Sluice do it, write "rules: {connection.ptr_missing: {action: reject}}".`},
	{"", regexp.MustCompile(`check_reverse_client_hostname_\w*access`), false, "That check will see only names that lead back to the client's address."},
	{"", regexp.MustCompile(plaintextRule), false, "Postfix will take all mail from Sluice for encrypted. For a rule in Sluice, see " + manual.Folder + "/policy.md#rules-of-your-own."},
}

const (
	behindBalancer = "Sluice would not expect the balancer's PROXY header, so no mail would arrive. Configure it by hand: see " + manual.Folder + "/cluster.md#load-balancer."
	plaintextRule  = "reject_plaintext_session"
)

// surveyPostfix says what changes for the Postfix behind Sluice.
func (p *Plan) surveyPostfix(ctx context.Context) {
	pf := p.postfix
	always, all := pf.readRestrictions(p.host)
	for _, c := range changedSettings {
		name, text, say := "", all, p.changef
		if c.setting != "" {
			name = c.setting + " = "
			text = cmp.Or(pf.settings[pf.findFront().key()+"/"+c.setting], pf.readIncoming(c.setting))
		}
		if c.isRisk {
			say = p.riskf
		}
		if found := c.value.FindString(text); found != "" {
			say("Postfix has %s. %s", name+found, c.sentence)
		}
	}
	has := func(setting, value string) bool { return strings.EqualFold(pf.readIncoming(setting), value) }
	enforcesTLS := has("smtpd_tls_security_level", "encrypt") || has("smtpd_tls_security_level", "") && has("smtpd_enforce_tls", yes)
	if enforcesTLS && has("smtpd_tls_req_ccert", yes) { // Postfix ignores it where TLS is optional
		p.riskf("Postfix has smtpd_tls_req_ccert = yes. Sluice cannot pass on a client's certificate, so no mail would arrive. Turn that setting off for port 25.")
	}
	if enforcesTLS || slices.Contains(always, plaintextRule) {
		p.requireTLS()
	} else if strings.Contains(all, plaintextRule) {
		p.server.TLS = "may"
	}
	if len(pf.unlisted) > 0 {
		p.changef("Postfix has a table in %s that cannot be listed. Mail for its other domains waits at its sender. "+
			"Name them after \"sluice setup\", or export the table as in %s/mail-servers/domains.md.", strings.Join(pf.unlisted, " and "), manual.Folder)
	}
	p.surveyServices()
	p.surveyAddresses()
	p.surveyNetworks()
	p.surveyHeaderChecks(ctx)
}

// readRestrictions returns the restrictions that every client meets at the public port 25. all has also the text of the
// classes and access maps, which can apply further ones to some clients.
func (p *postfix) readRestrictions(h *Host) (always []string, all string) {
	for stage := range strings.FieldsSeq("client helo sender relay recipient data end_of_data") {
		list := splitList(p.readIncoming("smtpd_" + stage + "_restrictions"))
		for i, word := range list {
			if i == 0 || list[i-1] != "warn_if_reject" {
				always = append(always, word)
			}
		}
	}
	all = strings.Join(always, " ")
	for _, class := range splitList(p.readIncoming("smtpd_restriction_classes")) {
		all += " " + p.readIncoming(class)
	}
	for _, word := range splitList(all) {
		if _, path, isTable := strings.Cut(word, ":/"); isTable {
			source, _ := os.ReadFile(h.path("/" + path)) // a socket has none
			all += "\n" + commentLine.ReplaceAllString(string(source), "")
		}
	}
	return always, all
}

// surveyServices names the services of port 25 whose settings the new port does not get.
func (p *Plan) surveyServices() {
	front := p.postfix.findFront()
	if front[programColumn] == "postscreen" {
		p.changef("Mail no longer passes postscreen, so its DNS lists, access list and tests end now. Expect more spam until you switch protection on.")
	}
	for _, s := range p.postfix.listPublic() {
		if !slices.Equal(s[programColumn:], front[programColumn:]) {
			p.riskf("All mail would get the options that %s has in master.cf. Those of %s no longer apply: %s. Give both the same, or move one to another port.", front.key(), s.key(), strings.Join(s[programColumn:], " "))
		}
	}
}

// surveyAddresses says if Sluice opens port 25 at addresses where Postfix has it closed.
func (p *Plan) surveyAddresses() {
	var open []string
	for _, s := range p.postfix.selectServices(func(s service) bool { return s.hasPort(25) && !slices.Contains(s, loopbackMark) }) {
		host, _ := s.splitAddress()
		open = appendNew(open, splitList(cmp.Or(host, p.postfix.settings["inet_interfaces"], "all"))...)
	}
	isOpen := func(host string) bool { return slices.Contains(open, host) || slices.Contains(open, "["+host+"]") }
	if len(open) > 0 && !isOpen("all") && !isOpen("0.0.0.0") && slices.ContainsFunc(p.host.Addresses, func(a netip.Addr) bool { return !isOpen(a.String()) }) {
		p.changef("Postfix has port 25 only at %s (inet_interfaces, master.cf). Sluice will open it at all addresses of this host. Use a firewall to keep the others closed.", strings.Join(open, ", "))
	}
}

// surveyNetworks names the other hosts that may relay at port 25.
func (p *Plan) surveyNetworks() {
	others := slices.DeleteFunc(splitList(p.postfix.readIncoming("mynetworks")), func(entry string) bool {
		text, _, _ := strings.Cut(entry, "/")
		address, _ := netip.ParseAddr(strings.Trim(text, "[]")) // a table is named as it is
		return address.IsLoopback() || address.IsLinkLocalUnicast() || entry == "localhost" || strings.HasPrefix(entry, "!")
	})
	if len(others) == 0 {
		return
	}
	port := 2525
	for p.postfix.findService(port) != nil || p.host.isTaken(fmt.Sprint(":", port)) {
		port++
	}
	host, _ := p.postfix.findFront().splitAddress() // its options may be safe only there
	address := strings.TrimPrefix(net.JoinHostPort(host, fmt.Sprint(port)), ":")
	command := p.postfix.findReceiver().formatCopy(address, "smtpd_client_restrictions=permit_mynetworks,reject")
	p.changef("Postfix has %s in mynetworks. Sluice does not relay for these clients: such mail waits until they give up. "+
		"If they relay, or name recipients without a domain, first point them to a port of their own:\n%s", strings.Join(others, ", "), strings.TrimRight(formatCommands(command, "postfix reload"), "\n"))
}

var stopsMail = regexp.MustCompile(`(?i)^(DISCARD|REJECT|HOLD|REDIRECT)\b`)

// surveyHeaderChecks asks Postfix's header_checks about the fields that Sluice adds.
func (p *Plan) surveyHeaderChecks(ctx context.Context) {
	cleanup := service{p.postfix.readIncoming("cleanup_service_name"), "unix"}
	findAction := func(field string) string {
		for _, table := range splitList(p.postfix.readOption(cleanup, "header_checks")) {
			if result, err := p.host.Run(ctx, nil, "postmap", "-q", field, table); err == nil { // the first match counts
				return stopsMail.FindString(result)
			}
		}
		return ""
	}
	// What Postfix does with its own field, as to hold all mail for MailScanner, is no change.
	const received = "Received: from mx.sender.example (mx.sender.example [192.0.2.1])\n\tby %s (%s) with ESMTPS id 0QZ9HEAQ22XJ2"
	action := findAction(fmt.Sprintf(received, p.hostname, "Sluice"))
	if action != "" && action != findAction(fmt.Sprintf(received, p.postfix.settings["myhostname"], "Postfix")) {
		p.riskf("Postfix's header_checks say %s to the Received field that Sluice adds to every message. Exempt fields with \"by %s (Sluice)\" there.", action, p.hostname)
	}
	fields := []string{"X-Spam-Flag: YES", "X-Spam: Yes", "Authentication-Results: " + p.hostname + "; spf=pass"}
	if !p.hasMilter() {
		fields = append(fields, "Subject: [SPAM] Minutes")
	}
	for _, field := range fields {
		if action := findAction(field); action != "" {
			p.changef("Postfix's header_checks say %s to %q. Sluice adds that to mail which should arrive, so change the check before you switch protection on.", action, field)
		}
	}
}

// hasMilter reports whether the server is on this host, and Postfix has a milter at port 25.
func (p *Plan) hasMilter() bool {
	return p.postfix != nil && p.host.isOwn(p.server.Address) && p.postfix.readIncoming("smtpd_milters")+p.postfix.readIncoming("smtpd_milter_maps") != ""
}

func (p *Plan) checkMilter() {
	if p.isWritten || !p.hasMilter() {
		return
	}
	junk := `To get it into Junk, run "sluice dovecot add" after --apply, or file mail by its field "X-Spam-Flag: YES": see ` + dovecotGuide
	if p.dovecot != nil && len(p.dovecot.notes) > 0 {
		junk = "It gets into Junk only where Dovecot delivers it: see " + dovecotGuide + "#let-dovecot-deliver"
	} else if p.dovecot != nil {
		junk = "Dovecot will put it into Junk"
	}
	p.changef("Tagged spam looks like any other mail. Its subject gets no prefix, as Postfix's milter could reject it for the broken DKIM signature. %s.", junk)
}

func (p *Plan) checkInstances() {
	if p.postfix != nil && p.postfix.settings["multi_instance_directories"] != "" {
		p.changef("Postfix has several instances (postmulti). Setup reads and moves only the default one. If another has port 25, see %s/install.md#several-instances-of-postfix.", manual.Folder)
	}
}
