package daemon

import (
	"context"
	"crypto/hkdf"
	"crypto/sha256"
	"log/slog"
	"time"

	"sluice/cluster/seal"
	"sluice/daemon/site"
	"sluice/tracking"
	"sluice/tracking/maillog"
)

// newArchive returns the history in the stores, or nil without stores.
func newArchive(st *storage, log *slog.Logger) *tracking.Archive {
	if len(st.Stores()) == 0 {
		return nil
	}
	return &tracking.Archive{Stores: st.Stores(), Keys: st.keys, Log: log}
}

// openHistory returns what finds the transactions of all pods, and what adds those of this one.
func openHistory(conf site.Config, here *site.Site, pod *pod, st *storage, archive *tracking.Archive, log *slog.Logger) (*tracking.Log, *maillog.Tracker, service) {
	hash, hashed := pod.Key("tracking"), conf.Tracking.Addresses == "hashed"
	ring := tracking.New(tracking.Config{
		Memory: int(conf.Tracking.Memory), Keep: conf.Tracking.Keep, Hashed: hashed,
		Key: hash[:], MoreKeys: moreAddressKeys(conf), Pod: pod.Name(), Now: st.clock.Earliest,
		TenureOf: here.Tenure, TenantsOf: here.FindFilingTenants, CountTenants: func() int { return here.Policy().CountTenants() },
	})
	mail := tracking.NewLog(ring, pod, archive)
	return mail, maillog.NewTracker(ring, hashed), service{
		run:  mail.Run,
		stop: func() { leaveOutcomes(mail, log) },
		memory: func(c site.Config) int64 {
			if archive != nil {
				return 2 * int64(c.Tracking.Memory) // as much again for held mail that was read from the stores
			}
			return int64(c.Tracking.Memory)
		},
	}
}

// moreAddressKeys returns the keys with which the history hashes addresses, besides the pod's own. The first
// is from console.secret, which lasts as long as what the stores have. Further secrets of both lists are only
// for searches.
func moreAddressKeys(conf site.Config) (keys [][]byte) {
	for _, secret := range conf.Console.Secret {
		key := seal.New([]byte(secret)).Hash("tracking")
		keys = append(keys, key[:])
	}
	for _, secret := range conf.Cluster.Secret {
		// What cluster.Peer.Key returned while this secret was the first.
		key, err := hkdf.Key(sha256.New, []byte(secret), nil, "sluice key tracking", sha256.Size)
		if err != nil {
			panic(err) // only for keys longer than 8,160 octets
		}
		keys = append(keys, key)
	}
	return keys
}

// leaveWait is how long a stop may take to pass on records of transactions: 5 s, enough for 64 MiB.
const leaveWait = 5 * time.Second

// leaveOutcomes passes this pod's records of transactions to others.
func leaveOutcomes(mail *tracking.Log, log *slog.Logger) {
	ctx, cancel := context.WithTimeout(context.Background(), leaveWait)
	defer cancel()
	if lost := mail.HandOver(ctx); lost > 0 {
		log.Info("forgotten with this process, as no other pod and no store has it", "messages", lost)
	}
}
