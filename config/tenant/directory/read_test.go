package directory

import (
	"net"
	"strings"
	"testing"

	"github.com/go-ldap/ldap/v3"

	"sluice/config/tenant/mailboxes"
	"sluice/test/smtptest"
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

func TestAddressesAndRoles(t *testing.T) {
	const proxy, class = "proxyAddresses", "objectClass"
	// Each entry has a name, which gives its mail, and further attributes. The filter for admins finds the first.
	for _, c := range []struct {
		want    string
		entries [][]string
	}{
		{"new ann old admin", [][]string{{"ann", proxy, "smtp:old@school.test", proxy, "SMTP:new@school.test"}}},
		{"ann admin", [][]string{{"ann", proxy, "SMTP:ann@private.test"}}},
		// The primary address decides, whichever entry has the role.
		{"ann more admin, bea", [][]string{{"ann", proxy, "SMTP:ann@school.test", proxy, "smtp:more@school.test"}, {"bea", "mail", "ann@school.test"}}},
		{"ann admin, bea", [][]string{{"ann", "mail", "bea@school.test"}, {"bea", proxy, "SMTP:bea@school.test"}}},
		// Otherwise all her addresses have the lower role, unless she shares only a further one.
		{"ann, bea, more", [][]string{{"ann", proxy, "smtp:more@school.test"}, {"bea", proxy, "smtp:ann@school.test"}}},
		{"ann, bea, both", [][]string{{"ann", proxy, "SMTP:both@school.test"}, {"bea", proxy, "SMTP:both@school.test"}}},
		{"ann admin, bea, both", [][]string{{"ann", proxy, "smtp:both@school.test"}, {"bea", proxy, "smtp:both@school.test"}}},
		// A second primary address takes nobody's mail.
		{"ann, bea", [][]string{{"ann"}, {"bea", proxy, "SMTP:bea@school.test", proxy, "SMTP:ann@school.test"}}},
		// An entry that comes twice.
		{"ann admin", [][]string{{"ann", proxy, "SMTP:ann@school.test"}, {"ann", proxy, "SMTP:ann@school.test"}}},
		{"kim admin, k\u0130m", [][]string{{"kim"}, {"k\u0130m", proxy, "SMTP:kim@\u017fchool.test"}}},
		{"ann admin", [][]string{{"ann", class, "inetOrgPerson", "shadowExpire", "-1", "accountExpires", "9223372036854775807"}}},
		{"ann", [][]string{{"ann", class, "msExchDynamicDistributionList"}}},
		{"ann", [][]string{{"ann", class, "posixGroup"}}},
		{"ann", [][]string{{"ann", class, "user", "accountexpires", "132000000000000000"}}},
		{"ann", [][]string{{"ann", class, "posixAccount", "shadowExpire", "18000"}}},
		{"ann", [][]string{{"ann", class, "person", "nsAccountLock", "TRUE"}}},
	} {
		s := sourceAt("ldaps://dc.test")
		s.Admins = "(title=it)"
		r, err := s.Read(t.Context(), scripted(func(a reply) {
			for i, e := range c.entries {
				if a.page == 0 || i == 0 {
					a.entry(e[0], e[1:]...)
				}
			}
			a.end("")
		}), school)
		if err != nil {
			t.Fatal(err)
		}
		if got := show(r.Mailboxes); got != c.want {
			t.Errorf("%q: %s, want %s", c.entries, got, c.want)
		}
	}
}

func TestCheckSaysWhyACertificateIsUseless(t *testing.T) {
	s := sourceAt("ldaps://dc.test")
	s.CA = "-----BEGIN CERTIFICATE-----\nMAA=\n-----END CERTIFICATE-----\n"
	if wrong := s.Check(); len(wrong) != 1 || !strings.Contains(wrong[0].Problem, "cannot be used: x509: malformed") {
		t.Error(wrong)
	}
}

func TestAMailboxHasTheIDOfItsEntry(t *testing.T) {
	idOf := func(dn string, attributes map[string][]string) uint64 {
		e := newEntry(ldap.NewEntry(dn, attributes))
		e.addresses = []string{"ann@school.test"}
		all, _ := build([]*entry{e}, nil, Tenant{})
		return all[0].ID
	}
	for _, name := range []string{"entryuuid", "objectGUID", "nsUniqueId"} {
		hers := idOf("cn=ann,ou=a", map[string][]string{name: {"\x00\xff1"}})
		moved, namesake := idOf("cn=ann,ou=b", map[string][]string{name: {"\x00\xff1"}}), idOf("cn=ann,ou=a", map[string][]string{name: {"\x00\xff2"}})
		if hers == 0 || moved != hers || namesake == hers {
			t.Errorf("%s: %x, after a move %x, and of a namesake %x", name, hers, moved, namesake)
		}
	}
	if id := idOf("cn=ann", nil); id != 0 {
		t.Errorf("without an attribute: %x", id)
	}
}
