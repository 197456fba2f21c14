package assemble

import (
	"math"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"sluice/stream/encryption"
)

const (
	// reservedMemory is the part of a container that is not for messages: 384 MiB, for state and a thousand sessions.
	reservedMemory = 384 << 20
	// programMemory is how much of that even a small site uses during a burst: 128 MiB.
	programMemory = 128 << 20
	// messageSlack is what a held message takes beyond its size: 1 MiB, for added fields and partly filled chunks.
	messageSlack = 1 << 20
	// leastScanMemory lets engines scan any one message: 64 MiB. It keeps up to half of that, and collects 16 MiB more.
	leastScanMemory = 64 << 20
)

// readContainerMemory returns the memory limit of the container or unit, or 0 if none is known.
func readContainerMemory() int64 {
	limit, err := memlimit.FromCgroup()
	if err != nil {
		return 0
	}
	return int64(min(limit, math.MaxInt64))
}

// fitMemory returns limits.memory, or less if that is unset and the container has no room for twice as much: the shares
// for unpacking, engines and modules come on top. Each user of the result adds its own floor for a single message.
func (l *Loaded) fitMemory() int64 {
	if l.ContainerMemory == 0 || l.HasMemoryLimit() {
		return int64(l.Limits.Memory)
	}
	return min(int64(l.Limits.Memory), max(l.ContainerMemory-reservedMemory, 0)/2)
}

// FollowsContainer reports whether the container's limit lowers the memory for messages.
func (l *Loaded) FollowsContainer() bool { return l.fitMemory() < int64(l.Limits.Memory) }

// MessageMemory returns the limits.memory that is in force. It has room for every message that fits without a container.
func (l *Loaded) MessageMemory() int64 {
	largest := int64(min(l.Limits.MaxMessage, l.Limits.Memory)) + messageSlack
	floor := 2 * (largest + encryption.CountMemory(largest, len(l.Ciphers.Files))) // outgoing mail gets one half
	return min(int64(l.Limits.Memory), max(l.fitMemory(), floor))
}

// ScanMemory returns how much memory the content that waits for engines may take.
func (l *Loaded) ScanMemory() int64 {
	if len(l.Antivirus.Engines) == 0 {
		return 0
	}
	return min(int64(l.Limits.Memory)/ScanShare, max(l.fitMemory()/ScanShare, leastScanMemory))
}

// CountMissingMemory returns by how much the floors for a single message exceed the container, or 0.
func (l *Loaded) CountMissingMemory() int64 {
	if !l.FollowsContainer() {
		return 0
	}
	return max(programMemory+l.MessageMemory()+l.UnpackMemory()+l.ScanMemory()+l.EventMemory()-l.ContainerMemory, 0)
}
