package daemon

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"sluice/cluster"
	"sluice/daemon/site"
)

// What was hashed while a secret of the cluster was the first is still found.
func TestKeysOfEarlierClusterSecrets(t *testing.T) {
	first, second := strings.Repeat("1", 32), strings.Repeat("2", 32)
	keys := moreAddressKeys(site.Config{Loaded: mustLoad(t, goodConfig(t, fmt.Sprintf("cluster: {secret: [%q, %q]}\n", first, second)))})
	want := cluster.New(cluster.Config{Secrets: [][]byte{[]byte(second)}}).Key("tracking")
	if !slices.ContainsFunc(keys, func(key []byte) bool { return bytes.Equal(key, want[:]) }) {
		t.Error("the key of the second secret is not tried")
	}
}
