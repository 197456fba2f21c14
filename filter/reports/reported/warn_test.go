package reported

import (
	"fmt"
	"testing"
	"time"

	"sluice/fingerprint"
)

func TestWhoseReportsWarn(t *testing.T) {
	const ann = "ann@school.test"
	staff := Record{Role: Staff, Tenant: "school", Gentle: true}
	for name, c := range map[string]struct {
		reports       []Record // the oldest first
		mayWarn, want bool
	}{
		"her staff":                {[]Record{staff}, true, true},
		"an operator, who rejects": {[]Record{{Role: Operator, Everywhere: true, Copies: true}}, true, true},
		"staff of all tenants":     {[]Record{{Role: Staff, Tenant: "firm", Everywhere: true}}, true, true},
		"another tenant's staff":   {[]Record{{Role: Staff, Tenant: "firm"}}, false, false},
		"she herself":              {[]Record{{Who: ann, Tenant: "school"}}, false, false},
		"she is deceived":          {[]Record{staff, {Who: ann, Tenant: "school", Ham: true}}, true, true},
		"staff think again":        {[]Record{staff, {Role: Staff, Tenant: "school", Ham: true}}, true, false},
	} {
		x, _ := fillIndex(0)
		for i, r := range c.reports {
			r.ID, r.Time, r.Campaigns = fmt.Sprint("r", i), time.Unix(int64(1000+i), 0), []fingerprint.ID{7}
			x.Put(&r)
		}
		warns := func(id fingerprint.ID, kind fingerprint.Kind) bool {
			return x.Warns(Message{Matches: []fingerprint.Match{{ID: id, Kind: kind}}}, ann)
		}
		if may, got := x.MayWarn(ann), warns(7, fingerprint.Campaign); may != c.mayWarn || got != c.want {
			t.Errorf("%s: may warn %t, warns %t", name, may, got)
		}
		if warns(8, fingerprint.Campaign) || warns(7, fingerprint.Similar) || warns(7, fingerprint.Link) {
			t.Errorf("%s: it warns of mail that is no copy", name)
		}
		if x.Remove("r0"); x.MayWarn(ann) || warns(7, fingerprint.Campaign) {
			t.Errorf("%s: it warns after the undo", name)
		}
	}
}
