package site

import (
	"fmt"
	"maps"
	"strings"
	"testing"
)

func TestOutageAddress(t *testing.T) {
	inSchool(t, func(l *life, x *customer) {
		wantTold := func(want string) {
			t.Helper()
			if got := fmt.Sprint(maps.Collect(l.anyPod().OutageAddresses())); got != want {
				t.Errorf("told are %s, want %s", got, want)
			}
		}
		it := l.adminOf(x)
		for _, c := range [][2]string{{"it@a.test", "own servers"}, {"It@Far.test", "No route takes mail for far.test"}} {
			var answer struct{ Warnings []string }
			if l.must(it, `PATCH /settings/tenant:x {"outage_address": "`+c[0]+`"}`, &answer); !strings.Contains(fmt.Sprint(answer), c[1]) {
				t.Errorf("%s: %v", c[0], answer)
			}
		}
		l.want(400, it, `PATCH /settings/tenant:x {"outage_address": "nobody"}`)
		l.want(400, operatorToken, `PATCH /settings/tenant: {"outage_address": "it@far.test"}`)
		l.want(400, operatorToken, `POST /sign-in-links {"for": "it@far.test"}`) // it has no role
		wantTold("map[x:it@far.test]")
		x.name = "y"
		l.loadFile()
		wantTold("map[y:it@far.test]")
		l.must(operatorToken, `PATCH /settings/tenant:y {"outage_address": ""}`, nil)
		wantTold("map[]")
	})
}
