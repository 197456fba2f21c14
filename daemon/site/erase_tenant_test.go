package site

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"sluice/quarantine/vault"
)

// wantStored checks the subjects of all entries in the vault, and those in the history.
func (l *life) wantStored(want ...string) {
	l.t.Helper()
	if got := slices.Sorted(maps.Keys(l.findEntries())); !slices.Equal(got, want) {
		l.t.Errorf("the vault has %q, want %q", got, want)
	}
	l.wantSubjects(want...)
}

func TestErasingARenamedTenantWhoseNameIsReused(t *testing.T) {
	inSchool(t, func(l *life, x *customer) {
		l.give(vault.Copy, "ann@a.test", "as x")
		x.name = "z"
		l.loadFile()
		l.give(vault.Held, "ann@b.test", "as z")
		l.want(409, operatorToken, "DELETE /vault/tenants/x") // it is z now

		next := l.addCustomer("x", false)
		next.write("new.test")
		l.loadFile()
		l.give(vault.Copy, "kim@new.test", "new")
		l.want(409, operatorToken, "DELETE /vault/tenants/x")
		l.want(409, operatorToken, "DELETE /vault/tenants/x?holder=former")
		var plan struct {
			Held, Copies int
			Plan         string
		}
		if l.must(operatorToken, "GET /vault/tenants/z", &plan); plan.Held != 1 || plan.Copies != 1 || !strings.Contains(plan.Plan, "also called x") {
			t.Errorf("the plan: %+v", plan)
		}
		l.wantSubjects("new", "as z", "as x")

		x.present = false
		l.loadFile()
		if l.must(operatorToken, "GET /vault/tenants/x?holder=former", &plan); plan.Held != 1 || plan.Copies != 1 {
			t.Errorf("while the next holder is there: %+v", plan)
		}
		next.present = false
		l.addCustomer("y", false).write("other.test")
		l.loadFile()
		l.want(200, operatorToken, "DELETE /vault/tenants/x?holder=former")
		l.wantStored("new")
		l.wantChange(operatorToken, "the tenant x")
		l.want(200, operatorToken, "DELETE /vault/tenants/x?holder=present")
		l.wantStored()
	})
}

func TestErasingATenantFollowsItsDomains(t *testing.T) {
	inSchool(t, func(l *life, x *customer) {
		l.give(vault.Copy, "ann@b.test", "before the move")
		x.written = x.written[:1]
		l.addCustomer("y", false).write("b.test")
		l.loadFile()
		l.give(vault.Waiting, "ann@b.test", "after the move")
		l.want(404, operatorToken, "DELETE /vault/tenants/mistyped")
		l.want(409, operatorToken, "GET /vault/tenants/y")
		l.want(409, operatorToken, "DELETE /vault/tenants/y")
		l.want(200, operatorToken, "DELETE /vault/tenants/x")
		l.wantStored("after the move")
	})
}

func TestErasingATenantTakesWhatItsDomainsCameWith(t *testing.T) {
	inSchool(t, func(l *life, x *customer) {
		main := l.addCustomer("", false)
		main.write("own.test")
		main.write("sold.test")
		l.loadFile()
		l.give(vault.Copy, "ann@own.test", "stays")
		l.give(vault.Copy, "ann@sold.test", "goes along")
		main.written = main.written[:1]
		x.write("sold.test")
		l.loadFile()
		l.want(200, operatorToken, "DELETE /vault/tenants/x")
		l.wantStored("stays")
	})
}

func TestErasingATenantNamesItsTrainingExamples(t *testing.T) {
	inSchool(t, func(l *life, _ *customer) {
		for _, request := range []string{"GET /vault/tenants/x", "DELETE /vault/tenants/x"} {
			var answer struct{ Remains string }
			if l.must(operatorToken, request, &answer); !strings.Contains(answer.Remains, "Training examples") {
				l.t.Errorf("%s says that this remains: %s", request, answer.Remains)
			}
		}
	})
}

func TestErasingATenantWhoseRouteIsLeft(t *testing.T) {
	inSchool(t, func(l *life, x *customer) {
		l.give(vault.Copy, "ann@a.test", "the tenant's")
		x.name = ""
		l.loadFile()
		l.give(vault.Copy, "ann@a.test", "later")
		l.want(200, operatorToken, "DELETE /vault/tenants/x")
		l.wantStored("later")
	})
}
