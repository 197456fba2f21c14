package cluster

import (
	"cmp"
	"slices"
	"time"
)

// A roster knows the pods that were heard through Redis. It counts time in this pod's own beats
// as they come back from Redis. So no pod is dropped while Redis is down or this pod is suspended.
type roster struct {
	pods     map[string]*relayPod
	beats    int
	admitted int // packets
	// floor is the number that this pod's packets had reached when it last heard a pod that it has
	// since forgotten. A stranger's packet with no higher echo may be a replay of that pod's.
	floor uint64
}

// A relayPod is what is known of another pod.
type relayPod struct {
	name      string
	card      card
	number    uint64  // of its last packet
	ownNumber uint64  // of our last packet at that time
	arrived   int     // place of its first packet among all that were admitted
	last      int     // the same of its last packet
	heard     int     // beat in which its last packet came
	cutOff    bool    // since then, it or this pod has lost Redis
	left      bool    // it has said that it leaves
	backlog   backlog // its calls that are being received or answered
}

const (
	// relayBeat is how often a pod tells all others that it is alive: 2 s.
	relayBeat = 2 * time.Second
	// unreachableBeats is the silence after which a pod is not called any more: 3 beats.
	unreachableBeats = 3
	// goneBeats is the silence after which it is no member any more: 6 beats.
	goneBeats = 6
	// missedBeats is how long a pod that has gone without a word is expected back, unless a new one
	// replaces it: 15 minutes, long enough for an alert.
	missedBeats = int(15 * time.Minute / relayBeat)
	// forgottenBeats is how long any pod is remembered.
	forgottenBeats = int(nodeMemory / relayBeat)
)

// redisAddress is the Address of members that are reached through Redis.
const redisAddress = "via Redis"

func (r *roster) isMember(n *relayPod) bool { return !n.left && r.beats-n.heard < goneBeats }

func (r *roster) isReachable(n *relayPod) bool {
	return n != nil && !n.left && !n.cutOff && r.beats-n.heard < unreachableBeats
}

// admit notes a packet of another pod, and returns that pod. It returns nil if the packet may be a
// replay. An unknown pod is admitted only by a hello that echoes a recent packet of this one.
// ownNumber is the number of this pod's last packet.
func (r *roster) admit(p *packet, ownNumber uint64) *relayPod {
	n := r.pods[p.from]
	if n == nil {
		if p.kind != helloPacket || p.to == "" || p.echo <= r.floor {
			return nil
		}
		n = &relayPod{name: p.from, arrived: r.admitted + 1}
		r.pods[p.from] = n
	} else if p.number <= n.number {
		return nil
	}
	r.admitted++
	n.number, n.ownNumber, n.last, n.heard, n.cutOff = p.number, ownNumber, r.admitted, r.beats, false
	if p.kind == helloPacket {
		n.card, n.left = p.card, p.flags&byeBit != 0
	}
	return n
}

// beat lets time pass, and returns the pods that it has removed from the members.
func (r *roster) beat() (gone []*relayPod) {
	r.beats++
	for name, n := range r.pods {
		switch silence := r.beats - n.heard; {
		case silence == goneBeats && !n.left:
			gone = append(gone, n)
		case silence > forgottenBeats:
			r.floor = max(r.floor, n.ownNumber)
			delete(r.pods, name)
		}
	}
	return gone
}

// members returns the other pods, in any order.
func (r *roster) members() (all []Member) {
	for _, n := range r.pods {
		if !r.isMember(n) {
			continue
		}
		m := Member{Name: n.name, Address: redisAddress, State: n.card.state, Version: n.card.version, Config: n.card.config, Shared: n.card.shared}
		if !r.isReachable(n) {
			m.State = Unreachable
		}
		all = append(all, m)
	}
	return all
}

// missing returns the number of pods that have lately gone without a word, less those for which a
// new pod has come since. So a pod that crashes again and again, each time with a new name, counts once.
func (r *roster) missing() (count int) {
	var all []*relayPod
	for _, n := range r.pods {
		if !n.left && r.beats-n.heard < missedBeats {
			all = append(all, n)
		}
	}
	slices.SortFunc(all, func(a, b *relayPod) int { return cmp.Compare(a.arrived, b.arrived) })
	successors := slices.Clone(all)
	for _, n := range all {
		if r.isMember(n) {
			continue
		}
		if at := slices.IndexFunc(successors, func(o *relayPod) bool { return o.arrived > n.last }); at >= 0 {
			successors = slices.Delete(successors, at, at+1)
		} else {
			count++
		}
	}
	return count
}
