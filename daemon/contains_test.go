package daemon

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// wantFound is wantCopies for any search. It asks for one row at a time.
func (u consoleUser) wantFound(field, text, want string) {
	u.t.Helper()
	var got []string
	for fields := (url.Values{field: {text}, "limit": {"1"}}); ; {
		var page struct {
			Mail []listedCopy
			Next string
		}
		json.Unmarshal(u.want(200, "GET /mail?"+fields.Encode()), &page)
		for _, row := range page.Mail {
			name, _, _ := strings.Cut(row.To[0].Address, "@")
			got = append(got, name+map[bool]string{false: "?"}[row.Copy.Ticked])
		}
		if fields.Set("next", page.Next); page.Next == "" {
			break
		}
	}
	if slices.Sort(got); strings.Join(slices.Compact(got), " ") != want {
		u.t.Errorf("%s=%s finds %v, want %s", field, text, got, want)
	}
}

// hashFile returns the SHA-256 of the file that post attaches for a name.
func hashFile(name string) string {
	return fmt.Sprintf("%x", sha256.Sum256(bytes.Repeat(fmt.Appendf(nil, "\x00\x01%-40s", name), 4)))
}

func TestSearchForLinksAndFiles(t *testing.T) {
	s := startCorrectedSite(t, "reports: {keep: 1d}\n")
	first := s.post(farServer, "a@far.test", annAtSchool, prose(1, 30)+"https://files.evil.test/a https://other.test/")
	second := s.post(farServer, "b@other.test", bobAtSchool, prose(2, 30)+"https://evil.test/b http://192.0.2.9/a", "invoice")
	for range 2 {
		help := signIn(t, s.Proxy, "helpdesk", "school")
		help.wantFound("q", "hxxps://www.evil[.]test/x", "ann? bob?")
		help.wantFound("q", "evil[.]test", "ann? bob?")
		help.wantFound("contains", "evil.test", "ann? bob?")
		for _, bare := range []string{"evil.test", "promo.evil.test", "evil.test lure.test", "192.0.2.9"} {
			help.wantFound("q", bare, "")
			answer := string(help.want(200, "GET /mail?q="+url.QueryEscape(bare)))
			if !strings.Contains(answer, "links, attachments and most file names were not searched") || !strings.Contains(answer, "--contains") {
				t.Errorf("q=%s does not say how to search links: %s", bare, answer)
			}
		}
		help.wantFound("q", "192.0.2[.]9", "bob?")
		help.wantFound("q", "SHA256: "+strings.ToUpper(hashFile("invoice")), "bob")
		help.wantFound("q", "other.test", "bob?") // a sender comes first
		help.wantFound("contains", "other.test", "ann?")
		help.see("GET /mail?q=other.test", "links, attachments and most file names were not searched", "/mail?contains=other.test")
		help.see("GET /mail?q=evil.test", "Found 2 messages.", "first four links", "Only incoming mail dated", "Warn them", "!sluice dovecot", "! checked")
		help.see("GET /mail?q="+hashFile("invoice"), "junk --only "+second+" --tenant school<", "first four attachments")
		for _, text := range []string{hashFile("a")[:32], hashFile("a")[:40], "a.pages.dev", "https://bit.ly/a", "co.uk"} {
			help.see("GET /mail?q="+text, " cannot be searched.", "!Nothing found<")
		}
		help.see("GET /mail?q=Holiday", "Subjects and senders’ names are not stored")
		help.want(400, "GET /mail?contains=Holiday")
		help.want(400, "GET /mail?contains=evil.test&copies_of="+first)
		s.restart()
	}
	signIn(t, s.Proxy, "helpdesk", "school").see("POST /mail?contains=evil.test ticked=&reach=tenant&id="+first, "junk --only "+first+" --tenant school<")
}

