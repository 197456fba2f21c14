package tenants

import (
	"strings"

	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/policy/problem"
)

// listProblems gives programs what the frame of each page says, or the problems of the tenant that they name.
func (c *Pages) listProblems(q *web.Call) (any, error) {
	var all []problem.Problem
	var hour *problem.Counts
	if asked := strings.TrimSpace(q.URL.Query().Get("tenant")); asked == "" {
		all = c.rights.ProblemsFor(q.Who)
	} else {
		name := strings.TrimPrefix(asked, policy.TenantOwner)
		if _, known := c.setup.Resolver.Tenant(name); !known || c.rights.Over(q.Who, policy.TenantOwner+name) < web.Helpdesk {
			return nil, web.ErrNoTenant
		}
		all, hour = c.backend.ProblemsOf(name), new(c.backend.LastHour().Tenants[name])
	}
	return struct {
		Problems []problem.Problem `json:"problems"`
		LastHour *problem.Counts   `json:"last_hour_mail,omitempty"`
	}{append([]problem.Problem{}, all...), hour}, nil
}
