package factor

import (
	"math/rand/v2"
	"net/url"
	"strings"
	"testing"
	"time"
)

// The secret of RFC 6238 appendix B, a time from its table, and the last six digits for that.
const rfcSecret, rfcCode = "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ", "081804"

var rfcTime = time.Unix(1111111109, 0)

func TestCodesAsPeopleTypeThem(t *testing.T) {
	a, recovery, err := Enrol("it@school.test", rfcSecret, rfcCode, rfcTime)
	if err != nil || len(recovery) != 10 || strings.Contains(a.Text(), strings.ReplaceAll(recovery[0], "-", "")) {
		t.Fatal(a, recovery, err)
	}
	a = parse(a.Text())
	for typed, isRight := range map[string]bool{
		"081 804": true, "081-804\n": true, "０８１８０４": true, "\u202a081\u00a0804": true, "81804": false, "0818040": false, "": false,
		strings.ToUpper(recovery[9]): true, strings.NewReplacer("-", "", "o", "0", "l", "1").Replace(recovery[0]): true, a.Recovery[0]: false,
	} {
		if a.match(typed, rfcTime).isWrong() == isRight {
			t.Errorf("%q: want right %v", typed, isRight)
		}
	}
	for seconds, isRight := range map[time.Duration]bool{-60: false, -30: true, 30: true, 60: false} {
		if a.match(rfcCode, rfcTime.Add(seconds*time.Second)).isWrong() == isRight {
			t.Errorf("after %d s: want right %v", seconds, isRight)
		}
	}
	if later := parse(strings.Replace(a.Text(), `"version":1`, `"version":2`, 1)); later == nil || !later.match(rfcCode, rfcTime).isWrong() {
		t.Errorf("a later version is %+v", later)
	}
}

func TestAYearOfGuesses(t *testing.T) {
	var taken []Attempt
	a, chance := new(Authenticator), rand.New(rand.NewPCG(1, 2))
	for now := rfcTime; now.Before(rfcTime.Add(12 * month)); now = now.Add(time.Duration(chance.IntN(9)) * time.Second) {
		if locked, is := a.judge(Attempt{Time: now}, taken).(Locked); is {
			now = now.Add(locked.Wait)
			if _, still := a.judge(Attempt{Time: now.Add(-1), Step: 1}, taken).(Locked); !still || a.judge(Attempt{Time: now, Step: 1}, taken) != nil {
				t.Fatalf("after %d guesses, the lock does not end when it says", len(taken))
			}
		} else if taken = append(taken, Attempt{Time: now}); len(taken) > 720 {
			break
		}
	}
	if len(taken) != 720 {
		t.Errorf("%d guesses were taken", len(taken))
	}
}

func TestKeyHasOneColon(t *testing.T) {
	key, _ := NewKey("[::1]:8025", `"a?b&c:d"@school.test`)
	if u, err := url.Parse(key.URL); err != nil || strings.Count(u.Path, ":") != 1 || u.Query().Get("secret") != key.Secret || len(key.Secret) != 32 {
		t.Errorf("%+v: %v", key, err)
	}
}

func FuzzMatch(f *testing.F) {
	f.Add(`{"version":1,"id":"a","secret":"`+rfcSecret+`"}`, rfcCode)
	f.Fuzz(func(t *testing.T, text, typed string) {
		if a := parse(text); a != nil && (a.ID == "" || a.match(typed, rfcTime).Step != 0 && len(typed) < 6) {
			t.Errorf("%+v takes %q", a, typed)
		}
	})
}
