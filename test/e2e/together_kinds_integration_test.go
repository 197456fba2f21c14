//go:build integration

package e2e

import (
	"testing"

	"sluice/test/smtptest"
)

// This test has a file of its own, as .ci/test chooses by file what runs under the race detector. That would prove nothing
// more here: only package cluster tells these kinds of Redis from one server, and it has its own tests.
func TestPodsTogetherWithSentinelAndCluster(t *testing.T) {
	runWays(t, map[string]*smtptest.RedisSetup{"sentinel": {Sentinel: true}, "cluster": {Shards: 3}})
}
