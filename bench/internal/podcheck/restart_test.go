package podcheck

import (
	"testing"

	"sluice/bench/internal/lab"
)

func TestRelayTo(t *testing.T) {
	pods := []*lab.Pod{{Config: lab.PodConfig{SMTP: "127.0.0.1:1"}}, {Config: lab.PodConfig{SMTP: "127.0.0.1:2"}}}
	want := "sender_dependent_relayhost_maps = pipemap:{ randmap:{pod0, pod1}, " +
		"inline:{{ pod0 = [127.0.0.1]:1, [127.0.0.1]:2 }, { pod1 = [127.0.0.1]:2, [127.0.0.1]:1 }} }\n"
	if got := relayTo(pods); got != want {
		t.Errorf("got  %swant %s", got, want)
	}
}
