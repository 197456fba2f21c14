package setup

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"sluice/internal/mail/dnsname"
)

// A postfix is what the Postfix of this host says of itself.
type postfix struct {
	settings map[string]string
	services [][]string // the lines of master.cf, in words

	domains  []string // for which it takes mail
	local    []string // those that system users have, also localhost
	origin   string   // completes a name without a domain; "": unknown
	unlisted []string // settings with a table of domains that cannot be listed, such as one in SQL

	mailboxes, aliases int
	forwarders         []string // aliases and system users whose mail goes on to other domains

	virtual, system map[string]string // virtual_alias_maps and alias_maps
	hidesAliases    bool              // one of their tables cannot be listed, and may overrule the others
}

var domainSettings = []string{"mydestination", "virtual_mailbox_domains", "virtual_alias_domains", "relay_domains"}

// readPostfix returns nil if this host has no Postfix with a configuration.
func readPostfix(ctx context.Context, h *Host) *postfix {
	names := strings.Fields("-x myhostname myorigin append_at_myorigin recipient_delimiter message_size_limit relayhost home_mailbox virtual_mailbox_base virtual_mailbox_maps virtual_alias_maps " +
		"alias_maps master_service_disable local_transport virtual_transport mailbox_transport mailbox_command mailbox_command_maps")
	out, err := h.Run(ctx, nil, "postconf", append(names, domainSettings...)...)
	if err != nil {
		return nil
	}
	p := &postfix{settings: map[string]string{}}
	for line := range strings.Lines(out) {
		name, value, _ := strings.Cut(line, "=")
		p.settings[strings.TrimSpace(name)] = strings.TrimSpace(value)
	}
	out, _ = h.Run(ctx, nil, "postconf", "-M") // without it the usual service is proposed
	for line := range strings.Lines(out) {
		if words := strings.Fields(line); len(words) >= 8 && words[1] == "inet" {
			p.services = append(p.services, words)
		}
	}
	p.origin = p.readOrigin(h)
	seen := map[string]bool{}
	for _, name := range domainSettings {
		rows, whole := p.listTables(ctx, h, name)
		if !whole {
			p.unlisted = append(p.unlisted, name)
		}
		for _, r := range rows {
			if name == "mydestination" {
				p.local = append(p.local, dnsname.Fold(r.key))
			}
			if domain, err := parseDomain(r.key); err == nil && !strings.HasPrefix(domain, "localhost.") && !seen[domain] {
				p.domains, seen[domain] = append(p.domains, domain), true
			}
		}
	}
	leaves := func(targets string) bool {
		return slices.ContainsFunc(targetDomain.FindAllStringSubmatch(targets, -1), func(m []string) bool { return !seen[dnsname.Fold(m[1])] })
	}
	for user, targets := range h.readForwardFiles() {
		if leaves(targets) {
			p.forwarders = append(p.forwarders, user)
		}
	}
	rows, _ := p.listTables(ctx, h, "virtual_mailbox_maps")
	p.mailboxes = len(rows)
	p.virtual, p.system = map[string]string{}, map[string]string{}
	p.settings["alias_maps"] = strings.ReplaceAll(p.settings["alias_maps"], "nis:mail.aliases", "") // a default that hardly any host has
	for name, table := range map[string]map[string]string{"virtual_alias_maps": p.virtual, "alias_maps": p.system} {
		rows, whole := p.listTables(ctx, h, name)
		p.hidesAliases = p.hidesAliases || !whole
		for _, r := range rows {
			if seen[r.key] || r.key == "@" || strings.HasPrefix(r.key, "YP_") { // a domain; the marks that postalias adds
				continue
			}
			p.aliases++
			if key := strings.ToLower(r.key); table[key] == "" { // the first table counts
				table[key] = r.value
			}
			if leaves(r.value) {
				p.forwarders = append(p.forwarders, r.key)
			}
		}
	}
	return p
}

// readOrigin returns myorigin. Debian's Postfix also takes the name of a file, whose first line has it.
func (p *postfix) readOrigin(h *Host) string {
	origin := p.settings["myorigin"]
	if strings.EqualFold(p.settings["append_at_myorigin"], "no") { // Postfix does not support that
		return ""
	}
	if strings.HasPrefix(origin, "/") {
		file, _ := os.ReadFile(h.path(origin)) // without it, no alias with a bare target is taken
		origin, _, _ = strings.Cut(string(file), "\n")
	}
	return dnsname.Fold(strings.TrimSpace(origin))
}

