//go:build integration

package reports

import (
	"context"
	"fmt"
	"log/slog"
	"regexp"
	"runtime"
	"strconv"
	"sync"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/journal"
	"sluice/cluster/persist"
	"sluice/filter/reports/reported"
	"sluice/test/smtptest"
)

// A viewingPod reads Redis through a View, as the program does.
type viewingPod struct {
	*cluster.Peer
	view *persist.View
}

func (p viewingPod) Save(ctx context.Context, kind byte, key [16]byte, value []byte, life time.Duration) error {
	return p.view.Save(ctx, kind, key, value, life)
}

func (p viewingPod) ReadSince(ctx context.Context, kind byte, since journal.Position, f func([16]byte, []byte, time.Duration)) (journal.Reading, error) {
	return p.view.ReadSince(ctx, kind, since, f)
}

func startRedisDesk(t testing.TB, r *smtptest.Redis) roomyDesk {
	p := cluster.New(cluster.Config{Redis: r.URL, Secrets: [][]byte{make([]byte, 32)}, Log: slog.New(slog.DiscardHandler)})
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { p.Run(ctx) })
	t.Cleanup(func() { cancel(); running.Wait() })
	smtptest.Await(t, smtptest.Patience, "pod that is ready", func() bool { return p.Ready() == nil })
	return newRoomyDesk(t, viewingPod{p, &persist.View{Remote: p}}, nil, time.Now)
}

// A moveCost is what a move costs with two pods, in bytes, and what each report takes.
type moveCost struct{ toRedis, fromRedis, inRedis, inPod int }

// measureMoves returns the cost of a move at each number of reports. Both pods catch up after it, as follow does.
func measureMoves(t testing.TB, sizes ...int) (costs []moveCost) {
	const moves = 200
	r := smtptest.StartRedis(t)
	here, there, made := startRedisDesk(t, r), startRedisDesk(t, r), 0
	move := func() *reported.Record {
		made++
		return here.say(fmt.Sprint("u", made%5000), made, false)
	}
	info := func(name string) int {
		n, _ := strconv.Atoi(regexp.MustCompile(`(?m)^` + name + `:(\d+)`).FindStringSubmatch(r.Do("INFO"))[1])
		return n
	}
	empty, heap := info("used_memory"), smtptest.Heap()
	for _, size := range sizes {
		for made < size {
			move()
		}
		here.Renew()
		there.Renew()
		in, out := info("total_net_input_bytes"), info("total_net_output_bytes")
		for range moves {
			record := move()
			here.Renew()
			if there.Renew(); !there.has(record) {
				t.Fatalf("the other pod lacks report %d", made)
			}
		}
		costs = append(costs, moveCost{
			(info("total_net_input_bytes") - in) / moves, (info("total_net_output_bytes") - out) / moves,
			(info("used_memory") - empty) / made, int(smtptest.Heap()-heap) / made / 2,
		})
		runtime.KeepAlive([]roomyDesk{here, there})
	}
	return costs
}

func TestMoveCostsTheSameInRedis(t *testing.T) {
	if c := measureMoves(t, 100, 3000); c[1].fromRedis > 2*c[0].fromRedis || c[1].toRedis > 2*c[0].toRedis {
		t.Errorf("with 100 and with 3,000 reports: %+v", c)
	}
}

func BenchmarkMoveInRedis(b *testing.B) {
	for b.Loop() {
		b.Logf("with 1,000 and with 100,000 reports: %+v", measureMoves(b, 1000, 100_000))
	}
}
