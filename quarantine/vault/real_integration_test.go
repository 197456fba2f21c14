//go:build integration

package vault

import (
	"strconv"
	"syscall"
	"testing"

	"sluice/cluster/store"
	"sluice/test/smtptest"
)

// startServers runs three versitygw.
func startServers(t testing.TB) (servers []*smtptest.S3, stores []store.Store) {
	for i := range 3 {
		s := smtptest.StartS3(t, "key", "secret", "mail")
		servers = append(servers, s)
		stores = append(stores, must(store.Open(store.Config{
			Name: strconv.Itoa(i), URL: s.URL, Bucket: "mail", Prefix: "sluice", Region: "us-east-1", AccessKey: "key", SecretKey: "secret",
		})))
	}
	return servers, stores
}

func TestThreeRealServers(t *testing.T) {
	t.Parallel()
	servers, stores := startServers(t)
	exerciseStores(t, store.NewSet(stores...), func() { servers[0].Signal(syscall.SIGKILL) }, servers[0].Start)
}
