package e2e

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/mail"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/emersion/go-msgauth/dkim"

	"sluice/config"
	"sluice/console/lesson"
	"sluice/filter/learning/everyday"
	"sluice/filter/starter"
	"sluice/test/proxytest"
	"sluice/test/smtptest"
)

// An everydaySite has the packaged configuration, with protection on. Greylisting is off, which would only put the verdict off.
type everydaySite struct {
	*host
	server *smtptest.Server
	names  *smtptest.DNS
	sent   int
}

func startEverydaySite(t *testing.T, extra string) *everydaySite {
	s := &everydaySite{server: &smtptest.Server{Extensions: []string{"8BITMIME"}}, names: smtptest.StartDNS(t)}
	if err := s.server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.server.Close)
	text := strings.NewReplacer("mail.example.test:25", s.server.Addr(), "[example.test]", "["+everyday.Domain+"]", "127.0.0.1:8025", "127.0.0.1:0",
		"address: 0.0.0.0:25", `{address: "127.0.0.1:0", proxy_protocol: {trusted: [127.0.0.1]}}`, "shadow: true", "", "greylist: doubt", "",
	).Replace(proxytest.ReadFile(t, "../../deploy/packages/sluice.yaml"))
	file := filepath.Join(files(t, map[string]string{"sluice.yaml": text + extra}), "sluice.yaml")
	s.host = startHost(t, config.Source{File: file}, "--set", "dns.servers="+s.names.Addr)
	return s
}

var everydayKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

// send sends a message from a host that has never sent before. It returns the header that the server got, or "".
func (s *everydaySite) send(m everyday.Message, moreRecords ...string) string {
	t := s.T
	s.sent++
	_, domain, _ := strings.Cut(m.Sender, "@")
	network := map[everyday.Proof]string{everyday.Signed: "198.18", everyday.BySPF: "198.18", everyday.Unproven: "198.19", everyday.FromLAN: "10.0"}[m.Proof]
	ip, name := fmt.Sprintf("%s.%d.%d", network, s.sent%256, 9+s.sent/256), fmt.Sprintf("out.provider%d.test", s.sent)
	reverse := strings.Split(ip, ".")
	slices.Reverse(reverse)
	records := []string{name + ". 0 A " + ip, strings.Join(reverse, ".") + ".in-addr.arpa. 0 PTR " + name + "."}
	if domain != "" {
		records = append(records, domain+". 0 A 192.0.2.1", domain+`. 0 TXT "v=spf1 ip4:198.18.0.0/16 ~all"`)
	}
	if m.Proof == everyday.Signed {
		parsed, err := mail.ReadMessage(strings.NewReader(m.Content))
		if err != nil {
			t.Fatal(m.Name, err)
		}
		from := parsed.Header.Get("From")
		author := strings.TrimRight(from[strings.LastIndexByte(from, '@')+1:], ">")
		var signed strings.Builder
		if err := dkim.Sign(&signed, strings.NewReader(m.Content), &dkim.SignOptions{Domain: author, Selector: "s", Signer: everydayKey}); err != nil {
			t.Fatal(m.Name, err)
		}
		m.Content = signed.String()
		records = append(records, fmt.Sprintf(`s._domainkey.%s. 0 TXT "v=DKIM1; k=ed25519; p=%s"`, author, base64.StdEncoding.EncodeToString(everydayKey[ed25519.SeedSize:])))
	}
	s.names.Set(t, append(records, moreRecords...)...)
	c := smtptest.Dial(t, s.Mail)
	defer c.Quit()
	c.Write("PROXY TCP4 " + ip + " 127.0.0.1 40000 25\r\n")
	c.Want("220 *")
	c.Do("EHLO " + name)
	c.Envelope(m.Sender, "ann@"+everyday.Domain)
	if reply := c.Data(m.Content); reply[0] != '2' {
		return ""
	}
	all := s.server.Messages()
	header, _, _ := strings.Cut(string(all[len(all)-1].Content), "\r\n\r\n")
	return header
}

const (
	taggedMark       = "X-Spam-Flag: YES"
	everydayMessages = 272
)

var findingsField = regexp.MustCompile(`X-Sluice-Findings:.*(\n\s.*)*`)

// wantLeftAlone sends all everyday mail, and lets so many per cent be tagged.
func (s *everydaySite) wantLeftAlone(percent int) {
	all, tagged := everyday.List(time.Now()), 0
	for _, m := range all {
		switch header := s.send(m); {
		case header == "":
			s.T.Errorf("%s is not accepted", m.Name)
		case strings.Contains(header, taggedMark):
			tagged++
			s.T.Logf("%s is tagged: %s", m.Name, strings.Join(strings.Fields(findingsField.FindString(header)), " "))
		}
	}
	if len(all) < everydayMessages || 100*tagged > percent*len(all) {
		s.T.Errorf("%d of %d messages are tagged", tagged, len(all))
	}
}

