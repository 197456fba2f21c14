package daemon

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// prose returns n words, which are the same for the same seed.
func prose(seed uint64, n int) (text string) {
	for i, random := 0, rand.New(rand.NewPCG(seed, 1)); i < n; i++ {
		text += fmt.Sprintf("w%c%c%c\r\n", 'a'+random.IntN(26), 'a'+random.IntN(26), 'a'+random.IntN(26))
	}
	return text
}

// post sends a text with some files, and returns its id once the history has it.
func (s *correctedSite) post(client, from, to, text string, files ...string) (id string) {
	s.t.Helper()
	message := fmt.Sprintf("From: %s\r\nTo: %s\r\nDate: %s\r\nSubject: Notice\r\nMessage-ID: <%d@far.test>\r\nMIME-Version: 1.0\r\n", from, to, time.Now().Format(time.RFC1123Z), rand.Int())
	message += "Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\n\r\n" + text + "\r\n"
	for _, name := range files {
		message += "--b\r\nContent-Type: application/octet-stream; name=a.dat\r\nContent-Transfer-Encoding: base64\r\n\r\n" +
			strings.Repeat(base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "\x00\x01%-40s", name))+"\r\n", 4)
	}
	return s.awaitStory(idInReply.FindStringSubmatch(s.sendFrom(client, "in", from, to, message+"--b--\r\n"))[1])
}

var idInReply = regexp.MustCompile(`id=([\w.]+)`)

func (s *correctedSite) awaitStory(id string) string {
	ops := signIn(s.t, s.Proxy, "operator", "")
	smtptest.Await(s.t, smtptest.Patience, "its story", func() bool { return strings.Contains(string(ops.want(200, "GET /mail?q="+id)), `"id":"`+id) })
	return id
}

type listedCopy struct {
	ID, Verdict string
	To          []struct{ Address string }
	Copy        struct {
		Ticked         bool
		Doubt, Arrival string
	}
}

// listCopies returns the rows of all pages. more are further parameters.
func (u consoleUser) listCopies(id, more string) (all []listedCopy) {
	u.t.Helper()
	for next := ""; ; {
		var page struct {
			Mail []listedCopy
			Next string
		}
		json.Unmarshal(u.want(200, "GET /mail?copies_of="+id+more+"&next="+url.QueryEscape(next)), &page)
		if all, next = append(all, page.Mail...), page.Next; next == "" {
			return all
		}
	}
}

// wantCopies checks the local parts of the recipients of a message's copies. Those that are not ticked end with "?".
func (u consoleUser) wantCopies(id, more, want string) {
	u.t.Helper()
	var got []string
	for _, row := range u.listCopies(id, more) {
		name, _, _ := strings.Cut(row.To[0].Address, "@")
		if !row.Copy.Ticked {
			name += "?"
		}
		got = append(got, name)
	}
	if slices.Sort(got); strings.Join(got, " ") != want {
		u.t.Errorf("the copies went to %v, want %s", got, want)
	}
}

const stranger = "127.0.2.77" // no SPF record names it

func TestWhoElseGotThis(t *testing.T) {
	s := startCorrectedSite(t, "reports: {keep: 1d}\n")
	lure := prose(1, 70)
	first := s.post(farServer, "a@far.test", "ann@school.test", "Dear Ann, "+lure)
	s.post(farServer, "b@other.test", "bob@school.test", "Dear Bob Ray, "+lure)
	s.post(stranger, "c@lure.test", "cem@school.test", "Dear Cem, "+lure)
	s.post(farServer, "a@far.test", "honest@school.test", prose(2, 70))
	theirs := s.post(farServer, "a@far.test", evaAtFirm, "Dear Eva, "+lure)
	short := s.post(farServer, "a@far.test", "short@school.test", "Thank you")
	for range 2 {
		ops, help := signIn(t, s.Proxy, "operator", ""), signIn(t, s.Proxy, "helpdesk", "school")
		ops.wantCopies(first, "", "ann bob cem eva")
		ops.wantCopies(first, "&limit=1", "ann bob cem eva")
		ops.wantCopies(first, "&from=far.test", "ann eva")
		ops.wantCopies(first, "&shown=held", "")
		help.wantCopies(first, "", "ann bob cem")
		help.wantCopies(short, "", "short")
		help.see("GET /mail/"+first, "/mail?copies_of="+first)
		help.see("GET /mail?copies_of="+first, "Found 3 copies.", "That mail has reached 3 recipients.", "Block 2 senders", "sluice dovecot junk "+first,
			"ann@school.test, bob@school.test, cem@school.test", "!firm", "!honest", "!not stored here")
		help.see("GET /mail?copies_of="+first+"&format=csv", ",id,same,ticked,doubt", first+",text,true,")
		help.see("GET /mail?copies_of="+short, "too little text", "/mail?from=a%40far.test")
		help.want(404, "GET /mail?copies_of="+theirs)
		help.want(404, "GET /mail?copies_of=nonsense")
		help.want(400, "GET /mail?copies_of="+first+"&next=-1_0_")
		signIn(t, s.Proxy, "user", annAtSchool).want(403, "GET /mail?copies_of="+first)
		signIn(t, s.Proxy, "user", annAtSchool).see("GET /mail/"+first, "!copies_of")
		s.restart()
	}
}

