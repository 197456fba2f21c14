package tenure

import (
	"slices"
	"testing"

	"sluice/test/released"
)

func TestReleasedSearchNamesARenamedTenant(t *testing.T) {
	var call struct {
		Tenures map[string]struct{ Tenant string }
	}
	released.Third.ReadJSON(t, "calls/32-call", &call)
	if spans := Split(call.Tenures["bob@firm.test"].Tenant); !slices.Equal(spans, []Span{{Name: "company"}, {Name: "firm"}}) {
		t.Errorf("got %v", spans)
	}
}