var (
	targetDomain = regexp.MustCompile(`@([^\s,>"@]+\.[^\s,>"@]+)`)
	inBraces     = regexp.MustCompile(`\{.*\}`)
)

type row struct{ key, value string }

// listTables returns the entries of a setting that has names, files and tables, and whether these are all.
func (p *postfix) listTables(ctx context.Context, h *Host, setting string) (rows []row, whole bool) {
	whole = true
	for item := range strings.FieldsSeq(strings.ReplaceAll(inBraces.ReplaceAllString(p.settings[setting], ""), ",", " ")) {
		item = strings.TrimPrefix(item, "proxy:")
		kind, _, isTable := strings.Cut(item, ":")
		var err error
		switch {
		case strings.HasPrefix(item, "/"):
			var file []byte
			file, err = os.ReadFile(item)
			for line := range strings.Lines(string(file)) {
				line, _, _ = strings.Cut(line, "#")
				for word := range strings.FieldsSeq(strings.ReplaceAll(line, ",", " ")) {
					rows = append(rows, row{key: word})
				}
			}
		case !isTable:
			rows = append(rows, row{key: item})
		case slices.Contains([]string{"hash", "btree", "lmdb", "cdb", "texthash"}, kind):
			program, text := "postmap", ""
			if setting == "alias_maps" {
				program = "postalias"
			}
			text, err = h.Run(ctx, nil, program, "-s", item)
			for line := range strings.Lines(text) {
				key, value, _ := strings.Cut(strings.TrimSpace(line), "\t")
				rows = append(rows, row{strings.TrimSuffix(key, ":"), value})
			}
		default:
			whole = false
		}
		whole = whole && err == nil
	}
	return rows, whole
}

// findService returns the line of master.cf that listens at one of these ports, or nil.
func (p *postfix) findService(ports ...string) []string {
	for _, words := range p.services {
		if slices.Contains(ports, findPort(words)) {
			return words
		}
	}
	return nil
}

func findPort(service []string) string { return service[0][strings.LastIndexByte(service[0], ':')+1:] }

const trustSluice = "smtpd_authorized_xclient_hosts=127.0.0.1"

// choosePort returns the port at which Postfix takes mail from Sluice. The next one is for mail from Postfix. The first
// choice often belongs to a content filter, which hands mail back there without any check of recipients.
func (p *postfix) choosePort(h *Host) int {
	port := h.PostfixPort
	for ; port < h.PostfixPort+100; port += 10 {
		service := p.findService(strconv.Itoa(port))
		switch {
		case p.findService(strconv.Itoa(port+1)) != nil:
		case service == nil && h.TryPort(loopback(port)) == nil, len(service) == 8, slices.Contains(service, trustSluice):
			return port
		}
	}
	return port
}

func loopback(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }

func (p *postfix) listDisabled() []string {
	return strings.Fields(strings.ReplaceAll(p.settings["master_service_disable"], ",", " "))
}

// listClosed returns the services that are off for other reasons, and those of port 25.
func (p *postfix) listClosed() (others, port25 []string) {
	port25 = []string{"smtp/inet"}
	for _, words := range p.services {
		if port := findPort(words); port == "smtp" || port == "25" {
			port25 = appendNew(port25, words[0]+"/inet")
		}
	}
	return slices.DeleteFunc(p.listDisabled(), func(s string) bool { return slices.Contains(port25, s) }), port25
}

// formatClose returns the command that turns services off, and keeps their lines in master.cf.
func formatClose(services []string) string {
	return "postconf -e " + quoteWord("master_service_disable="+strings.Join(services, ","))
}

func (p *postfix) formatLeave() string { return formatClose(slices.Concat(p.listClosed())) }

// listMove returns the commands that move Postfix from port 25 to address, with the options that it has there.
func (p *postfix) listMove(address string) []string {
	service := strings.Fields("smtp inet n - n - - smtpd")
	if old := p.findService("smtp", "25"); old != nil && old[7] == "smtpd" {
		service = old
	}
	line := fmt.Sprintf("%s/inet=%[1]s %s -o %s", address, strings.Join(service[1:], " "), trustSluice)
	return []string{"postconf -Me " + quoteWord(line), p.formatLeave(), "systemctl restart postfix"}
}
