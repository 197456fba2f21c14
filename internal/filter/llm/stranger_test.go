package llm

import (
	"testing"

	"sluice/internal/filter/sender"
)

// The learned score decides about points, and not about what leaves the host.
func TestDoubtedSenderIsNoStranger(t *testing.T) {
	for _, doubted := range []bool{false, true} {
		from := sender.Placing{Sender: sender.Sender{Outside: true}, Doubted: doubted}
		if new(Message).IsFromStranger(nil, from, nil) == doubted {
			t.Errorf("doubted: %t, and a stranger: %[1]t", doubted)
		}
	}
}
