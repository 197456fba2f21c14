package console

import "net/url"

// apiPath is the prefix of the paths at which programs get the data of pages as JSON.
const apiPath = "/api/v1"

// The paths of pages that the frame, the limits or another subject name.
const (
	factorPath     = "/second-factor"
	checklistPath  = "/checklist"
	protectionPath = "/protection"
	learningPath   = "/learning"
	reportsPath    = "/reports"
	mailboxesPath  = "/mailboxes"
	questionsPath  = "/questions"
	tenantsPath    = "/tenants"
	rulesPath      = "/rules"
)

// ownerPath returns the path of an owner's lists or settings.
func ownerPath(page, owner string) string { return page + "/" + url.PathEscape(owner) }

func domainPath(domain string) string { return "/domains/" + url.PathEscape(domain) }
