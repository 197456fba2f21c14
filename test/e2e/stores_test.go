package e2e

import (
	"os"
	"strings"
	"testing"

	"sluice/cmd/proxy/cli"
	"sluice/test/smtptest"
)

func TestCheckConfigOfStores(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	server, folder := startHeld(t), t.TempDir()
	for _, c := range []struct {
		stores, more string
		code         int
		want         string
	}{
		{`url: "file://` + folder + `"`, "", 0, "store a: writes, reads, lists and deletes"},
		{`url: "file://` + folder + `/missing"`, "", cli.ExitFailed, "store a: put: the folder does not exist"},
		{`url: "http://` + smtptest.FreeAddr(t) + `", bucket: mail, region: eu-1`, "", cli.ExitFailed, "store a: put: the store does not answer"},
		{`url: /var/lib/sluice`, "", cli.ExitFailed, `write a folder as "file:///var/lib/sluice"`},
		{`url: "file://var/lib/sluice"`, "", cli.ExitFailed, "three slashes"},
		{`url: "https://s3.test"`, "", cli.ExitFailed, "bucket: needs a name"},
		{`url: "https://s3.test", bucket: mail, ca: ` + folder + `/none`, "", cli.ExitFailed, "ca: open "},
		{`url: "file://` + folder + `"`, "cluster: {secret: 0123456789abcdef0123456789abcdef, peers: [127.0.0.1]}\n", 0, "pods do not share a folder"},
	} {
		_, files := clusterConfigs(t, 1, server.Addr(), storeSecret+c.more+"stores: [{name: a, "+c.stores+"}]\n")
		if code, out, _ := command(t, "", "check-config", "--connect", files[0]); code != c.code || !strings.Contains(out, c.want) {
			t.Errorf("%s: exit %d, want %d with %q:\n%s", c.stores, code, c.code, c.want, out)
		}
	}
	if left, _ := os.ReadDir(folder); len(left) > 0 {
		t.Errorf("the check has left %v, which the service's user may not be able to use", left)
	}
}
