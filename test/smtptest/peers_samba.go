//go:build integration

package smtptest

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// The domain of a Samba, the name of its controller, and an account that can read it.
const (
	SambaBase     = "DC=school,DC=test"
	SambaHost     = "dc1.school.test"
	SambaBind     = "Administrator@school.test"
	SambaPassword = "Not-a-secret-1"
)

// A Samba is the real controller of an Active Directory domain. It serves only LDAP.
type Samba struct {
	// IP is its own address on loopback, as its ports are fixed: 389, 636, and 3269 for the global catalog.
	IP string
	// OwnCA is the file of the authority that it makes if it is started without a certificate.
	OwnCA string

	program, folder string
}

// sambaConfig keeps all files in one folder, and extended attributes in databases there.
const sambaConfig = `[global]
netbios name = DC1
realm = SCHOOL.TEST
workgroup = SCHOOL
server role = active directory domain controller
server services = ldap
interfaces = %[2]s/8
bind interfaces only = yes
private dir = %[1]s/private
state directory = %[1]s
cache directory = %[1]s
lock directory = %[1]s
binddns dir = %[1]s/bind
pid directory = %[1]s
ncalrpc dir = %[1]s/rpc
log file = %[1]s/log
posix:eadb = %[1]s/eadb.tdb
xattr_tdb:file = %[1]s/xattr.tdb
[sysvol]
path = %[1]s/sysvol
[netlogon]
path = %[1]s/sysvol/scripts
`

// sambaProvision does what "samba-tool domain provision" does, but sets no access lists on files, which needs
// privileges that containers lack. It then adds the entries on its standard input.
const sambaProvision = `
import logging, sys
from samba.auth import system_session
from samba.dsdb import DS_DOMAIN_FUNCTION_2008_R2
from samba.param import LoadParm
from samba.provision import provision
config, password = sys.argv[1:]
lp = LoadParm()
lp.load(config)
provision(logging.getLogger(), system_session(), smbconf=config, lp=lp, realm="SCHOOL.TEST", domain="SCHOOL", hostname="dc1",
    hostip="127.0.0.1", adminpass=password, serverrole="dc", dns_backend="SAMBA_INTERNAL", dom_for_fun_level=DS_DOMAIN_FUNCTION_2008_R2,
    skip_sysvolacl=True).samdb.add_ldif(sys.stdin.read())
`

// ProvisionSamba makes a domain with the entries of an LDIF text. That takes about 10 s.
func ProvisionSamba(t testing.TB, ldif string) *Samba {
	t.Helper()
	program := NeedPeer(t, "samba")
	folder, err := os.MkdirTemp("", "samba") // that of the test is too long for the names of sockets
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(folder) })
	pid := os.Getpid()
	s := &Samba{fmt.Sprintf("127.%d.%d.%d", 128+pid>>16, pid>>8&255, pid&255), filepath.Join(folder, "private/tls/ca.pem"), program, folder}
	if err := os.WriteFile(s.config(), fmt.Appendf(nil, sambaConfig, folder, s.IP), 0o600); err != nil {
		t.Fatal(err)
	}
	command := exec.Command("/usr/bin/python3", "-c", sambaProvision, s.config(), SambaPassword)
	command.Stdin = strings.NewReader(ldif)
	if out, err := command.CombinedOutput(); err != nil {
		t.Fatalf("provision Samba: %v\n%s", err, out)
	}
	return s
}

func (s *Samba) config() string { return filepath.Join(s.folder, "smb.conf") }

// Start runs the controller until the test ends. settings are further lines of smb.conf.
func (s *Samba) Start(t testing.TB, settings ...string) {
	t.Helper()
	command := exec.Command(s.program, "--foreground", "--no-process-group", "--model=single", "--configfile="+s.config())
	for _, line := range settings {
		command.Args = append(command.Args, "--option="+line)
	}
	run(t, net.JoinHostPort(s.IP, "3269"), command)
}
