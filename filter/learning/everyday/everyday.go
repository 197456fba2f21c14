// Package everyday has good mail as programs and people send it, flaws included: alerts, codes, invoices, a club's
// circular. Tests send it, and "sluice learn" tries its model on it. No model may learn from it.
//
// A language model wrote and labelled the messages: the kinds that resemble spam with the rules in view, the others
// without. None is real mail. Their forms are shortened, and most are from memory; a few were compared with public
// samples.
//
// Each kind has a file. A line "-- NAME sender=ENVELOPE-SENDER proof=PROOF --" begins a message, in which {{date}} stands
// for the time, and {{pdf}}, {{png}}, {{jpeg}} and {{wav}} for such a file in base64.
package everyday

import (
	"embed"
	"encoding/base64"
	"regexp"
	"strings"
	"time"
)

// Domain is the site that all messages go to.
const Domain = "example.org"

// A Proof says how a message arrives.
type Proof string

const (
	Signed   Proof = "dkim" // SPF and a signature of From's domain pass
	BySPF    Proof = "spf"  // only SPF passes, for the envelope sender
	Unproven Proof = "none" // from a public host with a name
	FromLAN  Proof = "lan"  // from a private address
)

// A Message is one of everyday mail.
type Message struct {
	Kind    string // in words: "contact forms"
	Name    string
	Sender  string // of the envelope
	Proof   Proof
	Content string // lines end in CRLF
}

//go:embed *.txt
var files embed.FS

var kinds = []struct{ file, words string }{
	{"alert", "alerts"}, {"application", "applications and inquiries"}, {"circular", "circulars"}, {"code", "one-time codes and sign-in links"},
	{"cron", "reports of cron jobs"}, {"form", "contact forms"}, {"invitation", "invitations"}, {"invoice", "invoices"},
	{"scanner", "scans and voicemail"}, {"ticket", "tickets"},
	// These resemble spam.
	{"bank", "notices of Japanese banks"}, {"demand", "formal demands"}, {"letter", "short letters with logos"},
	{"service", "documents to sign and shared files"}, {"smallsite", "mail of sites without HTTPS"}, {"survey", "surveys"},
}

// List returns all messages, as if they were written at the given time.
func List(now time.Time) (all []Message) {
	for _, kind := range kinds {
		text, _ := files.ReadFile(kind.file + ".txt") // a test counts the messages
		all = append(all, Parse(kind.words, string(text), now)...)
	}
	return all
}

// Parse returns the messages in a text that has the form of this package's files.
func Parse(kind, text string, now time.Time) (all []Message) {
	encode := func(file string) string { return base64.StdEncoding.EncodeToString([]byte(file)) }
	fill := strings.NewReplacer("\n", "\r\n", "{{date}}", now.Format(time.RFC1123Z),
		"{{pdf}}", encode("%PDF-1.4\n1 0 obj\n<<>>\nendobj\ntrailer<</Size 2>>\n%%EOF\n"), "{{png}}", encode("\x89PNG\r\n\x1a\n\x00\x00\x00\x00IEND\xaeB`\x82"),
		"{{jpeg}}", encode("\xff\xd8\xff\xe0\x00\x10JFIF\x00\x01\x01\x00\x00\x01\x00\x01\x00\x00\xff\xd9"), "{{wav}}", encode("RIFF\x04\x00\x00\x00WAVE"))
	heading := regexp.MustCompile(`(?m)^-- (\S+) sender=(\S*) proof=(\w+) --\n`)
	contents := heading.Split(text, -1)[1:]
	for i, h := range heading.FindAllStringSubmatch(text, -1) {
		all = append(all, Message{Kind: kind, Name: h[1], Sender: h[2], Proof: Proof(h[3]), Content: fill.Replace(contents[i])})
	}
	return all
}
