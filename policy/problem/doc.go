// Package problem has the one form in which the running proxy says what is wrong, and the table of codes.
//
// The status page, the API, "sluice status", the gauge sluice_problem and the mail to operators all show one list of
// Problems. [OfTenant] says which of them concern a tenant.
//
// Some packages below this one watch the site:
//
//   - flow finds out from each transaction whether mail arrives.
//   - unrouted finds the site's own mail that has no route.
//   - ineffective lists the settings that are not in force.
//   - lasthour has the counts that stand beside the status.
//
// The others tell people:
//
//   - notice tells operators of problems, by mail and by webhook.
//   - feedback tells staff of their users' requests and reports, and a tenant of an outage of its servers.
//   - summary writes the weekly mail.
package problem
