package addrlist

import (
	"fmt"
	"strings"
	"testing"

	"sluice/policy"
)

const (
	ann  = "ann@partner.test"
	bob  = "bob@museum.test"
	both = ann + "|" + bob
)

// describe returns the entries and the notes of a result, as "line:cause".
func describe(r *Result) (taken, notes string) {
	var all []string
	for _, n := range append(r.LeftOut[:len(r.LeftOut):len(r.LeftOut)], r.Doubts...) {
		all = append(all, fmt.Sprintf("%d:%s", n.Line, n.Cause))
	}
	return strings.Join(r.Texts(), "|"), strings.Join(all, " ")
}

// forms are texts for a block list. A and B stand for the two addresses.
var forms = []struct{ name, text, taken, notes string }{
	{"lines", "A\r\nB\r\n", both, ""},
	{"other line ends", "A\rB\u0085A\u2028B", both, ""},
	{"commas", "A,B", both, ""},
	{"blanks", "A B", both, ""},
	{"one row", "A\tB", both, ""},
	{"conjunction", "A and B.", both, ""},
	{"slash and bar", "A/B|A", both, ""},
	{"wrapped", "A, B,\nB, A,\n", both, ""},
	{"Outlook", "Miller, Ann <A>; Bob Smith <B>", both, ""},
	{"Outlook, lines", "Miller, Ann <A>\nSmith, Bob <B>", both, ""},
	{"Outlook, quotes", "'A'; 'Bob' <B>", both, ""},
	{"Outlook, links", "Ann <A<mailto:A>>\nFrom: Bob [mailto:B]", both, ""},
	{"Outlook, unresolved", "Eva Lang; Ann <A>", ann, "1:no_address"},
	{"Gmail", `To: "Miller, Ann" <A>, "B" <B>,`, both, ""},
	{"at sign in a name", `"Ann @ Home" <A>, Bob@Work <B>`, both, ""},
	{"address in a name", `"B" <A>`, ann, "1:beside"},
	{"address in a bare name", `B <A>`, ann, "1:beside"},
	{"domain as a name", "Shop.test <A>\nShop.test Support B\nJ.Smith A\nShop.test (B)", both, ""},
	{"name without brackets", "Ann Miller A\nB (Bob, sales)", both, ""},
	{"address in a remark", "A (was B)\nA - ask B", ann, "1:beside 2:beside"},
	{"prefixes", "SMTP:A\nmailto:bob%40museum.test?subject=x\nsmtp:A;SIP:x@y.test", both, ""},
	{"bullets", "• A\n- B\n1. A\n2) B\n* A", both, ""},
	{"markup", "[A](mailto:A)\n**B**\n`A`\n&lt;B&gt;", both, ""},
	{"JSON", "[\n \"A\",\n \"B\"\n]", both, ""},
	{"invisible", "\u200bann@part\u00adner.test\u200e\n\u00a0B\u00a0\x1a", both, ""},
	{"joined files", "\ufeffA\ufeffB\n\ufeffA", both, ""},
	{"full width", "山田＜ａｎｎ＠partner．test＞、B；A，B。", both, ""},
	{"smart quotes", "“Miller, Ann” <A>; ‘B’", both, ""},
	{"comments", "# x@y.test\nA # c@y.test\n; remark\n// more\nB#why", both, ""},
	{"commented out", "A\n;B", ann, "2:beside"},
	{"domains", "@a.test\n*@b.test\n*@*.c.test\n*.d.test\n.e.test\nF.test.\ng[.]test", "a.test|b.test|.c.test|.d.test|.e.test|f.test|g.test", ""},
	{"mixed list", "A, museum.test, 192.0.2.0/24", ann + "|museum.test|192.0.2.0/24", ""},
	{"international", "Jörg <jörg@bücher.test>\nпример.рф", "jörg@xn--bcher-kva.test|xn--e1afmkfd.xn--p1ai", ""},
	{"exact entries", "<>\n[192.0.2.1]\na@[192.0.2.1]\n\"a b\"@y.test\no'neil@y.test\na#b@y.test\n::1\n2001:db8::/32\nlocalhost",
		`<>|[192.0.2.1]|a@[192.0.2.1]|"a b"@y.test|o'neil@y.test|a#b@y.test|::1|2001:db8::/32|localhost`, ""},
	{"sender with networks", "A 192.0.2.0/24, ::1\nB\t192.0.2.7\n<> 192.0.2.7", ann + " 192.0.2.0/24 ::1|" + bob + " 192.0.2.7|<> 192.0.2.7", ""},
	{"senders with networks", "A\t192.0.2.1\nB\t192.0.2.7", ann + " 192.0.2.1|" + bob + " 192.0.2.7", ""},
	{"sender and network", "A;192.0.2.7\nB from 192.0.2.7", "", "1:with_network 2:with_network"},
	{"wrong networks", "A 192.0.2.300\n192.0.2.1 - 192.0.2.9\n192.0.2.0 255.255.255.0\n192.0.2.0 /24\n0.0.0.0 y.test\n192.0.2", "", "1:invalid 2:invalid 3:invalid 4:invalid 5:invalid 6:invalid"},
	{"networks with remarks", "; our list\n192.0.2.0/24 ; case 17, by B\n198.51.100.0/24 ; told by B", "192.0.2.0/24|198.51.100.0/24", "2:beside 3:beside"},
	{"heading", "E-mail Address\nA\nB", both, "1:heading"},
	{"unknown heading", "Netfang\nA\nB", both, "1:title"},
	{"title and heading", "Our list\n\nName;Courriel\nAnn;A\nName;Courriel\nBob;B", both, "1:title 3:heading 5:heading"},
	{"lone word", "partner\nA\nMuseum", ann, "1:word 3:word"},
	{"only a word", "Partner", "", "1:word"},
	{"word in a list", "A, partner, B", both, "1:word"},
	{"rows", "Ann;A\nBob;B", both, ""},
	{"rows with tabs", "Ann Miller\tA\t25.12.2026 10:00\nShop #4\tB\t1.5", both, ""},
	{"rows with an empty cell", ";A\nBob;B", both, ""},
	{"rows with a site", "Ann,A,www.partner.test\nBob,B,museum.test", both, ""},
	{"sep", "sep=;\nName;Mail\n\"Miller; Ann\";A\nBob;\"=\"\"B\"\"\"", both, "2:heading"},
	{"sep of another kind", "sep=^\nAnn^A\nBob^B", both, ""},
	{"second column", "Ann;A;eva@school.test\nBob;B;tom@school.test", "", "1:two_columns 2:two_columns"},
	{"second column, tabs", "A\teva@school.test\nB\ttom@school.test", "", "1:two_columns 2:two_columns"},
	{"second column or list", "A,B\nB,A", both, "1:several"},
	{"second column, named", "Recipient,Sender\neva@school.test,A", ann, "1:heading 2:beside"},
	{"domains and who added them", "Domain,Added by\nspam.test,A", "spam.test", "1:heading 2:beside"},
	{"domains and addresses", "spam.test\tA\nmuseum.test\tB", bob, "1:two_columns"},
	{"address in a quoted cell", `"B, sales",A`, ann, "1:beside"},
	{"line end in a cell", "```csv\nName,Mail\n\"Ann\nMiller\",A\nBob,B\n```", both, "2:heading"},
	{"address book", "First Name,Last Name,State,Notes,Web Page,E-mail Address,E-mail Display Name,E-mail 2 Address\n" +
		"Ann,Block,OK,\"one\ntwo.test\",www.x.test,A,Ann (A),B\nEva,Lang,,,,,,\n", both, "1:heading 4:no_address"},
	{"Google Contacts", "Name,E-mail 1 - Label,E-mail 1 - Value\nAnn,* Work,A ::: B", both, "1:heading"},
	{"vCard", "BEGIN:VCARD\nFN:Ann\nitem1.EMAIL;type=INTERNET:ann@part\n ner.test\nURL:x.test\nNOTE:c@y.test\nEND:VCARD\nBEGIN:VCARD\nFN:Eva\nEND:VCARD\nB", both, "8:no_address"},
	{"LDIF", "dn: cn=Ann,mail=A\nmail: A\nmozillaSecondEmail: B\n\ndn: cn=Eva\n", both, "5:no_address"},
	{"Postfix", "A  REJECT\nmuseum.test\tREJECT ask eva@school.test\nB 550 go away", ann + "|museum.test|" + bob, ""},
	{"Postfix, other actions", "A OK\nB DUNNO\nA 450 later\nB REDIRECT eva@school.test", "", "1:other_list 2:other_list 3:other_list 4:other_list"},
	{"SpamAssassin", "blacklist_from A *@museum.test\nwhitelist_from B\nblacklist_to B", ann + "|museum.test", "2:other_list 3:other_list"},
	{"column of actions", "A,block\nB,allow", ann, "2:other_list"},
	{"sections", "Blocked senders:\nA\nAllowed senders:\nB", ann, "1:heading 3:heading 4:other_list"},
	{"stars", "news*@partner.test\n*partner.test\n*\n*@*", "", "1:star 2:star 3:invalid 4:invalid"},
	{"split", "ann @partner.test\nann@partner,test\nann@partner .test\nann miller@partner.test\nann at partner.test\nAnn <ann miller@partner.test>\nann.miller @partner.test",
		"", "1:split 2:split 3:split 4:split 5:split 6:split 7:split"},
	{"blank after a dot", "ann@partner.co. uk\nAnn <ann@mail.partner. de>\npartner.com. au please\nmail.partner.co. jp", "", "1:split 2:split 3:split 4:split"},
	{"end of a sentence", "A. Thanks\nB. it is spam", both, ""},
	{"no separator", "AB", "", "1:invalid"},
	{"link", "https://partner.test/x", "", "1:link"},
	{"code page", "M\xfcller;A\nJ\xf6rg;j\xf6rg@y.test", ann, "2:encoding"},
	{"JSON on one line", `["A", "B"]`, both, ""},
	{"YAML on one line", "senders: [A, B]", both, ""},
	{"PowerShell", "BlockedSenders : {A, B}\n{A}", both, ""},
	{"cut off", "{A, B...}\nann@partner.te…", both + "|ann@partner.te", "1:cut_off 2:cut_off"},
	{"sentence without blanks", "メール：Aです\nmuseum.testも", ann + "|museum.test", ""},
	{"bullets without a blank", "-A\nfrom=B\n%@y.test\n+4930@fax.test", "-" + ann + "|from=" + bob + "|%@y.test|+4930@fax.test", "1:prefix 2:prefix 3:prefix"},
	{"numbers without a blank", "1.A\n2.B", "1." + ann + "|2." + bob, "2:prefix"},
	{"header", "From: Ann <A>\nTo: Eva <eva@school.test>\nCc: B", ann, "2:beside 3:beside"},
	{"header with tabs", "Von:\tAnn <A>\nAn:\tEva <eva@school.test>", ann, "2:beside"},
	{"actions in German", "Name;E-Mail;Aktion\nAnn;A;sperren\nBob;B;erlauben", ann, "1:heading 3:other_list"},
	{"sections in French", "Bloqués\nA\nAutorisés\nB", ann, "1:heading 3:heading 4:other_list"},
	{"doubts", "ann@partner\nwww.museum.test\n山田A", "ann@partner|www.museum.test|山田" + ann, "1:no_dot 2:www 3:scripts"},
}

