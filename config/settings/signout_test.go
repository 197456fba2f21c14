package settings

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sluice/policy"
	"sluice/policy/tenure"
	"sluice/test/smtptest"
)

func TestSessionsOfADomainThatLeftTheFile(t *testing.T) {
	const kim = "kim@a.shop.test"
	for _, domain := range []string{"a.shop.test", ".shop.test"} {
		// A tenant's name is a file that gives it the domain.
		for steps, wantsEnd := range map[string]bool{
			"nobody":                              true,
			"nobody 23h school":                   false,
			"nobody 23h school 48h school":        false,
			"nobody 23h school nobody 23h school": false,
			"nobody 25h school":                   true,
			"nobody 13h nobody 13h school":        true,
			"nobody 25h school nobody school":     true,
			"main":                                true,
			"main school":                         false,
			"nobody main school":                  false,
			"main 25h school":                     true,
			"main firm":                           true,
			"main firm school":                    true,
			"nobody firm":                         true,
			"nobody firm school":                  true,
			"nobody sign-out school":              true,
			"sign-out nobody school":              true,
			"nobody claim:school":                 false,
			"nobody 25h claim:school":             true,
			"nobody claim:firm":                   true,
			"nobody claim:school claim: school":   true,
		} {
			if policy.IsPattern(domain) && strings.Contains(steps, "claim") {
				continue // only the file has patterns
			}
			smtptest.Bubble(t, func(t *testing.T) {
				b := Open(Config{})
				ledger := b.People()
				giveDomain(t, b, domain, "school")
				known := ledger.LastSignOut(kim)
				for step := range strings.FieldsSeq(steps) {
					var err error
					pause, _ := time.ParseDuration(step)
					switch tenant, isClaim := strings.CutPrefix(step, "claim:"); {
					case pause > 0:
						time.Sleep(pause)
					case isClaim:
						err = b.Put(t.Context(), Author{Name: "it"}, Change{Owner: domain, Kind: Domain, Value: tenant})
					case step == "sign-out":
						err = b.Put(t.Context(), Author{Name: "it"}, Change{Owner: policy.Everybody, Kind: tenure.SignedOut, Name: kim, Value: yes})
					default:
						giveDomain(t, b, domain, step)
					}
					if err != nil {
						t.Fatal(err)
					}
				}
				if hasEnded := ledger.LastSignOut(kim).Ends(&known, time.Time{}); hasEnded != wantsEnd {
					t.Errorf("%s, %s: the session has ended: %v", domain, steps, hasEnded)
				}
				if ledger.LastSignOut("ann@school.test") != 0 {
					t.Errorf("%s, %s: another domain is signed out", domain, steps)
				}
			})
		}
	}
}

// giveDomain loads a file with two tenants, in which the named one has a further domain. With "main" that has only a route.
func giveDomain(t *testing.T, b *Book, domain, holder string) {
	t.Helper()
	var file policy.Settings
	for _, name := range []string{"school", "firm"} {
		route := policy.Route{Tenant: name, Domains: []string{name + ".test"}, Servers: []policy.Server{{Address: "mx.test:25"}}}
		if name == holder {
			route.Domains = append(route.Domains, domain)
		}
		file.Routes, file.Tenants = append(file.Routes, route), append(file.Tenants, policy.Tenant{Name: name})
	}
	if holder == "main" {
		file.Routes = append(file.Routes, policy.Route{Domains: []string{domain}, Servers: file.Routes[0].Servers})
	}
	if _, err := b.Policy(file, nil); err != nil {
		t.Fatal(err)
	}
	b.People().FollowFile(t.Context())
}

func TestEndedSessionOutlastsADeadStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		bucket := newFaulty("a")
		w := newWorld(t, bucket)
		pods := w.grow(2)
		bucket.set(func(string, string) error { return errSlow })
		pods[0].EndSession(t.Context(), "ab.A", time.Hour)
		if !pods[1].HasEnded("ab.A") || pods[1].HasEnded("ab.B") || pods[1].HasEnded("cd.A") {
			t.Error("the other pod does not know it, or ends more")
		}
		bucket.set(nil)
		time.Sleep(10 * time.Minute)
		pods[0].kill()
		pods[1].kill()
		if !w.grow(1)[0].HasEnded("ab.A") {
			t.Error("a restart has revived the session")
		}
	})
}
