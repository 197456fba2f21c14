//go:build integration

package e2e

import (
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"sluice/test/smtptest"
)

func TestGroupsFromDirectoryAndPartnerWithoutTLS(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	directory := smtptest.StartSlapd(t, smtptest.SlapdPerson("ann", "mail: ann@school.test", "proxyAddresses: smtp:a@school.test", "ou: finance", "ou: staff")+
		smtptest.SlapdPerson("bea", "mail: bea@school.test", "ou: staff"), "")
	dir := files(t, map[string]string{"ca": string(smtptest.TheCA().PEM()), "right": smtptest.SlapdPassword, "wrong": "not the password"})
	cert, key := makeCertificate(t, dir, "mx", "mx.test", time.Now().Add(time.Hour))
	address, admin, file, server := smtptest.FreeAddr(t), smtptest.FreeAddr(t), filepath.Join(dir, "sluice.yaml"), startHeld(t)
	write := func(password, finance string) {
		writeFile(t, file, fmt.Sprintf(`hostname: mx.test
listeners: [{address: %q, tls: {cert: %q, key: %q}}]
admin: {address: %q}
dns: {servers: [%q]}
auth: {enabled: false}
routes: [{domains: [school.test], servers: [{address: %q}], tls: none}]
user_rules: [{name: bank-tls, when: 'from_domain == "bank.test" and not tls', action: defer}]
ldap: {url: %q, ca: "%[8]s/ca", bind: %[9]q, password: "${file:%[8]s/%[10]s}", base: %[11]q, every: 1h}
groups:
  - {name: finance, ldap: %[12]q, banned: {links: [evil.test]}}
  - {name: staff, ldap: "(ou=staff)"}
`, address, cert, key, admin, smtptest.StartDNS(t).Addr, server.Addr(), directory.LDAPS, dir, smtptest.SlapdBind, password, smtptest.SlapdBase, finance))
	}
	write("right", "(ou=finance)")
	p := start(t, nil, "run", "--config", file)
	p.await("ready")
	n := 0
	awaitMembers := func(want string) {
		t.Helper()
		pace := time.Tick(100 * time.Millisecond)
		smtptest.Await(t, patience, "the members "+want, func() bool {
			<-pace
			var members []string
			for _, name := range []string{"a", "bea"} {
				if n++; sendBy(t, address, "a@x.test", name+"@school.test", mailOf("a@x.test", fmt.Sprint(n), "https://evil.test/\r\n"))[0] == '5' {
					members = append(members, name)
				}
			}
			return strings.Join(members, " ") == want
		})
	}
	awaitMembers("a")
	write("right", "(cn=bea)") // it is read again at once
	p.signal(syscall.SIGHUP)
	awaitMembers("bea")
	write("wrong", "(ou=finance)")
	p.signal(syscall.SIGHUP)
	p.await("directory not followed")
	awaitMembers("bea")

	for level, status := range map[string]string{"none": "[user.bank-tls]", "may": "status=sent"} {
		partner := smtptest.StartPostfix(t, smtptest.PostfixOptions{Relay: address, Settings: map[string]string{"smtp_tls_security_level": level}})
		sendBy(t, partner.Addr, "pat@bank.test", "ann@school.test", mailOf("pat@bank.test", level, "Hello\r\n"))
		smtptest.Await(t, patience, status, func() bool { return strings.Contains(partner.Log(), status) })
		if level == "none" && !strings.Contains(partner.Log(), "in reply to RCPT TO") {
			t.Errorf("the content has come in clear:\n%s", partner.Log())
		}
	}
}
