//go:build integration

package smtptest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// A Slapd is a real OpenLDAP server with a certificate of TheCA. It answers only after a bind, and gives at
// most 500 entries for one request. It also knows two attributes of Active Directory.
type Slapd struct {
	LDAPS, LDAP string // its URLs; the second offers STARTTLS
}

const slapdConfig = `include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
attributetype ( 1.2.840.113556.1.2.210 NAME 'proxyAddresses' EQUALITY caseExactMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.15 )
attributetype ( 1.2.840.113556.1.4.8 NAME 'userAccountControl' EQUALITY integerMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.27 )
modulepath /usr/lib/ldap
moduleload back_mdb
TLSCertificateFile %[1]s
TLSCertificateKeyFile %[1]s
sizelimit size.soft=500 size.hard=500 size.pr=500 size.prtotal=unlimited
database mdb
maxsize 268435456
dbnosync
suffix %[2]s
directory %[3]s
%[4]s
access to * by users read by anonymous auth
`

// SlapdPerson returns the LDIF of a person with some more lines.
func SlapdPerson(name string, lines ...string) string {
	return fmt.Sprintf("dn: cn=%s,%s\nobjectClass: inetOrgPerson\nobjectClass: extensibleObject\nsn: x\n%s\n\n", name, SlapdBase, strings.Join(lines, "\n"))
}

// StartSlapd runs slapd with the entries of an LDIF text until the test ends. settings are further lines
// for its database.
func StartSlapd(t testing.TB, ldif, settings string) Slapd {
	t.Helper()
	program, folder := NeedPeer(t, "slapd"), t.TempDir()
	config := filepath.Join(folder, "slapd.conf")
	text := fmt.Appendf(nil, slapdConfig, KeyPairFile(t, TheCA().Certificate("127.0.0.1")), SlapdBase, folder, settings)
	if err := os.WriteFile(config, text, 0o600); err != nil {
		t.Fatal(err)
	}
	add := exec.Command(program, "-T", "add", "-q", "-f", config)
	add.Stdin = strings.NewReader("dn: " + SlapdBase + "\nobjectClass: domain\n\n" + SlapdPerson("sluice", "userPassword: "+SlapdPassword) + ldif)
	if out, err := add.CombinedOutput(); err != nil {
		t.Fatalf("slapadd: %v\n%s", err, out)
	}
	addrs := FreeAddrs(t, 2)
	s := Slapd{"ldaps://" + addrs[0], "ldap://" + addrs[1]}
	run(t, addrs[1], exec.Command(program, "-d", "0", "-f", config, "-h", s.LDAPS+" "+s.LDAP))
	return s
}
