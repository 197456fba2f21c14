package addrlist

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// describePeople returns "alias>mailbox" for each entry and the notes but headings, without the domain s.test.
func describePeople(r *Result) string {
	var all []string
	for _, e := range r.Taken {
		all = append(all, strings.TrimSuffix(e.Text+">"+e.Of, ">"))
	}
	for _, n := range r.LeftOut {
		if n.Cause != Heading && n.Cause != Title {
			all = append(all, fmt.Sprintf("%d:%s", n.Line, n.Cause))
		}
	}
	for _, n := range r.Doubts {
		if n.Cause == Off {
			all = append(all, n.Text+"?")
		}
	}
	if r.Unsure {
		all = append(all, "?")
	}
	return strings.ReplaceAll(strings.Join(all, " "), "@s.test", "")
}

// imports are texts in which "%" stands for "@s.test".
var imports = []struct {
	purpose    Purpose
	text, want string
}{
	{Aliases, "info% ann%\nlab%: ann%\nx% -> ann%\ny%,ann%", "info>ann lab>ann x>ann y>ann"},
	{Aliases, "Mailbox;Aliases\nann%;info%, lab%\nbob%;\neva%;x%;y%", "info>ann lab>ann x>eva y>eva 3:no_alias"},
	{Aliases, "Postfach\tAlias\nann%\tinfo%", "info>ann"},
	{Aliases, "Mailbox Alias\nann% info%", "info>ann"},
	{Aliases, "List of alias addresses\ninfo% ann%", "info>ann"},
	{Aliases, "Mailbox aliases\ninfo% ann%", "info>ann"},
	{Aliases, "Name,Alias,Mailbox,Modified by\nInfo,info%,ann%,it%", "info>ann 2:beside"},
	{Aliases, "address,goto,active\ninfo%,ann%,1", "info>ann"},
	{Aliases, "Target,Address\nann%,info%", "info>ann"},
	{Aliases, "E-mail,Alias 1,Alias 2\nann%,info%,lab%", "info>ann lab>ann"},
	{Aliases, "PrimarySmtpAddress,Alias,EmailAddresses\nann%,ann,SMTP:ann% smtp:info%", "info>ann"},
	{Aliases, "x% bob%\nMailbox,Alias\nann%,info%", "x>bob info>ann"},
	{Aliases, "Eins,Zwei\ninfo%,ann%", "info>ann ?"},
	{Aliases, "Export, aliases\ninfo%,ann%", "ann>info ?"},
	{Aliases, "ann% ann%\ninfo% ann%\nlab%\nall% ann%, bob%", "info>ann 1:itself 3:unpaired 4:two_mailboxes"},
	{Mailboxes, "ann% OK\nbob%\tOK\neva% REJECT", "ann bob 3:other_list"},
	{Mailboxes, "ann%, bob%; Eva <eva%>", "ann bob eva"},
	{Mailboxes, "SMTP:ann% smtp:a%", "ann a>ann"},
	{Mailboxes, `"DisplayName","PrimarySmtpAddress","EmailAddresses"` + "\n" + `"Lee, Ann","ann%","X500:/o=A B (C)/cn=d smtp:a% SIP:b% SMTP:ann%"`, "ann a>ann"},
	{Mailboxes, "Proxy addresses,User principal name\nsmtp:a+b%+SMTP:ann%+SIP:x%,al@t.test\n,bob%", "ann a+b>ann bob 2:beside"},
	{Mailboxes, "Email Address [Required],Recovery Email,Home Secondary Email\nann%,ann@home.test,a@home.test", "ann 2:beside 2:beside"},
	{Mailboxes, "Personal email,Work email\nann@home.test,ann%", "ann 2:beside"},
	{Mailboxes, "Forward to,Email\nbob%,ann%", "ann 2:beside"},
	{Mailboxes, "Ann;ann%;it%\nBob;bob%;it%", "ann bob 1:beside 2:beside ?"},
	{Aliases, "Address,Alias for\ninfo%,ann%", "info>ann"},
	{Aliases, "Is alias of;E-mail\nann%;info%", "info>ann"},
	{Aliases, "Address,Alias points at\ninfo%,ann%", "ann>info ?"},
	// rows that are switched off
	{Aliases, "address,goto,domain,active\ninfo%,ann%,s.test,1\nold%,bob%,s.test,0.00\nx%,bob%,s.test,f", "info>ann 3:off 4:off"},
	{Aliases, "alias;info%;True;ann%\nalias;old%;False;bob%", "info>ann 2:off"},
	{Aliases, "Export;;;\nalias ; old% ; False ; bob%\nalias;info%;True;ann%", "info>ann 2:off"},
	{Senders, "1,x%,True\n2,y%,False", "x y y?"},
	{Senders, "Sender,Action,Enabled\nx%,Block,True\ny%,Block,FALSCH\nz%,Block,", "x z 3:off"},
	{Senders, "Sender;Disabled;Hits\nx%;no;0\ny%;yes;0", "x 3:off"},
	{Senders, "Sender;Status\nx%;0\ny%;Inactive", "x 3:off"},
	{Mailboxes, "Email,Enabled,AccountDisabled\nann%,True,True\ninfo%,False,True", "ann info info?"},
	// LDIF and Dovecot's passwd-file
	{Mailboxes, "dn: cn=a\nmail: a%\nproxyAddresses: SMTP:ann%\nproxyAddresses: smtp:b%\nproxyAddresses: SIP:c%\n\ndn: cn=b\nmail: bob%\nmail:: ckBzLnRlc3Q=\n\ndn: cn=c", "ann a>ann b>ann bob r>bob 11:no_address"},
	{Aliases, "dn: cn=a\nmail: ann%\nmailAlternateAddress: info%", "info>ann"},
	{Mailboxes, "ann%:{SHA512-CRYPT}$6$a/b$c.d:1000:1000::/home/ann::\nbob%:{PLAIN}p@ss.test\neva%::1:1\nkim%:$2y$05$abc\ntom:{PLAIN}x::", "ann bob eva kim 5:word"},
	{Senders, "Id,Sender,Action,A,B,C,D,E\n1,x%,Block.,,,,,\n2,y%,Allow sender,,,,,\n3,z%,Hold it,,,,,", "x 3:other_list 4:other_list"},
	{Senders, "1,x%,Block,a,b,c,d,e\n2,y%,Allow,a,b,c,d,e", "x 2:other_list"},
	{Senders, "Value,Action,Modified by\nspam.test,Block,it%\nx%,Block,it%", "spam.test x 2:beside 3:beside"},
	{Senders, "Erstellt von;Was\nit%;spam.test", "spam.test 2:beside"},
}