func TestEverydayMailOnTheFirstDay(t *testing.T) {
	smtptest.Long(t)
	startEverydaySite(t, "").wantLeftAlone(1)
}

// The site's good mail is plain letters, and its spam is made by programs, as most everyday mail is.
func TestEverydayMailAfterLearning(t *testing.T) {
	smtptest.Long(t)
	examples, err := starter.ReadWritten(os.DirFS("../../filter/starter/examples"))
	if err != nil {
		t.Fatal(err)
	}
	write := func(i int, x starter.Example) string {
		m, text := fmt.Sprintf("From: a@site%d.test\nTo: ann@%s\nSubject: %s\nDate: %s\nMessage-ID: <%[1]d@x.test>\n",
			i, everyday.Domain, strings.Fields(string(x.Text))[0], time.Now().Format(time.RFC1123Z)), x.Text
		if !x.Spam {
			return m + fmt.Sprintf("User-Agent: Mutt\n\n%s\n", text)
		}
		return m + fmt.Sprintf("Reply-To: a@site%d.test\nMIME-Version: 1.0\nContent-Type: multipart/alternative; boundary=b\n\n--b\nContent-Type: text/plain; charset=UTF-8\n\n%s\n"+
			"--b\nContent-Type: text/html; charset=UTF-8\n\n<html><body><div><p>%[2]s</p><a href=\"https://site%[1]d.test/\">Go</a></div></body></html>\n--b--\n", i, text)
	}
	tree, count := map[string]string{}, map[bool]int{}
	for i, x := range examples {
		if x.Language == "en" && count[x.Spam] < 300 {
			count[x.Spam]++
			tree[fmt.Sprintf("%s/%d", map[bool]string{false: "ham", true: "spam"}[x.Spam], i)] = write(i, x)
		}
	}
	dir, s := files(t, tree), startEverydaySite(t, "")
	_, out, errs := command(t, "", "learn", "--admin", s.Admin, "--json", "--ham", filepath.Join(dir, "ham"), "--spam", filepath.Join(dir, "spam"))
	var r lesson.Result
	if err := json.Unmarshal([]byte(out), &r); err != nil || r.Learned == nil || !r.Learned.TagsAlone {
		t.Fatal(out, errs)
	}
	if trial := r.Learned.Trial; trial.SpamStopped < trial.Spam*8/10 || trial.Everyday != everydayMessages || trial.EverydayStopped > everydayMessages/100 {
		t.Errorf("%+v", trial)
	}
	s.wantLeftAlone(1)
}

// The model's points tag with those of other rules, can be turned off, and teach nothing.
func TestStarterModel(t *testing.T) {
	smtptest.Long(t)
	scam := func(i int) everyday.Message {
		return everyday.Message{Sender: "desk@estates.test", Proof: everyday.BySPF, Content: fmt.Sprintf("From: desk@estates.test\r\nTo: ann@%s\r\n"+
			"Reply-To: estates.desk@gmail.com\r\nSubject: Good day\r\nDate: %s\r\nMessage-ID: <%d@estates.test>\r\n\r\n"+
			"I am a banker, and have a proposal that will be of great profit to us both. It concerns funds in my care. Reply for the details.\r\n",
			everyday.Domain, time.Now().Format(time.RFC1123Z), i)}
	}
	s := startEverydaySite(t, "")
	for i := range 30 {
		if header := s.send(scam(i)); !strings.Contains(header, taggedMark) || !strings.Contains(header, "learned.starter") || strings.Contains(header, "reputation.bad") {
			t.Fatalf("message %d:\n%s", i, header)
		}
	}
	if metrics := s.Ask("GET /metrics"); !strings.Contains(metrics, `sluice_learned_examples{label="spam"} 0`) {
		t.Error("it has made examples of spam")
	}
	if _, out, _ := command(t, scam(0).Content, "scan", "-"); !strings.Contains(out, "learned.starter") || !strings.Contains(out, "its text reads like spam") {
		t.Errorf("scan:\n%s", out)
	}
	off := startEverydaySite(t, "rules: {learned.starter: {off: true}}\n")
	if header := off.send(scam(0)); header == "" || strings.Contains(header, taggedMark) {
		t.Errorf("turned off:\n%s", header)
	}
}
