package acme

import (
	"context"
	"encoding/json"
	"iter"
	"slices"

	"sluice/cluster"
	"sluice/cluster/numbering"
	"sluice/cluster/shard"
)

// Pods are this pod and the others. *cluster.Peer is one, and documents the methods.
type Pods interface {
	Members() []cluster.Member
	Call(ctx context.Context, kind byte, body []byte, to ...string) iter.Seq2[cluster.Member, []byte]
	Handle(kind byte, f func(ctx context.Context, body []byte) []byte)
}

// The answer to the call is its version, a byte that is 1 if the pod has begun to order, and the id of its Settings.
const callVersion = 1

// A call whose body is chainVersion asks for the chain in use. The answer is that byte, and the chain as JSON. Earlier
// releases give their usual answer.
const chainVersion = 2

// fetchChains adds the chains that other pods use to the archive.
func (m *Manager) fetchChains(ctx context.Context) {
	for _, answer := range m.Pods.Call(ctx, numbering.CertificateCall, []byte{chainVersion}) {
		c := new(chain)
		if len(answer) > 0 && answer[0] == chainVersion && json.Unmarshal(answer[1:], c) == nil && c.parse() == nil && m.Now().Before(c.leaf.NotAfter) {
			m.archive.known[c.name] = c
			m.archive.listed = append(m.archive.listed, c.name) // until a store can say otherwise
		}
	}
}

func (m *Manager) answer(_ context.Context, body []byte) []byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.settings == nil {
		return nil
	}
	if len(body) > 0 && body[0] == chainVersion && m.used != nil {
		content, _ := json.Marshal(m.used) // it has only texts
		return append([]byte{chainVersion}, content...)
	}
	answer := []byte{callVersion, 0}
	if m.hasBegun() {
		answer[1] = 1
	}
	return append(answer, m.settings.id()...)
}

// hasBegun reports whether this pod is ordering, will try again, or has a chain that the others cannot see. m.mu is held.
func (m *Manager) hasBegun() bool { return m.ordering || m.failures > 0 || m.state.Unwritten != nil }

// claimOrder reports whether this pod is the one to order, and if so sets ordering. Only pods that want the same
// certificate count, as names may differ by host. One that has begun keeps the work when others join.
func (m *Manager) claimOrder(ctx context.Context, id string) bool {
	self := m.Pods.Members()[0].Name
	all, begun := shard.Pods{self}, shard.Pods{}
	for pod, answer := range m.Pods.Call(ctx, numbering.CertificateCall, nil) {
		if len(answer) < 2 || answer[0] != callVersion || string(answer[2:]) != id {
			continue
		}
		all = append(all, pod.Name)
		if answer[1] == 1 {
			begun = append(begun, pod.Name)
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.hasBegun() {
		begun = append(begun, self)
	}
	if len(begun) > 0 {
		all = begun
	}
	m.ordering = slices.Contains(all, self) && all.Rank(self, id, shard.SHA256) == 0
	return m.ordering
}
