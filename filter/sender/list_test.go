package sender

import (
	"math/rand/v2"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/mail/dkim"
	"sluice/mail/wire"
	"sluice/policy"
)

// identifyPost returns the sender of a message to ann@y.test with these fields, which have "|" between them. signed is the
// domain of a good signature and the fields that it covers, or "".
func identifyPost(from wire.Path, spf bool, signed, fields string) Sender {
	header := strings.ReplaceAll(fields, "|", "\r\n") + "\r\n\r\n"
	if !strings.Contains(fields, "From:") {
		header = "From: bo@member.test\r\n" + header
	}
	signer, names, _ := strings.Cut(signed, " ")
	if signed != "" {
		header = "DKIM-Signature: v=1; a=rsa-sha256; s=k; b=AAAA; bh=AAAA; d=" + signer + "; h=from:" + names + "\r\n" + header
	}
	var m dkim.Message
	m.Write([]byte(header))
	m.Close()
	f := Facts{
		From: m.Values("from"), Post: ReadPost(m.Values, from), Signatures: m.Signatures(),
		Envelope: &filter.Envelope{From: from, Recipients: []filter.Recipient{{To: wire.PathOf("ann", "y.test"), Scope: ownScope}}},
	}
	if spf {
		f.Identities = []filter.Identity{passes("spf", dkim.Domain(from.Domain()))}
	}
	return Identify(f)
}

var ownScope = func() *policy.Scope {
	s, err := policy.New(policy.Settings{Routes: []policy.Route{{Name: "r", Domains: []string{"y.test", "z.test"}, Servers: []policy.Server{{Address: "127.0.0.1:25"}}}}})
	if err != nil {
		panic(err)
	}
	return s.Scope(policy.Mailbox{Local: "ann", Domain: "y.test"})
}()

const (
	choir = "Mailing-list: list choir@googlegroups.com; contact choir+owners@googlegroups.com|List-ID: <choir.googlegroups.com>|" +
		"List-Post: <https://groups.google.com/group/choir/post>,\r\n <mailto:choir@googlegroups.com>"
	deals    = "List-ID: <deals.googlegroups.com>|List-Post: <mailto:deals@googlegroups.com>"
	talk     = `List-Id: "We <3 talk" <talk.lists.club.test>|List-Post: <mailto:Talk@lists.club.test?subject=x>`
	talkID   = "List-Id: <talk.lists.club.test>"
	groupsIO = "List-Id: <talk.groups.io>|Mailing-List: list talk@groups.io; contact talk+owner@groups.io"
	srs      = "SRS0=ab=cd=googlegroups.com=choir@forwarder.test"
)