// expand puts the addresses in place of A and B where these are not part of a word.
func expand(text string) string {
	if text == "AB" {
		return ann + bob
	}
	var out strings.Builder
	isLetter := func(i int) bool { return 0 <= i && i < len(text) && 'a' <= text[i]|0x20 && text[i]|0x20 <= 'z' }
	for i := range len(text) {
		if address := map[byte]string{'A': ann, 'B': bob}[text[i]]; address != "" && !isLetter(i-1) && !isLetter(i+1) {
			out.WriteString(address)
		} else {
			out.WriteByte(text[i])
		}
	}
	return out.String()
}

func TestForms(t *testing.T) {
	for _, c := range forms {
		if taken, notes := describe(Read(expand(c.text), Options{List: "block"})); taken != c.taken || notes != c.notes {
			t.Errorf("%s: took %q with notes %q, want %q with %q", c.name, taken, notes, c.taken, c.notes)
		}
	}
}

func TestWrongNetworksAreCalledNetworks(t *testing.T) {
	for _, text := range []string{"192.0.2.0/255.255.255.0", "192.0.2.*", "192.0.2.7:25"} {
		if r := Read(text, Options{}); len(r.LeftOut) != 1 || r.LeftOut[0].Err != policy.ErrEntryNet {
			t.Errorf("%s: %+v", text, r)
		}
	}
}

func TestWantedKinds(t *testing.T) {
	for want, result := range map[Kind]string{
		Address:             ann + " 2:not_address 3:not_address",
		Domain:              "y.test 1:not_domain 3:not_domain",
		Domain | Subdomains: "y.test|.y.test 1:not_domain",
	} {
		if taken, notes := describe(Read(ann+"\n@y.test\n*.y.test", Options{Want: want})); taken+" "+notes != result {
			t.Errorf("kinds %b: %s %s, want %s", want, taken, notes, result)
		}
	}
}

func TestFind(t *testing.T) {
	for _, text := range []string{
		"Your message to A couldn't be delivered (from: B).",
		"<A>: host said: 550 #5.1.1 <B>... unknown",
		"Final-Recipient: rfc822;A\r\n# B's mail",
		"发送给ann@partner.test的邮件被退回。bob@museum.test。谢谢",
		"A->B",
		"to=<Ann@Partner.test>, „B“",
	} {
		if got := strings.Join(Find(expand(text)), "|"); got != both {
			t.Errorf("%q: %s", text, got)
		}
	}
}
