package assemble

import (
	"fmt"

	"sluice/config/tenant/factor"
)

// checkSecondFactors checks the settings second_factor, and sets l.RequiresFactor.
func (l *Loaded) checkSecondFactors() {
	l.RequiresFactor = map[string]bool{}
	check := func(tenant, value, path string) {
		switch {
		case value == factor.Required && len(l.Stores) == 0:
			l.Errorf(path, "a second factor needs stores, which keep its secrets and the codes that were used")
		case value == factor.Required:
			l.RequiresFactor[tenant] = true
		case value == factor.Optional && l.RequiresFactor[""]:
			l.Warnf(path, "this has no effect: the global second_factor requires a second factor of all staff")
		}
	}
	check("", l.SecondFactor, factor.Setting)
	for i := range l.Tenants {
		check(l.Tenants[i].Name, l.Tenants[i].SecondFactor, fmt.Sprintf("tenants[%d].%s", i, factor.Setting))
	}
}
