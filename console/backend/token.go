package backend

// A Token lets a program use the API, with the header field "Authorization: Bearer …".
type Token struct {
	Name   string // for the list of changes
	Token  string
	Role   string // helpdesk, admin or operator
	Tenant string // whose mail it may see; "": that of all tenants
}
