package main

import (
	"io"
	"net/http"
	"os"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// askAdmin sends a request to a pod's admin address.
func askAdmin(t testing.TB, admin, method, path, body string) (status int, text string) {
	t.Helper()
	request, err := http.NewRequest(method, "http://"+admin+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	request.Close = true
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	all, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(all)
}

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
		{`url: "file://` + folder + `/missing"`, "", exitFailed, "store a: put: the folder does not exist"},
		{`url: "http://` + smtptest.FreeAddr(t) + `", bucket: mail, region: eu-1`, "", exitFailed, "store a: put: the store does not answer"},
		{`url: /var/lib/sluice`, "", exitFailed, `write a folder as "file:///var/lib/sluice"`},
		{`url: "file://var/lib/sluice"`, "", exitFailed, "three slashes"},
		{`url: "https://s3.test"`, "", exitFailed, "bucket: needs a name"},
		{`url: "https://s3.test", bucket: mail, ca: ` + folder + `/none`, "", exitFailed, "ca: open "},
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
