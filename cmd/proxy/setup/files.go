package setup

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	_ "embed"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/template"
	"time"

	"sluice/internal/manual"
	"sluice/mail/dkim/signing"
	"sluice/quarantine/vault"
)

const (
	consoleSecret = configFolder + "/console.secret"
	vaultKey      = configFolder + "/vault.key"
	dkimKey       = configFolder + "/dkim.key"
	tlsKey        = configFolder + "/tls.key"
	tlsCert       = configFolder + "/tls.crt"
	relayPassword = configFolder + "/relay.password"

	adminAddress = "127.0.0.1:8025"
	// largestMessage bounds a server's limit: 256 MiB, as an outgoing message has to fit into half of the default memory.
	largestMessage = 256 << 20
)

// A file is one that Apply makes unless it exists.
type file struct {
	name     string
	isSecret bool
	make     func() ([]byte, error)
}

// listFiles returns the files in the order of writing. The configuration is the last, so that none names a missing file.
func (p *Plan) listFiles() []file {
	files := []file{{consoleSecret, true, makeSecret}}
	if p.relay != "" {
		files = append(files, file{dkimKey, true, p.host.MakeDKIMKey})
	}
	if p.answers.Store == storeMail {
		files = append(files, file{vaultKey, true, makeVaultKey})
	}
	if p.relay != "" && !p.isBehind {
		files = append(files, file{relayPassword, true, makeSecret})
	}
	if p.answers.TLSCert == "" {
		files = append(files, file{tlsKey, true, p.host.MakeTLSKey})
	}
	if p.isSelfSigned() {
		files = append(files, file{tlsCert, false, p.makeCertificate})
	}
	if !p.isContainer {
		files = append(files, file{dropInFile, false, func() ([]byte, error) { return []byte(p.formatDropIn()), nil }})
	}
	if p.sharesPort {
		files = append(files, file{socketDropInFile, false, p.formatSocketDropIn})
	}
	return append(files, file{ConfigFile, false, p.formatConfig})
}

func (p *Plan) isSelfSigned() bool { return p.answers.TLSCert == "" && p.answers.ACME != yes }

func makeSecret() ([]byte, error) {
	secret := make([]byte, 32)
	_, err := rand.Read(secret)
	return []byte(hex.EncodeToString(secret) + "\n"), err
}

func makeVaultKey() ([]byte, error) {
	key, err := vault.NewKey()
	return []byte(key), err
}

func makeDKIMKey() ([]byte, error) { return signing.MakeKey(signing.RSA) }

// makeCertificate signs one with the key itself. Most senders take it, and it keeps their mail from going in clear text.
func (p *Plan) makeCertificate() ([]byte, error) {
	text, err := os.ReadFile(p.locate(tlsKey))
	if err != nil {
		return nil, err
	}
	key, err := parseKey(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", tlsKey, err)
	}
	now := time.Now()
	cert := &x509.Certificate{
		Subject: pkix.Name{CommonName: p.hostname}, DNSNames: []string{p.hostname}, NotBefore: now.Add(-time.Hour), NotAfter: now.AddDate(10, 0, 0),
		KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageKeyEncipherment, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, cert, cert, key.Public(), key)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), err
}

func parseKey(text []byte) (crypto.Signer, error) {
	if block, _ := pem.Decode(text); block != nil {
		key, _ := x509.ParsePKCS8PrivateKey(block.Bytes) // nil is no Signer
		if signer, is := key.(crypto.Signer); is {
			return signer, nil
		}
	}
	return nil, errors.New("no private key as setup makes it; move it away, or name it and its certificate with --tls-key and --tls-cert")
}

const dropInHead = "# Written by \"sluice setup\".\n[Service]\n"

func (p *Plan) formatDropIn() string {
	text := dropInHead + "SupplementaryGroups=" + keyGroup
	for _, group := range p.groups {
		text += fmt.Sprint(" ", group)
	}
	if p.stores() {
		text += "\n" + stateSettings
	}
	return text + "\n"
}

