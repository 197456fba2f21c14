package gateway

import "testing"

func TestOnlyTheGatewaysHostHasAForm(t *testing.T) {
	for host, want := range map[string]Form{"linklock.titanhq.com": Whole, "www.titanhq.com": 0, "linklock.titanhq.com.x.test": 0} {
		if got := FormAt(host); got != want {
			t.Errorf("%s: form %d, want %d", host, got, want)
		}
	}
}