func readImport(text string, o Options) *Result {
	o.List, o.Owns = "block", func(address string) bool { return strings.HasSuffix(address, "@s.test") }
	return Read(strings.ReplaceAll(text, "%", "@s.test"), o)
}

func TestImports(t *testing.T) {
	for _, c := range imports {
		if got := describePeople(readImport(c.text, Options{For: c.purpose})); got != c.want {
			t.Errorf("%q: %s, want %s", c.text, got, c.want)
		}
	}
}

func TestPasswordsAreHidden(t *testing.T) {
	for _, text := range []string{
		"ann%:{PLAIN}a canary:1000", "ann%:canary:1000:1000::", "ann%|{SHA512-CRYPT}$6$canary$x", "bob:$1$canary$x:1\nann%", "dn: cn=a\nuserPassword:: x\n canary\nmail: ann%",
		"username,password\nann%,{ARGON2ID}$argon2id$v=19$m=65536,t=3,p=1$canary$x\nbob,$2y$10$canary",
	} {
		hidden := HidePasswords(strings.ReplaceAll(text, "%", "@s.test"))
		for _, r := range []*Result{readImport(text, Options{For: Mailboxes}), readImport(hidden, Options{For: Mailboxes})} {
			if got := fmt.Sprint(r.Texts(), r.LeftOut, r.Doubts, hidden); strings.Contains(got, "canary") || !strings.HasPrefix(got, "[ann@s.test]") {
				t.Errorf("%q: %s", text, got)
			}
		}
	}
}

func TestChosenRoles(t *testing.T) {
	for _, c := range []struct {
		purpose    Purpose
		text, want string
		roles      []Role
	}{
		{Aliases, "ann% info% lab%", "info>ann lab>ann", []Role{Main, Further, Further}},
		{Aliases, "Eins,Zwei\nann%,info%\nEins,Zwei\nbob%,lab%", "info>ann lab>bob", []Role{Main, Further}},
		{Mailboxes, "info% ann%\nlab% bob%", "ann info>ann bob lab>bob", []Role{Further, Main}},
		{Senders, "Ann;x%;y%\nBob;z%;y%", "y y 1:beside 2:beside", []Role{Unused, Unused, Main}},
		{Senders, "Sender,Action\nx%,Allow", "x", []Role{Main, Unused}},
	} {
		first := readImport(c.text, Options{For: c.purpose})
		got := describePeople(readImport(c.text, Options{For: c.purpose, Roles: c.roles, RolesAt: first.ColumnsAt}))
		if got != c.want || len(first.Columns) != len(c.roles) {
			t.Errorf("%q: %s in %v, want %s", c.text, got, first.Columns, c.want)
		}
	}
}

func TestWideFileLoadsWithAWarning(t *testing.T) {
	if r := readImport("Id,Sender,Action,A,B,C,D,E\n2,y%,Allow,,,,,", Options{}); r.Err() != nil || len(r.Doubts) != 1 || r.Doubts[0].Word != "Allow" {
		t.Errorf("%+v", r)
	}
}

// checkImport holds that confirming the roles that were shown changes nothing, and that any roles can be chosen.
func checkImport(t *testing.T, text string, seed uint64) {
	random := rand.New(rand.NewPCG(seed, 0))
	for purpose := Senders; purpose <= Aliases; purpose++ {
		first := readImport(text, Options{For: purpose})
		o := Options{For: purpose, RolesAt: first.ColumnsAt}
		for _, column := range first.Columns {
			o.Roles = append(o.Roles, column.Role)
		}
		if again := readImport(text, o); first.ColumnsAt > 0 && fmt.Sprint(again.Taken) != fmt.Sprint(first.Taken) && strings.Count(text, "\n") == 1 {
			t.Errorf("%q: %v, then %v", text, first.Taken, again.Taken)
		}
		for i := range o.Roles {
			o.Roles[i] = []Role{Unused, Main, Further, Action}[random.IntN(4)]
		}
		for _, e := range readImport(text, o).Taken {
			if e.Of == e.Text || purpose == Aliases && e.Of == "" {
				t.Errorf("%q with %v: %+v", text, o.Roles, e)
			}
		}
	}
}

func TestImportsOfPieces(t *testing.T) {
	smtptest.Slow(t)
	random := rand.New(rand.NewPCG(1, 2))
	for seed := range uint64(2000) {
		a, b := imports[random.IntN(len(imports))].text, imports[random.IntN(len(imports))].text
		checkImport(t, a[:random.IntN(len(a)+1)]+b[random.IntN(len(b)+1):], seed)
	}
}

func FuzzImport(f *testing.F) {
	for _, c := range imports {
		f.Add(c.text, uint64(0))
	}
	f.Fuzz(checkImport)
}
