//go:build integration

package directory

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

func inDomain(name string) string { return "CN=" + name + ",CN=Users," + smtptest.SambaBase }

// domainEntry returns the LDIF of an entry. Its lines have "@" for "@school.test". A user's account works
// unless they say otherwise.
func domainEntry(class, name string, lines ...string) string {
	text := strings.ReplaceAll(strings.Join(lines, "\n"), "@", "@school.test")
	if class == "user" && !strings.Contains(text, controlAttribute) {
		text += "\n" + controlAttribute + ": 544"
	}
	return fmt.Sprintf("dn: %s\nobjectClass: %s\n%s\n\n", inDomain(name), class, text)
}

func TestSamba(t *testing.T) {
	t.Parallel()
	const proxy = "proxyAddresses: "
	ldif := domainEntry("user", "ann", "mail: ann@", proxy+"smtp:a.old@", proxy+"SMTP:ann@", "accountExpires: 0") +
		domainEntry("user", "bea", proxy+"smtp:b.old@", proxy+"SMTP:bea@") +
		domainEntry("user", "cy", "mail: c.old@", proxy+"SMTP:cy@", "accountExpires: 159000000000000000") + // in 2104
		domainEntry("user", "eve", "mail: eve@", proxy+"SMTP:eve@", proxy+"smtp:e.more@") +
		domainEntry("user", "eve2", "mail: eve@") +
		domainEntry("user", "fay", "mail: fay@", proxy+"smtp:f.more@") +
		domainEntry("user", "fay2", "mail: fay@") +
		domainEntry("user", "expired", "mail: expired@", "accountExpires: 132000000000000000") + // in 2019
		domainEntry("user", "left", "mail: left@", controlAttribute+": 514") +
		domainEntry("contact", "contact", "mail: contact@") +
		domainEntry("computer", "printer", "mail: printer@") +
		domainEntry("group", "empty", "mail: empty@") +
		domainEntry("group", "team", "mail: team@", "member: "+inDomain("cy"))
	var members []string
	for name := range strings.FieldsSeq("ann eve fay expired left contact printer empty team") {
		members = append(members, "member: "+inDomain(name))
	}
	dc := smtptest.ProvisionSamba(t, ldif+domainEntry("group", "Mail Admins", members...))
	dial := DialBy(hosts(dc.IP))
	s := Source{
		Bind: smtptest.SambaBind, Password: smtptest.SambaPassword, Base: smtptest.SambaBase,
		Filter: "(|(mail=*)(proxyAddresses=*))", Admins: "(memberOf:1.2.840.113556.1.4.1941:=" + inDomain("Mail Admins") + ")",
	}
	urls := []string{"ldaps://" + smtptest.SambaHost, "ldap://" + smtptest.SambaHost, "ldaps://" + smtptest.SambaHost + ":3269"}

	t.Run("with its own certificate", func(t *testing.T) {
		dc.Start(t)
		ca, err := os.ReadFile(dc.OwnCA)
		if err != nil {
			t.Fatal(err)
		}
		s.CA = string(ca)
		for _, s.URL = range urls {
			if _, err := s.Read(t.Context(), dial, school); err == nil || !strings.Contains(err.Error(), "has no alternative names") {
				t.Errorf("%s: %v", s.URL, err)
			}
		}
	})

	pair := smtptest.KeyPairFile(t, smtptest.TheCA().Certificate(smtptest.SambaHost))
	dc.Start(t, "tls keyfile="+pair, "tls certfile="+pair, "tls cafile=")
	s.CA = string(smtptest.TheCA().PEM())
	for _, s.URL = range urls {
		r, err := s.Read(t.Context(), dial, school)
		if err != nil {
			t.Fatalf("%s: %v", s.URL, err)
		}
		const want = "ann a.old admin, bea b.old, contact, cy c.old admin, empty, eve e.more admin, expired, f.more, fay, left, printer, team >cy"
		if got := show(r.Mailboxes); got != want || !slices.Equal(r.Shared, []string{"eve@school.test", "fay@school.test"}) {
			t.Errorf("%s: shared are %v\n got %s\nwant %s", s.URL, r.Shared, got, want)
		}
	}
}