func TestPastedWarningsAndBounces(t *testing.T) {
	s := startCorrectedSite(t, "reports: {keep: 1d}\n")
	bounced := s.post(farServer, "a@far.test", annAtSchool, prose(1, 30))
	s.post(farServer, "b@other.test", bobAtSchool, prose(2, 30)+"https://evil.test/b", "invoice")
	help := signIn(t, s.Proxy, "helpdesk", "school")
	sum := hashFile("invoice")
	for text, want := range map[string]string{
		sum + "  order.dat":                             "bob",
		"URLs: hxxps://evil[.]test/a":                   "bob?",
		"Sender: x@lure.test\nURL: https://evil.test/a": "bob?",
		"Undelivered parcel, at hxxps://evil[.]test/a. Write to soc@cert.test or call 202-555-0142.":          "bob?",
		"Your message wasn't delivered to nobody@school.test.\nSee https://evil.test/help":                    "",
		"Do not open https://evil.test/a !":                                                                   "bob?",
		"Alert of " + time.Now().Format(time.DateOnly) + "\nevil[.]test\tDomain\nReport it to " + annAtSchool: "bob?",
	} {
		help.wantFound("q", text, want)
	}
	help.see("GET /mail?q="+url.QueryEscape("Phishing <b> at hxxps://evil[.]test/a"), "Searched for links to evil.test.", "These words were left out: “Phishing b at”.")

	// A bounce has links too, and may return a warning.
	for _, link := range []string{"https://evil.test/help", "https://evil.test/help about malware", "hxxps://evil[.]test " + sum} {
		bounce := "Your message was not delivered.\n<%s>: 550 No such user. See " + link
		found := string(help.want(200, "GET /mail?q="+url.QueryEscape(fmt.Sprintf(bounce, annAtSchool))))
		if !strings.Contains(found, bounced) || strings.Contains(found, "contains") {
			t.Errorf("the bounce with %s finds %s", link, found)
		}
		help.wantFound("q", fmt.Sprintf(bounce, "nobody@school.test"), "")
	}
}

func TestSearchForLinksTellsNothingOfOthersMail(t *testing.T) {
	s := startCorrectedSite(t, "reports: {keep: 1d}\n")
	admin, user := signIn(t, s.Proxy, "admin", "firm"), signIn(t, s.Proxy, "user", bobAtSchool)
	times := regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:.]+|dated [^(]*|goes back to [^<]*|name="once" value="\w+`)
	askAll := func() (all string) {
		for _, text := range []string{"evil.test", "evil(.)test", hashFile("invoice")} {
			for _, u := range []consoleUser{admin, user} {
				all += u.see("GET /mail?q="+text) + string(u.want(200, "GET /mail?q="+text))
			}
			user.want(403, "GET /mail?contains="+text)
			user.want(403, "GET /mail?next=0_0_&q="+text)
			admin.want(404, "GET /mail?tenant=school&contains="+text)
		}
		return times.ReplaceAllString(all, "")
	}
	before := askAll()
	id := s.post(farServer, farNews, annAtSchool, prose(1, 30)+"https://evil.test/a", "invoice")
	if after := askAll(); after != before {
		t.Errorf("the answers were\n%s\nand are\n%s", before, after)
	}
	admin.want(404, "GET /mail?related_to="+id)
	user.want(403, "GET /mail?related_to="+id)
}

func TestRelatedMailAndTheCommandForJunk(t *testing.T) {
	for _, addresses := range []string{"hashed", "full"} {
		s := startCorrectedSite(t, "tracking: {addresses: "+addresses+"}\n")
		lure := prose(1, 70) + "https://evil.test/a"
		first := s.post(farServer, "a@far.test", annAtSchool, lure)
		second := s.post(farServer, "b@other.test", bobAtSchool, lure)
		bySender := s.post(farServer, "b@other.test", annAtSchool, prose(2, 30))
		byLink := s.post(stranger, "c@lure.test", annAtSchool, prose(3, 30)+"https://www.evil.test/b")
		honest := s.post(farServer, "d@other.test", annAtSchool, prose(4, 30))
		theirs := s.post(farServer, "a@far.test", evaAtFirm, lure)
		ops, help, path := signIn(t, s.Proxy, "operator", ""), signIn(t, s.Proxy, "helpdesk", "school"), "GET /mail?copies_of="+first
		help.see(path, "Found 2 copies.", "/mail?related_to="+first, "junk "+first+" --tenant school<", "!"+bySender, "!"+byLink)
		help.see("GET /mail?related_to="+first, "Found 4 messages.", bySender, byLink, "!"+honest, "!"+theirs, "--only "+second+" "+first+" --tenant school<")
		ops.see(path, "junk "+first+"<")
		ops.see(path+"&owner=tenant:school", "junk "+first+" --tenant school<")
		ops.see(path+"&owner="+annAtSchool, "junk --only "+first+" --tenant school<")
		ops.see(path+"&from=other.test", "junk --only "+second+"<")
	}
}
