package daemon

import "testing"

func TestAllowHasTheReachOfBlock(t *testing.T) {
	s := startFateSite(t, false)
	admin, page := signIn(t, s.Proxy, "admin", "school"), "/mail/"+s.send(annAtSchool)
	admin.see("GET "+page, "For everybody at school", `!name="domain"`, "!For all tenants")
	signIn(t, s.Proxy, "user", annAtSchool).see("POST " + page + " list=allow&reach=all")
	admin.see("GET /api/v1/lists/tenant:school", "!s1@far.test")
	admin.see("POST " + page + " list=allow&reach=all")
	admin.see("GET /api/v1/lists/tenant:school", "s1@far.test")
	s.ops.see("GET /api/v1/lists/tenant:", "!s1@far.test")

	page = "/mail/" + s.send(annAtSchool)
	admin.want(200, `POST /lists/school.test {"add": {"block": ["s2@far.test"]}}`)
	admin.see("POST "+page+" list=allow&reach=tenant", "No entry that you may add")
	admin.see("POST "+page+" list=allow&domain=on", "!No entry that you may add") // the form of 0.8.0
}
