package site

import (
	"fmt"
	"maps"
	"slices"

	"sluice/config/settings"
	"sluice/config/tenant/mailboxes"
	"sluice/policy"
	"sluice/policy/problem"
	"sluice/policy/tenure"
)

// ListQuestions implements tenure.Questions.
func (s *Site) ListQuestions(answered bool) []tenure.Question {
	return s.book.People().ListQuestions(answered)
}

// maxAsking is the largest number of tenants that QuestionProblems names: 20.
const maxAsking = 20

// QuestionProblems returns a problem for each tenant with open questions.
func (s *Site) QuestionProblems() (all []problem.Problem) {
	open := map[string]int{}
	for _, q := range s.ListQuestions(false) {
		open[q.Tenant]++
	}
	for _, tenant := range slices.Sorted(maps.Keys(open))[:min(len(open), maxAsking)] {
		what := "Does a re-added or renamed address belong to the same person?"
		if n := open[tenant]; n > 1 {
			what = fmt.Sprintf("Do %d re-added or renamed addresses belong to the same people?", n)
		}
		all = append(all, problem.Problem{
			Code: problem.MailboxInDoubt, Subject: policy.TenantOwner + tenant, Tenant: tenant, What: what,
			Remedy: "Until an admin answers under Who is who, the mailbox has none of its earlier mail and settings. New mail is not affected.",
		})
	}
	return all
}

// Roles implements backend.Holders.
func (s *Site) Roles() mailboxes.Roles { return roles{s} }

// roles implements mailboxes.Roles. An address also has those of the aliases that lead through it.
type roles struct{ *Site }

func (s roles) IsStaffByFile(address string) bool {
	operators := s.Operators()
	return slices.ContainsFunc(append(s.AliasesThrough(address), address), func(a string) bool {
		return len(s.tenantIndex().byStaff[a]) > 0 || slices.Contains(operators, a)
	})
}

func (s roles) IsStaff(address string) bool {
	return s.IsStaffByFile(address) || slices.ContainsFunc(append(s.AliasesThrough(address), address), func(a string) bool {
		return slices.ContainsFunc(s.book.TenantsNaming(a), func(tenant string) bool {
			_, isAdmin := s.book.Get(policy.TenantOwner+tenant, settings.Admin, a)
			_, isHelpdesk := s.book.Get(policy.TenantOwner+tenant, settings.Helpdesk, a)
			return isAdmin || isHelpdesk
		})
	})
}
