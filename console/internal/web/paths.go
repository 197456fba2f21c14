package web

import "net/url"

// APIPath is the prefix of the paths at which programs get the data of pages as JSON.
const APIPath = "/api/v1"

// The paths of pages that the frame, the limits or another subject name.
const (
	FactorPath     = "/second-factor"
	ChecklistPath  = "/checklist"
	ProtectionPath = "/protection"
	LearningPath   = "/learning"
	ReportsPath    = "/reports"
	MailboxesPath  = "/mailboxes"
	QuestionsPath  = "/questions"
	TenantsPath    = "/tenants"
	RulesPath      = "/rules"
)

// OwnerPath returns the path of an owner's lists or settings.
func OwnerPath(page, owner string) string { return page + "/" + url.PathEscape(owner) }

func DomainPath(domain string) string { return "/domains/" + url.PathEscape(domain) }