func TestListOfAPost(t *testing.T) {
	const club, byGoogle = "talk@lists.club.test", "googlegroups.com list-id:list-post:mailing-list"
	for _, c := range []struct {
		name, path           string
		spf                  bool
		signed, fields, want string
	}{
		{"Google Groups", "choir+bncBDX7Q2K5R4AB@googlegroups.com", true, "", choir, "choir@googlegroups.com"},
		{"on a firm's domain, with a dot", "all.staff+bncBDX7Q2K5R4AB@firm.test", true, "", "List-ID: <all.staff.firm.test>", "all.staff@firm.test"},
		{"Mailman", "talk-bounces@lists.club.test", true, "", talk, club},
		{"Mailman, for one member", "Talk-bounces+ann=y.test@Lists.Club.test", true, "", talkID, club},
		{"an id of its own", "talk-bounces@lists.club.test", true, "", "List-Id: <chat.club.test>|List-Post: <mailto:talk@lists.club.test>", club},
		{"bounces at another host", "talk-request@hub.club.test", true, "", talk, club},
		{"Sympa", "talk-owner@lists.club.test", true, "", talk, club},
		{"Sympa, for one member", "bounce+ann==a==y.test==talk==w@lists.club.test", true, "", talk, club},
		{"mlmmj", "talk+bounces-45-ann=y.test@lists.club.test", true, "", "X-Mailing-List: talk@lists.club.test", club},
		{"SmartList", "bounce-talk=ann=y.test@lists.club.test", true, "", talkID + "|List-Post: NO", club},
		{"ezmlm", "talk-return-432-ann=y.test@lists.club.test", true, "", "Mailing-List: contact talk-help@lists.club.test; run by ezmlm", club},
		{"LISTSERV", "owner-talk*ann**y*-test@LISTS.CLUB.TEST", true, "", "Sender: Club talk\r\n <TALK@LISTS.CLUB.TEST>", club},
		{"groups.io", "bounce+12+345+67+89@groups.io", true, "groups.io subject", groupsIO, "talk@groups.io"},
		{"a subgroup there", "bounce+12+345+67+89@groups.io", true, "", "List-Id: <a.b.groups.io>|Mailing-List: list a@b.groups.io; contact x", "a@b.groups.io"},
		{"forwarded", srs, true, byGoogle, choir, "choir@googlegroups.com"},
		{"forwarded with its path", "choir+bncBDX7Q2K5R4AB@googlegroups.com", false, byGoogle, choir, "choir@googlegroups.com"},
		{"signed by the domain above", srs, true, "club.test list-id:list-post", talk, club},

		{"a stranger", "talk-bounces@forger.test", true, "forger.test list-id:list-post", talk, ""},
		{"a stranger with its path", "talk-bounces@lists.club.test", false, "", talk, ""},
		{"a stranger's server", "bounce+1@forger.test", true, "", groupsIO, ""},
		{"a user there", "eve@lists.club.test", true, "lists.club.test list-id:list-post", talk, ""},
		{"a forwarder there", "talk+caf_=ann=y.test@lists.club.test", true, "lists.club.test list-id:list-post", talk, ""},
		{"a list with a longer name", "talk-dev-bounces@lists.club.test", true, "", talk, ""},
		{"a mailbox at a provider", "bo-bounces@gmail.com", true, "gmail.com list-post", "List-Post: <mailto:bo@gmail.com>", ""},
		{"a customer below a provider", "talk-bounces@eve.topicbox.com", true, "", "List-Post: <mailto:talk@club.topicbox.com>", ""},
		{"another group writes its fields", "deals+bncBDX7Q2K5R4AB@googlegroups.com", true, byGoogle, choir, ""},
		{"and keeps its own", "deals+bncBDX7Q2K5R4AB@googlegroups.com", true, "", choir + "|" + deals, "deals@googlegroups.com"},
		{"a group named like its bounces", "choir-owner+bncBDX7Q2K5R4AB@googlegroups.com", true, "", choir + "|List-Id: <choir-owner.googlegroups.com>", "choir-owner@googlegroups.com"},
		{"a member hides the list", "talk-bounces@lists.club.test", true, "", talk + "|X-Mailing-List: talk-bounces@lists.club.test", club},
		{"a member names another", "bounce+1@groups.io", true, "", groupsIO + "|List-Post: <mailto:other@groups.io>", "talk@groups.io"},
		{"two ids", "bounce+1@groups.io", true, "", groupsIO + "|List-Id: <other.groups.io>", ""},
		{"a replay with fields on top", "eve@forger.test", true, byGoogle, choir + "|Mailing-List: list deals@googlegroups.com|" + deals, "deals@googlegroups.com"},
		{"a replay with unsigned fields", "choir+bncBDX7Q2K5R4AB@googlegroups.com", false, "googlegroups.com subject", choir, ""},
		{"an id of a mailing service", "bounce-mc.1@mail.service.test", true, "service.test list-id", "List-Id: <5e78.2272.list-id.service.test>", ""},
		{"an address for one thread", "noreply@forge.test", true, "forge.test list-id:list-post", "List-Id: <repo.bo.forge.test>|List-Post: <mailto:reply+a1@reply.forge.test>", ""},
	} {
		local, domain, _ := strings.Cut(c.path, "@")
		if s := identifyPost(wire.PathOf(local, domain), c.spf, c.signed, c.fields); s.List != c.want || s.Unvouched {
			t.Errorf("%s: %q, unvouched %t; want %q", c.name, s.List, s.Unvouched, c.want)
		}
	}
}

func TestListDoesNotVouchForOurOwn(t *testing.T) {
	for from, want := range map[string]bool{
		"Bo <bo@member.test>": false, "talk@lists.club.test": false, "bo@noty.test": false,
		"ceo@y.test": true, "ceo@mail.Y.test": true, "ceo@z.test": true, "bo@member.test, ceo@y.test": true,
		"<ceo@y.test> <bo@member.test>": true, "ceo@y.test|From: bo@member.test": true, "nobody": true,
	} {
		if s := identifyPost(wire.PathOf("talk-bounces", "lists.club.test"), true, "", "From: "+from+"|"+talk); s.List == "" || s.Unvouched != want {
			t.Errorf("%s: %+v", from, s)
		}
	}
}

// Whatever the fields say, the list is an entry, and in the domain that has authenticated the message.
func checkList(t *testing.T, local, fields string) (found bool) {
	s := identifyPost(wire.PathOf(local, "lists.club.test"), true, "", fields)
	if s.List == "" {
		return false
	}
	_, domain, _ := strings.Cut(s.List, "@")
	if !dkim.Within(domain, "club.test") || strings.ContainsAny(s.List, " <>\"\r\n") {
		t.Errorf("%q, %q: %q", local, fields, s.List)
	}
	return true
}

func TestListIsInItsDomain(t *testing.T) {
	r := rand.New(rand.NewPCG(68, 2))
	pick := func(from ...string) string { return from[r.IntN(len(from))] }
	found := 0
	for range 5000 {
		fields := ""
		for range 1 + r.IntN(3) {
			fields += pick("List-Id: ", "List-Post: <mailto:", "Mailing-List: list ", "Mailing-List: contact ", "Sender: ", "X-Mailing-List: ") + pick("", "<", "\"") +
				pick("talk", "talk-help", "", "a.b") + pick("@", ".", "@@") + pick("lists.club.test", "club.test", "forger.test", "club.test.forger.test", "") + pick("", ">", ".") + "|"
		}
		if checkList(t, pick("talk-bounces", "owner-talk", "bounce+1", "a.b+x", "bounce+", "+"), fields+"To: x") {
			found++
		}
	}
	if found == 0 {
		t.Error("no list was found")
	}
}

func FuzzList(f *testing.F) {
	for _, fields := range []string{choir, talk, groupsIO, "Sender: <talk@lists.club.test>"} {
		f.Add("talk-bounces", fields)
		f.Add("bounce+1", fields)
	}
	f.Fuzz(func(t *testing.T, local, fields string) { checkList(t, local, fields) })
}
