package site

import (
	"fmt"
	"testing"

	"sluice/config/settings"
	"sluice/policy"
)

func TestChangedRoutesAmongProvisionedOnes(t *testing.T) {
	servers := []policy.Server{{Address: "mx.test:25"}}
	for _, pattern := range []string{"b.y.test", ".y.test"} {
		file := policy.Settings{Provision: "customers", Routes: []policy.Route{
			{Name: "customers", Servers: servers}, {Domains: []string{"a.test", pattern}, Servers: servers},
		}}
		written, err := policy.New(file)
		if err != nil {
			t.Fatal(err)
		}
		book, changes := settings.Open(settings.Config{}), []settings.Change{{Owner: "b.y.test", Kind: settings.Servers, Value: "new.test:25"}}
		for i := range 10 {
			name := fmt.Sprint("t", i)
			changes = append(changes, settings.Change{Owner: policy.TenantOwner + name, Kind: settings.Tenant, Value: "yes"},
				settings.Change{Owner: name + ".test", Kind: settings.Domain, Value: name})
		}
		if err := book.Put(t.Context(), settings.Author{Name: "ops"}, changes...); err != nil {
			t.Fatal(err)
		}
		in, err := book.Policy(file, nil)
		if err != nil {
			t.Fatal(err)
		}
		found, provisioned := false, false
		for _, rt := range findChangedRoutes(written, in) {
			found, provisioned = found || rt == in.Route("b.y.test"), provisioned || rt.Template != ""
		}
		if !found || provisioned && !policy.IsPattern(pattern) {
			t.Errorf("%s: the changed route is found: %t; provisioned ones are read: %t", pattern, found, provisioned)
		}
	}
}
