package daemon

import (
	"context"
	"crypto/hkdf"
	"crypto/sha256"
	"time"

	"sluice/cmd/proxy/internal/site"
	"sluice/maillog"
	"sluice/store/seal"
	"sluice/tracking"
)

// openHistory sets p.mail.
func (p *Proxy) openHistory(conf site.Config) (service, error) {
	var archive *tracking.Archive // nil without stores
	if stores := p.stores.Stores(); len(stores) > 0 {
		archive = &tracking.Archive{Stores: stores, Keys: p.keys, Log: p.log}
	}
	hash, hashed := p.pod.Key("tracking"), conf.Tracking.Addresses == "hashed"
	ring := tracking.New(tracking.Config{
		Memory: int(conf.Tracking.Memory), Keep: conf.Tracking.Keep, Hashed: hashed,
		Key: hash[:], MoreKeys: moreAddressKeys(conf), Pod: p.pod.Name(), Now: p.clock.Earliest,
	})
	p.recorder.outcomes = maillog.NewTracker(ring, hashed)
	p.mail = tracking.NewLog(ring, p.pod, archive)
	p.mail.SetTenures(p.site.Tenure)
	return service{
		run:  p.mail.Run,
		stop: p.leaveOutcomes,
		memory: func(c site.Config) int64 {
			if archive != nil {
				return 2 * int64(c.Tracking.Memory) // as much again for held mail that was read from the stores
			}
			return int64(c.Tracking.Memory)
		},
	}, nil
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
func (p *Proxy) leaveOutcomes() {
	ctx, cancel := context.WithTimeout(context.Background(), leaveWait)
	defer cancel()
	if lost := p.mail.HandOver(ctx); lost > 0 {
		p.log.Info("forgotten with this process, as no other pod and no store has it", "messages", lost)
	}
}
