package daemon

import (
	"strings"
	"testing"
	"time"

	"sluice/mail/dns"
)

func TestCommandsBlameOnlyTheServersBehindTheStub(t *testing.T) {
	since := time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)
	got := ListStubProblems([]dns.ServerState{
		{Address: "127.0.0.53:53", Since: since, Reason: "no answer in time"},
		{Address: "behind systemd-resolved", Since: since, Reason: "its list of servers is empty or missing"},
	})
	if len(got) != 1 || !strings.Contains(got[0].What, "empty or missing") || !strings.Contains(got[0].Remedy, "dns.servers") {
		t.Errorf("the problems are %+v", got)
	}
}
