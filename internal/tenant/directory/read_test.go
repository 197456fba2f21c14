package directory

import (
	"net"
	"strings"
	"testing"

	"sluice/internal/tenant/mailboxes"
	"sluice/internal/testkit/smtptest"
)

var school = Tenant{
	Owns:     func(domain string) bool { return domain == "school.test" },
	Reserved: func(address string) bool { return address == "ops@school.test" },
}

func sourceAt(url string) *Source {
	return &Source{URL: url, CA: string(smtptest.TheCA().PEM()), Bind: smtptest.SlapdBind, Password: smtptest.SlapdPassword, Base: smtptest.SlapdBase}
}

// show returns mailboxes as "ann a.smith admin >member", without the domain and without pupils.
func show(all []mailboxes.Mailbox) string {
	var lines []string
	for _, m := range all {
		text := m.Address + " " + strings.Join(m.Addresses, " ") + " " + m.Role
		for _, member := range m.Members {
			text += " >" + member
		}
		if !strings.HasPrefix(text, "pupil") {
			lines = append(lines, strings.Join(strings.Fields(text), " "))
		}
	}
	return strings.ReplaceAll(strings.Join(lines, ", "), "@school.test", "")
}

func TestCheck(t *testing.T) {
	for text, key := range map[string]string{
		`"every":"2d"`: "", `"url":"ldap://[::1]:3268/"`: "", `"admins":"(memberOf:1.2.840.113556.1.4.1941:=cn=it,dc=test)"`: "",
		`"url":"dc.test"`: "url", `"url":"ldapi:///run/slapd"`: "url", `"url":"ldaps://dc.test/dc=test"`: "url", `"url":"ldaps://a:b@dc.test"`: "url",
		`"url":"ldaps://dc.test:0"`: "url", `"ca":"/etc/ssl/ca.pem"`: "ca", `"bind":"cn=a"`: "bind", `"password":"x"`: "password",
		`"base":""`: "base", `"base":"school.test"`: "base", `"filter":"mail=*"`: "filter", `"admins":"(a=b)(c=d)"`: "admins", `"helpdesk":"(a=b"`: "helpdesk",
		`"addresses":["mail, uid"]`: "addresses", `"every":"5"`: "every", `"every":"10ms"`: "every",
	} {
		s, err := Parse(`{"url":"ldaps://dc.test","base":"dc=test",` + text + `}`)
		if err != nil {
			t.Fatal(err)
		}
		if wrong := s.Check(); key == "" && len(wrong) > 0 || key != "" && (len(wrong) != 1 || wrong[0].Key != key) {
			t.Errorf("%s: %v", text, wrong)
		}
	}
}

func TestDialTriesEachAddress(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	_, port, _ := net.SplitHostPort(l.Addr().String())
	c, err := DialBy(hosts("127.0.0.2", "127.0.0.1"))(t.Context(), "school.test:"+port)
	if err != nil {
		t.Fatal(err)
	}
	c.Close()
}
