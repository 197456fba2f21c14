// Package tenants has the console's pages that add and remove tenants and domains, and those for a tenant's list of
// mailboxes, with its directory and the questions of who is who.
package tenants
