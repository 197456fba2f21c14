package mtasts

import (
	"testing"
	"time"

	"sluice/cluster/numbering"
	"sluice/test/released"
)

func TestReleasedRegisterOpens(t *testing.T) {
	p := decode(released.Second.Registers(t, numbering.PolicyRegister)[registerKey("sts.test")])
	if p == nil || p.Mode != Enforce || p.id != "1" || p.maxAge != 24*time.Hour || p.fetched.UTC().Format(time.DateOnly) != "2026-12-27" {
		t.Fatalf("got %+v", p)
	}
	if !p.Names("mx.sts.test") || p.Names("other.sts.test") {
		t.Error("the policy does not name exactly its host")
	}
}
