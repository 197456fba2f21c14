package settings

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pquerna/otp/totp"

	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/config/tenant/factor"
	"sluice/test/storetest"
)

const appSecret, enrolled = "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ", "it@school.test"

func appCode() string {
	code, _ := totp.GenerateCode(appSecret, time.Now())
	return code
}

// enrolAtPartedPods returns verifiers that share nothing but the stores, and the recovery codes.
func enrolAtPartedPods(t *testing.T, n int, stores ...store.Store) (pods []*factor.Verifier, recovery []string) {
	var b *Book
	for range n {
		b = Open(Config{Stores: stores, Keys: seal.New([]byte("secret"))})
		t.Cleanup(run(t, b))
		pods = append(pods, &factor.Verifier{Ledger: b.People()})
	}
	synctest.Wait()
	a, recovery, _ := factor.Enrol(enrolled, appSecret, appCode(), time.Now())
	saveAll(t, b, Change{Owner: enrolled, Kind: factor.Kind, Value: a.Text()})
	time.Sleep(30 * time.Second)
	t.Cleanup(func() { time.Sleep(time.Second) }) // for the stores that nobody has waited for
	return pods, recovery
}

func enter(v *factor.Verifier, code string) error {
	_, _, err := v.Verify(context.Background(), enrolled, code, time.Now())
	return err
}

// Stores are slow and fail at random, while eight pods get codes at the same moment.
func TestCodesAtOnce(t *testing.T) {
	signedIn := 0
	for seed := range uint64(30) {
		synctest.Test(t, func(t *testing.T) {
			stores := []store.Store{storetest.NewFaulty("a"), storetest.NewFaulty("b"), storetest.NewFaulty("c")}[:1+seed%3]
			pods, recovery := enrolAtPartedPods(t, 8, stores...)
			var mu sync.Mutex
			chance := rand.New(rand.NewPCG(seed, 0))
			draw := func(n int) int { mu.Lock(); defer mu.Unlock(); return chance.IntN(n) }
			for _, s := range stores {
				s.(*storetest.Faulty).Set(func(context.Context, string, string) error {
					if time.Sleep(time.Duration(draw(50)) * time.Millisecond); draw(8) == 0 {
						return errDown
					}
					return nil
				})
			}
			count := func(code string, want error) (n int) {
				results := make(chan error)
				for _, v := range pods {
					go func() { time.Sleep(time.Duration(draw(300)) * time.Millisecond); results <- enter(v, code) }()
				}
				for range pods {
					if errors.Is(<-results, want) {
						n++
					}
				}
				return n
			}
			app, spare, guesses := count(appCode(), nil), count(recovery[0], nil), count("x", factor.ErrWrong)+count("y", factor.ErrWrong)
			if signedIn += app; app > 1 || spare > 1 || guesses > 5 {
				t.Errorf("seed %d: a code worked %d times, a recovery code %d times, and %d guesses were answered", seed, app, spare, guesses)
			}
		})
	}
	if signedIn == 0 {
		t.Error("no code has worked")
	}
}

func TestCodesNeedMostStores(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b, c := newFaulty("a"), newFaulty("b"), newFaulty("c")
		pods, recovery := enrolAtPartedPods(t, 2, a, b, c)
		a.down()
		if err := enter(pods[0], recovery[0]); err != nil {
			t.Errorf("with two of three: %v", err)
		}
		b.down()
		if right, wrong := enter(pods[0], recovery[1]), enter(pods[0], "x"); !errors.Is(right, errDown) || !errors.Is(wrong, errDown) {
			t.Errorf("with one of three: %v, %v", right, wrong)
		}
		a.set(nil)
		if spent, kept := enter(pods[1], recovery[0]), enter(pods[1], recovery[1]); spent != factor.ErrUsed || kept != nil {
			t.Errorf("with two others: %v, %v", spent, kept)
		}
	})
}

func TestSpentRecoveryCodesAreNeverForgotten(t *testing.T) {
	now := time.Now()
	p := People{Open(Config{Now: func() time.Time { return now }})}
	for _, a := range []factor.Attempt{{ID: "a", Time: now}, {ID: "b", Time: now, Step: 7}, {ID: "c", Time: now, Recovery: 3}} {
		if err := p.AddAttempt(t.Context(), "id", a); err != nil {
			t.Fatal(err)
		}
	}
	now = now.Add(1000 * day)
	if p.memory.forget(horizon(now)); len(p.Attempts("id")) != 1 || p.Attempts("id")[0].Recovery != 3 {
		t.Errorf("left: %+v", p.Attempts("id"))
	}
}