func TestCopiesWithoutStoredFingerprints(t *testing.T) {
	s := startCorrectedSite(t, "")
	reported, forgotten := s.post(farServer, farNews, annAtSchool, prose(1, 70)), s.post(farServer, farNews, annAtSchool, prose(2, 70))
	var report struct{ ID string }
	json.Unmarshal(signIn(t, s.Proxy, "operator", "").want(200, "POST /mail/"+reported+`/report {"as":"spam","gentle":true}`), &report)
	s.restart()
	s.post(farServer, "b@other.test", bobAtSchool, prose(1, 70))
	ops := signIn(t, s.Proxy, "operator", "")
	ops.want(410, "GET /mail?copies_of="+forgotten)
	ops.wantCopies(reported, "", "ann bob") // its report has the sketch
	ops.wantCopies(report.ID, "", "ann bob")
	ops.see("GET /reports/"+report.ID, "/mail?copies_of="+report.ID)
	ops.see("GET /mail?copies_of="+reported, "Fingerprints are not stored here")
	signIn(t, s.Proxy, "admin", "firm").want(404, "GET /mail?copies_of="+report.ID)
}

func TestHonestMailIsNotTicked(t *testing.T) {
	for _, addresses := range []string{"full", "hashed"} {
		s := startCorrectedSite(t, "reports: {keep: 1d}\nlearned: {known_after: 0s}\ntracking: {addresses: "+addresses+"}\n")
		notice, footer, ids := prose(1, 80), prose(2, 300), map[string]string{}
		ids["original"] = s.post(farServer, "bank@other.test", annAtSchool, notice)
		ids["forged"] = s.post(stranger, "bank@other.test", bobAtSchool, notice)
		ids["alike"] = s.post(stranger, "bank@0ther.test", bobAtSchool, notice)
		ids["honest"] = s.post(farServer, "kim@far.test", annAtSchool, prose(3, 30)+footer, "terms")
		ids["brief"] = s.post(farServer, "kim@far.test", annAtSchool, prose(4, 30), "terms")
		ids["scam"] = s.post(farServer, "kim@far.test", annAtSchool, prose(5, 30)+footer, "terms")
		ids["again"] = s.post(farServer, "kim@far.test", bobAtSchool, prose(5, 30)+footer, "terms")
		ids["invoice"] = s.post(farServer, "kim@far.test", bobAtSchool, prose(5, 30)+footer, "invoice") // the scam has taken its words
		check := func(source, want string) {
			t.Helper()
			rows, got := signIn(t, s.Proxy, "helpdesk", "school").listCopies(ids[source], ""), []string{}
			for name, id := range ids {
				if i := slices.IndexFunc(rows, func(r listedCopy) bool { return r.ID == id }); i >= 0 {
					got = append(got, name+map[bool]string{false: "?"}[rows[i].Copy.Ticked])
				}
			}
			if slices.Sort(got); strings.Join(got, " ") != want {
				t.Errorf("%s: the copies of %q are %v, want %s: %+v", addresses, source, got, want, rows)
			}
		}
		for range 2 {
			check("forged", "alike forged original?")
			check("alike", "alike forged original?")
			check("scam", "again brief? honest? invoice? scam")
			s.restart()
		}
		ops := signIn(t, s.Proxy, "operator", "")
		ops.see("POST /mail?copies_of="+ids["scam"]+" ticked="+ids["again"]+"&do=spam&id="+ids["invoice"], `value="`+ids["invoice"]+`" checked`,
			`!value="`+ids["again"]+`" checked`, "junk "+ids["scam"]+" --except "+ids["again"]+"<", "except="+ids["again"], "Undo the reports")
		check("scam", "again brief? honest? invoice scam")
		ops.see("POST /mail as=ham&id=" + ids["alike"])
		check("forged", "alike? forged original?")
	}
}

// A user may have had a copy delivered before anybody knew.
func TestReleasedCopyIsListedAsDelivered(t *testing.T) {
	s := startCorrectedSite(t, "vault: {key: "+vaultKeyFile(t)+"}\nmailboxes: {bob@school.test: {thresholds: {tag: 0.01, quarantine: 0.01}, quarantine: vault}}\n")
	first := s.post(stranger, "a@lure.test", annAtSchool, prose(1, 70))
	held := s.post(stranger, "a@lure.test", bobAtSchool, prose(1, 70))
	ops := signIn(t, s.Proxy, "operator", "")
	ops.see("GET /mail?copies_of="+first, "That mail has reached 1 recipient.")
	ops.see("POST /mail release=" + held)
	var rows []listedCopy
	smtptest.Await(t, smtptest.Patience, "the release", func() bool { rows = ops.listCopies(first, ""); return rows[0].Verdict == "delivered" })
	if len(rows) != 2 || rows[0].Copy.Arrival != held || !rows[0].Copy.Ticked || !strings.Contains(string(s.last()), "id "+held) {
		t.Errorf("got %+v", rows)
	}
	ops.wantCopies(rows[0].ID, "", "ann bob")
	ops.see("POST /mail?copies_of="+first+" do=spam&id="+first+"&id="+rows[0].ID, "That mail has reached 2 recipients.", "2 messages reported as spam")
}

func TestSpooledCopyIsListedAndReported(t *testing.T) {
	s := startCorrectedSite(t, "vault: {key: "+vaultKeyFile(t)+"}\n")
	home := &smtptest.Server{}
	if err := home.Start(); err != nil {
		t.Fatal(err)
	}
	stop := sync.OnceFunc(home.Close)
	defer stop()
	s.file = strings.Replace(s.file, s.remote.Addr()+`"}], tls: none`, home.Addr()+`"}], tls: none, spool: {after: 0s, bounce: school.test}`, 1)
	s.restart()
	first := s.post(farServer, farNews, annAtSchool, prose(1, 70))
	stop()
	second := s.post(farServer, farNews, annAtSchool, "Dear Ann, "+prose(1, 70))
	signIn(t, s.Proxy, "operator", "").see("POST /mail?copies_of="+first+" do=spam&id="+second, "1 message reported as spam", "1 copy waits for the mail server")
}
