//go:build integration

package directory

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"sluice/config/tenant/mailboxes"
	"sluice/test/smtptest"
)

var dialIP = DialBy(nil)

func group(name, lines string, members ...string) string {
	text := fmt.Sprintf("dn: cn=%s,%s\nobjectClass: groupOfNames\nobjectClass: extensibleObject\n%s", name, smtptest.SlapdBase, lines)
	for _, m := range members {
		text += fmt.Sprintf("member: CN=%s, %s\n", m, smtptest.SlapdBase)
	}
	return text + "\n"
}

func pupils(n int) (ldif string, names []string) {
	var all strings.Builder
	for i := range n {
		names = append(names, fmt.Sprint("pupil", i))
		all.WriteString(smtptest.SlapdPerson(names[i], "mail: "+names[i]+"@school.test",
			"proxyAddresses: SMTP:"+names[i]+"@school.test", "proxyAddresses: smtp:"+names[i]+".b@school.test"))
	}
	return all.String(), names
}

func TestSlapd(t *testing.T) {
	t.Parallel()
	person := smtptest.SlapdPerson
	ldif, names := pupils(1100)
	ldif += person("ann", "mail: Ann@School.test", "proxyAddresses: SMTP:ann@school.test", "proxyAddresses: smtp:a.smith@school.test",
		"proxyAddresses: sip:phone@school.test", "proxyAddresses: X500:/o=School/cn=ann", "proxyAddresses: smtp:ann@clinic.test", "title: desk") +
		person("bea", "mail: bea@private.test", "proxyAddresses: smtp:bea@school.test", "proxyAddresses: smtp:ops@school.test", "proxyAddresses: smtp:boss@school.test") +
		person("boss", "mail: boss@school.test", "title: postmaster") +
		person("it", "mail: it@school.test", "title: postmaster", "title: desk") +
		person("left", "mail: left@school.test", "title: postmaster", "userAccountControl: 514") +
		person("odd", "mail: not an address") +
		person(`Smith\, Tom`, "mail: tom@school.test") +
		group("sales", "mail: sales@school.test\ntitle: postmaster\n", "Ann", "left", "inner", "gone") +
		group("inner", "", `Smith\2C Tom`, "sales") +
		group("everybody", "mail: everybody@school.test\n", names[:mailboxes.MaxMembers+1]...) +
		// as at the root of an Active Directory domain
		"dn: ou=zones," + smtptest.SlapdBase + "\nobjectClass: referral\nobjectClass: extensibleObject\nref: ldap://127.0.0.1:1/ou=zones,dc=other\n\n"
	const limited = "cn=limited," + smtptest.SlapdBase
	server := smtptest.StartSlapd(t, ldif+person("limited", "userPassword: "+smtptest.SlapdPassword), `limits dn.exact="`+limited+`" size.prtotal=700`)

	for _, url := range []string{server.LDAPS, server.LDAP} {
		s := sourceAt(url)
		s.Admins, s.Helpdesk, s.Addresses = "(title=postmaster)", "(title=desk)", []string{"MAIL", "proxyaddresses"}
		r, err := s.Read(t.Context(), dialIP, school)
		if err != nil {
			t.Fatal(err)
		}
		const want = "ann a.smith helpdesk, bea, boss, everybody, it admin, left, ops, sales >ann >tom, tom"
		if got := show(r.Mailboxes); got != want || len(r.Mailboxes) != 1109 || r.Entries != 1109 || r.Skipped != 1 {
			t.Errorf("%s: %d mailboxes of %d entries, %d skipped\n got %s\nwant %s", url, len(r.Mailboxes), r.Entries, r.Skipped, got, want)
		}
	}

	stranger := string(smtptest.NewCA().PEM())
	for _, c := range []struct {
		want   string
		change func(*Source)
	}{
		{"unknown authority", func(s *Source) { s.CA = stranger }},
		{"unknown authority", func(s *Source) { s.CA, s.URL = stranger, server.LDAP }},
		{"start TLS", func(s *Source) { s.URL = "ldaps" + strings.TrimPrefix(server.LDAP, "ldap") }},
		{"connection refused", func(s *Source) { s.URL = "ldaps://" + smtptest.FreeAddr(t) }},
		{"check bind and password", func(s *Source) { s.Password = "wrong" }},
		{"search for filter", func(s *Source) { s.Bind, s.Password = "", "" }},
		{"base does not exist", func(s *Source) { s.Base = "ou=none," + s.Base }},
		{"referrals are not followed", func(s *Source) { s.Base = "ou=zones," + s.Base }},
		{"Size Limit Exceeded", func(s *Source) { s.Bind = limited }},
		{"the filter finds no entry", func(s *Source) { s.Filter = "(mial=*)" }},
		{"none of the 1 entries", func(s *Source) { s.Filter = "(cn=odd)" }},
	} {
		s := sourceAt(server.LDAPS)
		c.change(s)
		r, err := s.Read(t.Context(), dialIP, school)
		if err == nil {
			err = r.ErrEmpty()
		} else if r != nil {
			t.Errorf("%s: a reading beside the error", c.want)
		}
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v, want %q", err, c.want)
		}
	}
}

// BenchmarkRead reports this process's CPU time for reading 50,000 entries, and for finding that nothing has
// changed: with one address each, and with two more values of proxyAddresses.
func BenchmarkRead(b *testing.B) {
	ldif, _ := pupils(50_000)
	source := sourceAt(smtptest.StartSlapd(b, ldif, "").LDAPS)
	for n := range defaultAddresses {
		source.Addresses = defaultAddresses[:n+1]
		b.Run(strings.Join(source.Addresses, ","), func(b *testing.B) { benchmarkRead(b, source) })
	}
}

func benchmarkRead(b *testing.B, source *Source) {
	list := mailboxes.List{Index: new(mailboxes.Index), Tenant: "school", Owns: school.Owns}
	follow := func() {
		r, err := source.Read(b.Context(), dialIP, school)
		if err != nil || len(r.Mailboxes) != 50_000 {
			b.Fatal(err)
		}
		plan, err := list.Follow(r.Mailboxes, false)
		if err != nil {
			b.Fatal(err)
		}
		apply(list.Index, plan)
	}
	cpu := func() time.Duration {
		var u syscall.Rusage
		_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u)
		return time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}
	before := cpu()
	follow()
	first := cpu()
	for b.Loop() {
		follow()
	}
	b.ReportMetric((first - before).Seconds(), "first-cpu-s")
	b.ReportMetric((cpu()-first).Seconds()/float64(b.N), "cpu-s/op")
}