// consoleAddress has a port that needs no socket of systemd's, unless ACME has those anyway.
func (p *Plan) consoleAddress() string {
	switch {
	case p.console != "":
		return p.console
	case p.answers.ACME == yes:
		return ":443"
	}
	return fmt.Sprint(":", p.consolePort)
}

func (p *Plan) consoleURL() string {
	return "https://" + p.hostname + strings.TrimSuffix(p.consoleAddress(), ":443")
}

var streamMaxLength = regexp.MustCompile(`(?mi)^StreamMaxLength\s+([1-9]\d*)M\s*$`)

// readClamdLimit returns the largest message that this host's clamd takes, in MiB. 0: its default, which is ours.
func (h *Host) readClamdLimit() (limit int64) {
	text, _ := os.ReadFile(h.path("/etc/clamav/clamd.conf"))
	if m := streamMaxLength.FindSubmatch(text); m != nil {
		limit, _ = strconv.ParseInt(string(m[1]), 10, 32)
	}
	return limit
}

// checkClamdLimit notes if clamd takes less than the largest message, in bytes. 0: the default of limits.max_message.
func (p *Plan) checkClamdLimit(largest int64) {
	limit := p.host.readClamdLimit()
	if p.clamd == "" || limit == 0 {
		return
	}
	if draft, err := loadDraft(""); err == nil && limit<<20 < cmp.Or(largest, int64(draft.Limits.MaxMessage)) {
		p.changef("Messages above %d MiB are rejected, as clamd takes no more. To lift that, raise clamd's limits and the engine's max_size. "+
			"Sluice's clamd.conf takes 100 MiB: see %s/scanners.md#clamav", limit, manual.Folder)
	}
}

// formatEngines returns the items of antivirus.engines.
func (p *Plan) formatEngines() (engines []string) {
	size := ""
	if limit := p.host.readClamdLimit(); limit > 0 {
		size = fmt.Sprintf(", max_size: %dMiB", limit)
	}
	if p.clamd != "" {
		engines = append(engines, fmt.Sprintf("{name: clamav, address: %q%s}", p.clamd, size))
	}
	if p.spamd != "" {
		engines = append(engines, fmt.Sprintf("{name: spamassassin, type: spamd, address: %q}", p.spamd))
	}
	return engines
}

//go:embed sluice.yaml.tmpl
var configTemplate string

func (p *Plan) formatConfig() ([]byte, error) {
	h, a := p.host, &p.answers
	certificate := "{acme: true}"
	if a.ACME != yes {
		certificate = fmt.Sprintf("{cert: %q, key: %q}", cmp.Or(a.TLSCert, p.locate(tlsCert)), cmp.Or(a.TLSKey, p.locate(tlsKey)))
	}
	t, err := template.New("").Option("missingkey=error").Funcs(template.FuncMap{"path": p.locate}).Parse(configTemplate)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	err = t.Execute(&out, map[string]any{
		"A": a, "Line": a.formatConfigLine(), "Manual": manual.Folder, "Hostname": p.hostname, "Domains": slices.Concat(p.domains, p.subdomains), "Server": p.server,
		"Size": min(p.server.Size, largestMessage), "Certificate": certificate, "Relay": p.relay, "IsBehind": p.isBehind,
		"IsMicrosoft": p.server.isMicrosoft(), "HasMilter": p.hasMilter(), "Resolver": p.ownResolver, "Admin": adminAddress, "Console": p.consoleAddress(), "URL": p.consoleURL(),
		"Engines": p.formatEngines(), "DNSLists": p.dnsLists, "Zone": h.findZone(), "Forwarders": p.listForwarders(), "Aliases": p.listAliases(), "AvoidsIPv6": p.avoidsIPv6(),
		"IsContainer": p.isContainer, "ContainerMark": containerMark, "Listen": p.chooseMailAddress(), "RequiresTLS": p.requiresTLS, "Sources": p.listSourceAddresses(),
		"State": stateFolder, "ConsoleSecret": consoleSecret, "VaultKey": vaultKey, "DKIMKey": dkimKey, "TLSKey": tlsKey, "Password": relayPassword,
	})
	return out.Bytes(), err
}
